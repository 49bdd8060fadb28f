---
run: d58582a0-0771-4774-bd2f-9b4eca12c804
gossiped: true
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"08ccac64487bae43"}
