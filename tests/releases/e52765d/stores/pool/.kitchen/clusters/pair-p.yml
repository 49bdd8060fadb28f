---
run: 7c8c3431-adf2-4ad8-bc6c-223dd1940be7
gossiped: true
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"790b0fc7ba7640b8"}
