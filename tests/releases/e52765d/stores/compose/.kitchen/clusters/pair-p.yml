---
run: 9fbdb8f8-6523-48be-8068-6b7781c99bbd
gossiped: true
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"c6411dd96a60889f"}
