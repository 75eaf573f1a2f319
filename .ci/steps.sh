# shellcheck shell=bash
# The steps and the bookkeeping that .ci/run and .ci/full share. Sourced from the repository's root, with the script's arguments.
# Each step leaves NAME.log, its test results in NAME/ and a line in steps.tsv, all in TestResults/run or TestResults/full.

export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
results=$PWD/TestResults/$(basename "$0")
tools=${XDG_DATA_HOME:-$HOME/.local/share}/failover
selected=("$@")
known=()
idle_pid=
# shellcheck disable=SC2034  # The scripts that source this file use it.
last_release=$(tail -n 1 build/releases.txt)

[ $# -gt 0 ] || rm -rf "$results"
mkdir -p "$results"
: >"$results/steps.tsv"

# step NAME COMMAND…
step() {
    is_selected "$1" || return 0
    echo "== $1 (at $SECONDS s)"
    # The command writes to a file: a process that it leaves behind would keep a pipe open.
    (
        local shell=$BASHPID
        : >"$results/$1.log"
        tail -n +1 -f -s 0.2 --pid "$shell" "$results/$1.log" &
        record "$@"
    ) | cat
    local code=${PIPESTATUS[0]}
    announce "$1"
    return "$code"
}

# A step that mostly waits for the network. `wait` joins it.
background_step() {
    is_selected "$1" || return 0
    echo "== $1 (at $SECONDS s, in the background)"
    : >"$results/$1.log"
    { record "$@"; announce "$1"; } &
}

# A step that only computes, on the CPU time that the following steps leave unused. Such steps run in order, and `wait` joins them.
idle_step() {
    is_selected "$1" || return 0
    echo "== $1 (at $SECONDS s, at idle priority)"
    : >"$results/$1.log"
    {
        [ -z "$idle_pid" ] || tail -f -s 0.2 --pid "$idle_pid" /dev/null
        record "$1" at_idle_priority "${@:2}"
        cat "$results/$1.log"
        announce "$1"
    } &
    idle_pid=$!
}

# Linux may share the CPU equally among sessions, whatever the priority of their processes. So the command gets a session
# of its own, with the lowest share.
at_idle_priority() {
    export -f program
    setsid --wait chrt --idle 0 bash -c '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; "$@"' bash "$@"
}

is_selected() {
    known+=("$1")
    [ ${#selected[@]} -eq 0 ] || [[ " ${selected[*]} " == *" $1 "* ]]
}

record() {
    local name=$1 start=$SECONDS outcome=ok
    shift
    rm -rf "${results:?}/$name"
    step_folder=$results/$name "$@" >>"$results/$name.log" 2>&1 || outcome=FAILED
    printf '%s\t%s\t%s\n' "$name" "$outcome" $((SECONDS - start)) >>"$results/steps.tsv"
    [ $outcome = ok ]
}

announce() {
    awk -v name="$1" '$1 == name { print "-- " $1 ": " $2 ", " $3 " s" }' "$results/steps.tsv"
}

# Prints the report, and exits with 1 if anything failed.
finish() {
    wait
    local name
    for name in "${selected[@]}"; do
        [[ " ${known[*]} " == *" $name "* ]] && continue
        echo "not reached, or no such step; the steps so far were: ${known[*]}" >"$results/$name.log"
        printf '%s\tFAILED\t0\n' "$name" >>"$results/steps.tsv"
    done
    .ci/report summary "$results" "$SECONDS"
    exit
}

# Everything that a test needs is installed, so a skipped test is a failure, and so is an empty tier.
test_tier() {
    local code=0
    dotnet test "$@" --logger trx --logger "console;verbosity=minimal" --results-directory "${step_folder:?}" || code=1
    .ci/report check "$step_folder" && return $code
}

# The Debug build of the solution includes the Release build of the command, which the process tests run.
build_solution() {
    # The compiler does not run long enough to repay profiling itself.
    dotnet tool restore && DOTNET_TieredPGO=0 dotnet build -v quiet "$@"
}

# The compiler server goes on optimizing itself for a minute after a build, on a processor that the next step needs.
stop_compiler() {
    dotnet build-server shutdown >/dev/null
}

# Runs a program of the solution's build.
program() {
    dotnet run --no-build --project "$1" -- "${@:2}"
}

# install_debian FILE…
install_debian() {
    local packages
    mapfile -t packages < <(grep -hv '^#' "$@")
    dpkg -s "${packages[@]}" >/dev/null 2>&1 && return
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends "${packages[@]}"
}

# install_conda FOLDER PROGRAM PACKAGE…
install_conda() {
    [ -e "$tools/$1/bin/$2" ] || timeout 600 micromamba create -y -q -p "$tools/$1" -c conda-forge "${@:3}"
}

# upgrade_from COMMIT [OPTION…]: a rolling upgrade under load, and back.
upgrade_from() {
    # Each process is replaced within seconds, long before recompiling its hot methods would pay.
    DOTNET_TC_CallCounting=0 program bench/Failover upgrade --rounds 1 --from "$@"
}
