# Runs the tool, and interrupts it once when the input ends, as it does if the kitchen dies.
# The output goes to files, because a write to a closed pipe would kill the tool.
# usage: sh -c SCRIPT NAME SECONDS_TO_SAVE OUTPUT_FILE STATUS_FILE PROGRAM ARGUMENT…
seconds_to_save=$1 output=$2 status_file=$3
shift 3
program=$1 awk_program=$KITCHEN_FIND_PROCESSES
unset KITCHEN_SUPERVISOR KITCHEN_FIND_PROCESSES
for last_argument; do :; done

# Small images have no `ps`, or one without these options.
list_processes() {
  ps -A -ww -o pid= -o ppid= -o pgid= -o stat= -o args= && return
  for process in /proc/[0-9]*; do
    read -r fields <"$process/stat" || continue
    # shellcheck disable=SC2086 # the fields after the name are a letter and numbers
    set -- ${fields##*) }
    printf '%s\n' "${process#/proc/} $2 $3 $1 $(tr '\0\n' '  ' <"$process/cmdline")"
  done
}

# usage: find_processes WANTED, with the words of find_processes.awk
find_processes() {
  list_processes | WANTED=$1 SUPERVISOR=$$ PROGRAM=$program MARK=${last_argument##*/} awk "$awk_program"
} 2>/dev/null

# A wrapper must not get the interrupt. If it dies, its pipes close and the tool's next write kills the
# tool. If it passes the signal on, the tool gets two and exits at once.
interrupt_tool() {
  tool=$(find_processes tool)
  if [ -z "$tool" ]; then
    kill -s INT 0
  else
    # shellcheck disable=SC2086 # a list of numbers
    kill -s INT $$ $tool
  fi
}

count_beginnings() {
  grep -cE '"type":"(planned_change|change_summary|apply_start)"|: Creating\.\.\.|^Plan: ' "$output"
}

# An interrupt does harm at two moments. At the start of a creation, it cancels a request that may still
# succeed, so the resource is in no state. Just after the plan, it kills a provider that is starting,
# and OpenTofu 1.11 may then empty the state. So wait for 5 seconds without a plan or a new change.
wait_for_quiet() {
  seen=0 quiet=0 waited=0
  while [ "$waited" -lt 30 ] && [ -z "$terminated" ]; do
    count=$(count_beginnings)
    [ "$count" = "$seen" ] || seen=$count quiet=0
    [ "$quiet" -lt 5 ] || break
    sleep 1
    quiet=$((quiet + 1)) waited=$((waited + 1))
  done
}

# A build server sends SIGTERM to every process, and a second signal would make the tool exit at once.
watch() {
  terminated=
  trap '' INT HUP
  trap 'terminated=1' TERM
  read -r _ <&3
  wait_for_quiet
  [ -n "$terminated" ] || interrupt_tool
  trap '' TERM
  sleep "$seconds_to_save"
  # A wrapper such as `timeout` gives the tool another group.
  # shellcheck disable=SC2046 # a list of numbers
  kill -s KILL $(find_processes tool) 0
}

interrupted=
trap 'interrupted=1' INT TERM HUP
exec 3<&0 </dev/null
watch >/dev/null 2>&1 &
watcher=$!
status=130
if [ -z "$interrupted" ]; then
  "$@" 3<&-
  status=$?
fi
# The program may be a wrapper that has ended before the tool. If a signal has ended it, any process of
# the group may still be saving the state. The watcher puts a limit on both waits.
awaited=lost-tools
[ -z "$interrupted" ] || [ "$status" -le 128 ] || awaited=orphans
while [ -n "$(find_processes "$awaited")" ]; do
  sleep 1
done
echo "$status" >"$status_file"
# Providers outlive a tool that was killed. After an ordinary end, the module's daemons must stay.
if [ -n "$interrupted" ] || [ "$status" -gt 128 ]; then
  kill -s KILL 0
fi
kill -s KILL "$watcher"
