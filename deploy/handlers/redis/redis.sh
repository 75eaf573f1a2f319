# Functions shared by the handler scripts.
directory=$(dirname "$0")
. "$directory/../common.sh"
eligible=yes min_replicas=0

# Runs a command on the server of node $1 at host $2. The timeout covers a machine that is down.
on() (
    port=$(port_of "$1") host=$2
    shift 2
    timeout 1 redis-cli -e -h "$host" -p "$port" "$@" 2>&1
)

# Like `on`, but fails the handler if the command fails.
tell() { answer=$(on "$@") || fail "the redis of $1 refuses: $answer"; }

# Prints "master OFFSET …" or "slave HOST PORT STATE OFFSET" for the server of node $1 at host $2.
role() {
    said=$(on "$@" role) || return 1
    echo "$said" | tr '\n' ' '
}

# Prints that server's replication offset.
offset() { on "$@" info replication | sed -n 's/^master_repl_offset:\([0-9]*\).*/\1/p'; }

# Prints the state of this node's server. A master lists the replicas that are connected to it.
report() {
    if ! own=$(role "$FAILOVER_NODE" 127.0.0.1); then seen=role=stopped
    elif ! leads "$FAILOVER_NODE" 127.0.0.1; then seen="role=standby position=$(offset "$FAILOVER_NODE" 127.0.0.1)"
    else
        seen="role=primary position=$(echo "$own" | cut -d ' ' -f 2)"
        # Without a replica, no timeout of a machine that is down delays the report.
        for other in $([ -z "$(echo "$own" | cut -d ' ' -f 3)" ] || echo "$FAILOVER_OTHERS"); do
            said=$(role "${other%%=*}" "${other#*=}") || continue
            case $said in "slave $FAILOVER_PRIMARY_HOST $(port_of "$FAILOVER_NODE") connected "[0-9]*)
                seen="$seen standby=${other%%=*}:$(echo "$said" | cut -d ' ' -f 5)" ;;
            esac
        done
    fi
    echo "failover-report: $seen eligible=$eligible"
}

# Fails if redis-cli or this node's server is too old: `redis-cli -e` and `CLIENT PAUSE … WRITE` came with 6.2.
check_versions() {
    for found in "$(redis-cli --version)" "$(on "$FAILOVER_NODE" 127.0.0.1 info server | tr -d '\r' | sed -n 's/^redis_version:/redis-server /p')"; do
        case ${found#* } in [0-5].* | 6.[01].*) fail "$found is too old: the handler needs 6.2 or newer" ;; esac
    done
}

# Fails a run in which this node's server did not respond.
unanswered() {
    check_versions
    fail "redis does not answer"
}

# garnet.sh overrides these functions.
leads() { case $(role "$@") in master*) ;; *) return 1 ;; esac }
pause() { answer=$(on "$@" client pause 2000 write) || { check_versions && fail "the redis of $1 refuses: $answer"; }; }
promote() { tell "$@" replicaof no one; }

# Makes this node's server reject writes while fewer replicas respond than FAILOVER_SYNC lists.
require_replicas() {
    # shellcheck disable=SC2086 # One name per word.
    set -- $FAILOVER_SYNC
    tell "$FAILOVER_NODE" 127.0.0.1 config set min-replicas-max-lag 2
    tell "$FAILOVER_NODE" 127.0.0.1 config set min-replicas-to-write $(($# > min_replicas ? $# : min_replicas))
    # The message advances the offset even while writes are rejected, which exposes a stalled replica.
    on "$FAILOVER_NODE" 127.0.0.1 publish __failover__:hello "" >/dev/null || true
}

# Gives this node's server a new replication ID, so that its next synchronization is a full one. It accepts no write meanwhile.
forget_master() {
    tell "$FAILOVER_NODE" 127.0.0.1 config set min-replicas-to-write 1
    promote "$FAILOVER_NODE" 127.0.0.1
}

# Makes the server of node $1 at host $2 a replica of node $3 at host $4. Without $3 and $4 it replicates from port 1, where no server
# listens, so it keeps its data until there is a primary.
follow() {
    if [ -n "${3:-}" ]; then tell "$1" "$2" replicaof "$4" "$(port_of "$3")"; else tell "$1" "$2" replicaof 127.0.0.1 1; fi
}

# Pauses writes on the master (node $1, host $2) until its replica (node $3, host $4) has every acknowledged write.
drain() {
    pause "$1" "$2"
    written=$(role "$1" "$2" | cut -d ' ' -f 2)
    for _ in 1 2 3 4 5 6 7 8 9 10; do
        if [ "$(role "$3" "$4" | cut -d ' ' -f 5)" -ge "$written" ]; then return; fi
        sleep 0.05
    done
}

. "$directory/handler.conf"
