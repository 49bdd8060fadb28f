---
run: b6e9550d-19e0-41f6-8835-7fef24b50d45
gossiped: true
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"c6411dd96a60889f"}
