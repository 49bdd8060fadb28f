---
run: 7a87f9c9-0eb2-4297-aade-180f14a9994a
gossiped: true
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"790b0fc7ba7640b8"}
