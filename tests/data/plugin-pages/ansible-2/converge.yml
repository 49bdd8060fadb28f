- hosts: db
  gather_facts: false
  become: true
  tasks:
  - set_fact: {token: "token of {{ inventory_hostname }}"}
  - shell: echo {{ hostvars.db2.token }} >> /root/tokens
    run_once: true
    delegate_to: db1
