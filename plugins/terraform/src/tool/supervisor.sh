# Runs the tool, and interrupts it once when the input ends, as it does if the kitchen dies.
# The output goes to files, because a write to a closed pipe would kill the tool.
# usage: sh -c SCRIPT NAME SECONDS_TO_SAVE OUTPUT_FILE STATUS_FILE PROGRAM ARGUMENT…
seconds_to_save=$1 output=$2 status_file=$3
shift 3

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
  [ -n "$terminated" ] || kill -s INT 0
  trap '' TERM
  sleep "$seconds_to_save"
  kill -s KILL 0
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
echo "$status" >"$status_file"
# Providers outlive a tool that was killed. After an ordinary end, the module's daemons must stay.
if [ -n "$interrupted" ] || [ "$status" -gt 128 ]; then
  kill -s KILL 0
fi
kill -s KILL "$watcher"
