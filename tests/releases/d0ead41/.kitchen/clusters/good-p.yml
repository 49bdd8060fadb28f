---
run: 69df7672-262a-4ec2-a7f5-ecad831f9140
gossiped: true
format: 1
steps:
- {"number":1,"title":"concurrent: converge web, converge db","passed":true,"inputs":"34a2047781a456b5"}
- {"number":2,"title":"during heartbeat: pause db","passed":true,"inputs":"3a139ef7618e4758"}
- {"number":3,"title":"verify web","passed":true,"inputs":"369b26a9e29f1653"}
