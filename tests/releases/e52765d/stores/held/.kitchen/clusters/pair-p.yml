---
run: b0122b38-58cf-42a8-9975-90281ac5aaec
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
  since: "2026-12-28T11:54:25.606985724Z"
format: 1
steps:
- {"number":1,"title":"converge a b","passed":true,"inputs":"790b0fc7ba7640b8"}
