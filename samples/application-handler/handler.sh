#!/bin/sh
# An application handler: runs worker.sh while this node is primary. See docs/develop/applications.md#handlers.
# The node calls it repeatedly with the same role, so it must be idempotent.
#   handler.sh DIRECTORY     the directory may be shared by all nodes, or local to this one
set -eu
directory=${1:?usage: handler.sh DIRECTORY}
started=$directory/$FAILOVER_NODE.worker

# Prints the PID and the epoch of this node's running worker.
worker() {
    [ -s "$started" ] && read -r pid epoch <"$started" && kill -0 "$pid" 2>/dev/null && echo "$pid $epoch"
}

stop() {
    if running=$(worker); then
        kill "${running% *}"
        while kill -0 "${running% *}" 2>/dev/null; do sleep 0.02; done
    fi
    rm -f "$started"
}

case $FAILOVER_ROLE in
primary)
    if running=$(worker) && [ "${running#* }" = "$FAILOVER_EPOCH" ]; then exit 0; fi
    stop
    "$(dirname "$0")/worker.sh" "$directory" "$FAILOVER_NODE" "$FAILOVER_EPOCH" >>"$directory/$FAILOVER_NODE.log" 2>&1 </dev/null &
    echo "$! $FAILOVER_EPOCH" >"$started"
    ;;
standby)
    stop
    echo "${FAILOVER_PRIMARY:-nobody}" >"$directory/$FAILOVER_NODE.follows"
    ;;
esac
