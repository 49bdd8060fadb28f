---
run: 2e14fc0e-4182-467b-a9cc-92c9d7915635
gossiped: true
steps:
- number: 1
  title: "concurrent: converge web_1, converge web2, converge db"
  passed: true
- number: 2
  title: verify db (smoke)
  passed: true
- number: 3
  title: exec db
  passed: true
- number: 4
  title: says hello
  passed: true
- number: 5
  title: run
  passed: true
- number: 6
  title: run
  passed: true
- number: 7
  title: run
  passed: true
- number: 8
  title: verify db
  passed: true
- number: 9
  title: wait db
  passed: true
- number: 10
  title: sleep 10ms
  passed: true
- number: 11
  title: "during heartbeat: kill web2, steps: pause web2, resume web2"
  passed: true
- number: 12
  title: partition web_1 | db
  passed: true
- number: 13
  title: drop db
  passed: true
- number: 14
  title: heal
  passed: true
- number: 15
  title: chaos
  passed: true
- number: 16
  title: "rolling: web_1, web2"
  passed: true
- number: 17
  title: destroy web2
  passed: true
- number: 18
  title: create web2
  passed: true
- number: 19
  title: run
  passed: false
  error: "`test -e fixed`: exit code 1"
