---
run: 490195ee-2605-4b40-986b-def4aefa82b7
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
  since: "2027-01-01T07:51:28.144612631Z"
format: 1
steps:
- {"number":1,"title":"setup a b","passed":true,"inputs":"851ecaa3e45f2c3e"}
- {"number":2,"title":"outage a","passed":true,"inputs":"467534a6d13e7a9c"}
