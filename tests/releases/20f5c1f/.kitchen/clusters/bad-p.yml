---
run: 20a534ab-800c-47bd-b77c-c1d88da4c60e
gossiped: true
steps:
- number: 1
  title: converge app
  passed: true
- number: 2
  title: converge cache
  passed: true
- number: 3
  title: kill cache
  passed: true
- number: 4
  title: run
  passed: false
  error: "`test -e fixed`: exit code 1"
