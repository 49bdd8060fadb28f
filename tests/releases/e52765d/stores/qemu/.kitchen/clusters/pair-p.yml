---
run: 408f53a5-8d3e-44ce-b304-e4ab865c7e0f
gossiped: true
broken:
- id: 1
  step: partition a | b
  what: cut
  groups:
  - - a-p
  - - b-p
  since: "2026-12-28T11:54:35.710290489Z"
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"08ccac64487bae43"}
