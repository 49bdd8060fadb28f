# Broken: the room empties its history when it starts.
compose:
  files: [compose.yaml]
  environment: {BUG: "<%= ENV['BROKEN'] == '1' ? 'wipes' : 'none' %>"}
multisuites:
- name: chat
  steps:
  - during:
      workload:
        from: gateway
        command: |
          url=http://127.0.0.1:8080/cgi-bin/chat
          for message in one two three; do
            echo invoke 1 add room $message
            if wget -qO /dev/null "$url?$message"; then result=ok; else result=info; fi
            echo $result 1 add room $message
          done
          cat   # waits until the steps have ended
          echo invoke 1 read room
          text=$(wget -qO- $url) && echo ok 1 read room ${text#messages:}
      check: set
    steps:
    - {step: wait room, command: grep three /state/messages, timeout: 5s}
    - reboot room
