# Runs the tool, and interrupts it once when the input ends, as it does if the kitchen dies.
# The output goes to files, because a write to a closed pipe would kill the tool.
# usage: sh -c SCRIPT NAME SECONDS_TO_SAVE OUTPUT_FILE STATUS_FILE PROGRAM ARGUMENT…
seconds_to_save=$1 output=$2 status_file=$3
shift 3

count_creations() {
  grep -cE '"action":"(create|replace)".*"type":"(planned_change|apply_start)"|: Creating\.\.\.' "$output"
}

# An interrupt cancels the requests of the providers. A resource whose request has no answer yet may
# still appear, and is then in no state. So wait until no creation has begun for 5 seconds.
wait_for_answers() {
  seen=0 quiet=0 waited=0
  while count=$(count_creations) && [ "$quiet" -lt 5 ] && [ "$waited" -lt 30 ] && [ -z "$terminated" ]; do
    [ "$count" = "$seen" ] || seen=$count quiet=0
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
  wait_for_answers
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
