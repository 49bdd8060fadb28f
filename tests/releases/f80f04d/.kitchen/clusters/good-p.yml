---
run: 39ac559e-17bb-45d8-bf9a-eff1c120c27e
gossiped: true
steps:
- {"number":1,"title":"concurrent: converge web, converge db","passed":true,"inputs":"34a2047781a456b5"}
- {"number":2,"title":"during heartbeat: pause db","passed":true,"inputs":"3a139ef7618e4758"}
- {"number":3,"title":"verify web","passed":true,"inputs":"369b26a9e29f1653"}
