---
run: ed7f6b06-3d9f-4431-be4c-25788ec5b02b
gossiped: true
steps:
- number: 1
  title: "concurrent: converge web, converge db"
  passed: true
- number: 2
  title: "during heartbeat: pause db"
  passed: true
- number: 3
  title: verify web
  passed: true
