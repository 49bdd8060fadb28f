---
run: d4436dfa-cb7c-47f0-b487-b2ae7a6036d9
gossiped: true
broken:
- id: 1
  step: partition a | b
  what: cut
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:51:26.870772684Z"
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"08ccac64487bae43"}
