---
run: e75542cc-81ac-41f3-aa91-88f198b69d5a
gossiped: true
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"08ccac64487bae43"}
