---
run: 71460d96-1ccc-4c97-aec4-acf95572544f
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
  since: "2026-12-28T11:54:36.380141958Z"
format: 1
steps:
- {"number":1,"title":"setup a b","passed":true,"inputs":"851ecaa3e45f2c3e"}
- {"number":2,"title":"outage a","passed":true,"inputs":"467534a6d13e7a9c"}
