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

last=0
while read -r number group alone; do
  eval "group_$number=$group alone_$number=$alone"
  [ "$number" -le "$last" ] || last=$number
done
while [ "$last" -gt 0 ]; do
  eval "group=\$group_$last alone=\$alone_$last"
  # shellcheck disable=SC2046 # one word for each process
  [ -z "$group" ] || kill -s KILL -- "-$group" $([ -n "$alone" ] || below "$group")
  last=$((last - 1))
done
