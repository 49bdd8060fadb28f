# Runs the command $1 with an input that stays open until the process `holder` is killed.
pipe=$(mktemp -u) && mkfifo -m 600 "$pipe" || exit 126
sleep 2147483647 >"$pipe" 2>/dev/null &
holder=$!
exec <"$pipe"
rm "$pipe"
echo "kitchen-workload $holder $$"
export PYTHONUNBUFFERED=1
# Without a reaper, shells get INT in place of TERM, and this one hears of it.
is_terminated=
[ -z "$BANQUET_NO_REAPER" ] || trap 'is_terminated=1' USR1
eval "$1"
code=$?
[ "$is_terminated:$code" != 1:130 ] || code=143
kill -9 "$holder" 2>/dev/null
wait "$holder" 2>/dev/null
exit "$code"
