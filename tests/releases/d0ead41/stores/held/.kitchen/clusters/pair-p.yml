---
run: f932eb35-ef80-4836-b10a-7f3abc1e7376
gossiped: true
broken:
- id: 1
  step: outage a
  what:
    command:
      undo: rm broken
      seconds: 60.0
      site: workstation
  groups:
  - - a-p
  since: "2027-01-01T07:50:50.439453722Z"
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"790b0fc7ba7640b8"}
