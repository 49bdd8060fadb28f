---
run: 76d53a5c-21df-46bb-9249-0c62637573dd
gossiped: true
steps:
- {"number":1,"title":"concurrent: converge web_1, converge web2, converge db","passed":true,"inputs":"4065c1fff9120d91"}
- {"number":2,"title":"smoke","passed":true,"inputs":"985060906dc421c5"}
- {"number":3,"title":"exec db true","passed":true,"inputs":"956ed38308fb6792"}
- {"number":4,"title":"says hello","passed":true,"inputs":"20104f469204d90c"}
- {"number":5,"title":"run test -e once || { touch once; false; }","passed":true,"inputs":"7c3defed3de49e8b"}
- {"number":6,"title":"run false","passed":true,"inputs":"7758c7fdeaee67de"}
- {"number":7,"title":"run false","passed":true,"inputs":"14cf536f58e254ba"}
- {"number":8,"title":"verify db","passed":true,"inputs":"985060906dc421c5"}
- {"number":9,"title":"wait db true","passed":true,"inputs":"791643c191b5260a"}
- {"number":10,"title":"sleep 10ms","passed":true,"inputs":"808ca95e5ba187b7"}
- {"number":11,"title":"during heartbeat: kill web2, steps: pause web2, resume web2","passed":true,"inputs":"11fdf3cb14daad17"}
- {"number":12,"title":"partition web_1 | db","passed":true,"inputs":"625f7b3f6b67cc5b"}
- {"number":13,"title":"drop db","passed":true,"inputs":"688dd800c73aa775"}
- {"number":14,"title":"heal","passed":true,"inputs":"4c55c3808c1a54ee"}
- {"number":15,"title":"chaos","passed":true,"inputs":"e35ffe5b5760c2a5"}
- {"number":16,"title":"rolling: web_1, web2","passed":true,"inputs":"666d6babb8530cf5"}
- {"number":17,"title":"destroy web2","passed":true,"inputs":"5d3a6001df2f55db"}
- {"number":18,"title":"create web2","passed":true,"inputs":"5e605f365007bea6"}
- {"number":19,"title":"run test -e fixed","passed":false,"inputs":"0ef4310b4800e6dc","error":"`test -e fixed`: exit code 1"}
