- hosts: db[0]
  gather_facts: false
  tasks:
  - name: the first member wrote the token of the second once
    shell: test "$(cat /root/tokens)" = "token of db2"
