# Overrides for Garnet, which supports replicas only in cluster mode. There, the owner of the slots accepts writes.

leads() { on "$@" cluster nodes | grep -q 'myself.* 0-16383'; }

pause() { on "$@" cluster delslotsrange 0 16383 >/dev/null || true; }

# Garnet has no minimum number of replicas, and REPLICAOF always starts a new synchronization.
require_replicas() { :; }
forget_master() { :; }

promote() {
    case $(role "$@") in
    slave*) tell "$@" cluster failover takeover ;;
    *) tell "$@" cluster addslotsrange 0 16383 ;;
    esac
}

# A server without slots rejects writes. Do not replicate from a server that is not the master yet: it may be empty.
# If the two servers have not met yet, the handler's next run makes this one a replica.
follow() {
    pause "$1" "$2"
    if [ -z "${3:-}" ] || ! leads "$3" "$4"; then return; fi
    on "$1" "$2" cluster meet "$4" "$(port_of "$3")" >/dev/null || true
    on "$1" "$2" replicaof "$4" "$(port_of "$3")" >/dev/null || true
}
