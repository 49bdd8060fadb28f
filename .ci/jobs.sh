# shellcheck shell=bash
# Functions of .ci/run for stages, background jobs and shared services.
# Their files go into the directory $scratch.
: "${scratch:?}"

declare -A job_ids=() service_inputs=()
stage_times=()
stage_name=
stage_start=0

end_stage() {
    [ -z "$stage_name" ] || stage_times+=("$(printf '%6d s  %s' $((SECONDS - stage_start)) "$stage_name")")
}

print_stage_times() {
    end_stage
    printf '\nStages, the slowest first:\n'
    printf '%s\n' "${stage_times[@]}" | sort -rn
}

stage() {
    end_stage
    stage_name=$1 stage_start=$SECONDS
    printf '\n=== %s (%ss)\n' "$1" "$SECONDS"
}

# usage: start_job NAME COMMAND…. `finish_job NAME` prints its output.
start_job() {
    local name=$1
    shift
    # A process group of its own, so that `stop_all` can end its children too.
    set -m
    (close_service_inputs && "$@") >"$scratch/$name.log" 2>&1 </dev/null 9>&- &
    set +m
    job_ids[$name]=$!
}

# usage: finish_job NAME [quiet]. With `quiet`, only a failed job's output is printed.
finish_job() {
    local status=0
    wait "${job_ids[$1]}" || status=$?
    unset "job_ids[$1]"
    [[ $status = 0 && ${2:-} = quiet ]] || cat "$scratch/$1.log"
    return "$status"
}

# usage: start_service VARIABLE COMMAND…
# The command prints one line when it is ready, and cleans up when its input ends.
start_service() {
    local name=$1 input
    shift
    : >"$scratch/$name.address"
    exec {input}> >(close_service_inputs && exec "$@" >"$scratch/$name.address" 2>"$scratch/$name.log" 9>&-)
    job_ids[$name]=$!
    service_inputs[$name]=$input
}

# Waits for every service, and exports its line as its variable.
await_services() {
    local name line deadline=$((SECONDS + 900))
    for name in "${!service_inputs[@]}"; do
        until IFS= read -r line <"$scratch/$name.address"; do
            if [ "$SECONDS" -gt "$deadline" ] || ! kill -0 "${job_ids[$name]}" 2>/dev/null; then
                cat "$scratch/$name.log"
                echo "the service for $name did not start" >&2
                return 1
            fi
            sleep 1
        done
        export "$name=$line"
    done
}

close_service_inputs() {
    local input
    for input in "${service_inputs[@]}"; do
        exec {input}>&-
    done
}

# usage: run_client COMMAND…. A process that it leaves behind must not keep the input of a service open.
run_client() {
    (close_service_inputs && "$@")
}

stop_services() {
    local name deadline=$((SECONDS + 120))
    close_service_inputs
    for name in "${!service_inputs[@]}"; do
        while [ "$SECONDS" -lt "$deadline" ] && kill -0 "${job_ids[$name]}" 2>/dev/null; do
            sleep 0.5
        done
        kill "${job_ids[$name]}" 2>/dev/null || true
        unset "job_ids[$name]" "service_inputs[$name]" "$name"
    done
}

stop_all() {
    local id
    stop_services
    for id in "${job_ids[@]}"; do
        kill -- "-$id" 2>/dev/null || true
    done
}
