- hosts: webservers
  gather_facts: false
  roles: [web]
