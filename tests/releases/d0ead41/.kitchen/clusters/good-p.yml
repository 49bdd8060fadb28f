---
run: 2b80322a-5039-4f85-941e-a846792fec03
gossiped: true
format: 1
steps:
- {"number":1,"title":"concurrent: converge web, converge db","passed":true,"inputs":"34a2047781a456b5"}
- {"number":2,"title":"during heartbeat: pause db","passed":true,"inputs":"44ec56aea2c4985d"}
- {"number":3,"title":"verify web","passed":true,"inputs":"369b26a9e29f1653"}
