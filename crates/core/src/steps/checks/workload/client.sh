# Runs the command $1 with an input that stays open until the process `holder` is killed.
pipe=$(mktemp -u) && mkfifo -m 600 "$pipe" || exit 126
sleep 2147483647 >"$pipe" 2>/dev/null &
holder=$!
exec <"$pipe"
rm "$pipe"
echo "kitchen-workload $holder $$"
export PYTHONUNBUFFERED=1
eval "$1"
code=$?
kill "$holder" 2>/dev/null
exit "$code"
