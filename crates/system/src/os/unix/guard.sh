# Ends the commands of a process that was killed. Each line of the input is a command's number, and the
# group that it leads when it starts, or nothing when it has ended; `alone` spares what descends from it
# in other groups. The input ends with the process.
trap '' HUP INT TERM

children() {
  [ -e /proc/"$1"/task/"$1"/children ] || { pgrep -P "$1"; return; }
  for task in /proc/"$1"/task/*; do
    read -r ids <"$task/children"
    echo "$ids"
  done
}

below() {
  for child in $(children "$1"); do
    echo "$child"
    below "$child"
  done
}

end_commands() {
  while [ "$last" -gt 0 ]; do
    eval "group=\$group_$last alone=\$alone_$last"
    # shellcheck disable=SC2046 # one word for each process
    [ -z "$group" ] || kill -s KILL -- "-$group" $([ -n "$alone" ] || below "$group")
    last=$((last - 1))
  done
}

# A build server waits for each process that it signals, and the kitchen needs that time to clean up.
# So after SIGTERM this process ends, and a copy of it goes on.
watch() {
  signalled=
  trap 'signalled=1' TERM
  while [ -z "$signalled" ] && read -r number group alone <&3; do
    eval "group_$number=$group alone_$number=$alone"
    [ "$number" -le "$last" ] || last=$number
  done
  trap '' TERM
  if [ -n "$signalled" ]; then
    watch &
  else
    end_commands
  fi
}

last=0
exec 3<&0
watch
