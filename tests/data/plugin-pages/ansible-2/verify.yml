- hosts: db[0]
  gather_facts: false
  tasks:
  - name: the first member wrote the token of the second once
    shell: test "$(cat /root/tokens)" = "token of db2"
- hosts: db[1]
  gather_facts: false
  tasks:
  - name: the second member has no such file
    shell: test ! -e /root/tokens
