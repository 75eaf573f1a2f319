#!/bin/bash
# cluster.sh FAILOVER WORK: Redis Cluster clients against a formation in cluster mode. WORK has ioredis in its node_modules.
# Each client gets one node's port, a command that kills a primary, and one that restarts it and spreads the primaries again.
# shellcheck disable=SC2317  # The clients call the functions.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
command=$1 work=$2 formation=$2/cluster
trap '"$command" down --dir "$formation" >/dev/null 2>&1 || true' EXIT
"$command" up --detach --http-port 0 --partitions 4 --set 'failover.redis.cluster = on' --dir "$formation" >/dev/null
port=$(jq -r '.nodes[0].redis | split(":")[1]' "$formation/formation.json")
cp "$here/cluster.mjs" "$work"

kill_primary() { "$command" kill-primary --dir "$formation" >"$work/killed"; }
restore() {
    read -r _ killed _ <"$work/killed"
    "$command" start "$killed" --dir "$formation"
    local http partition
    http=$(jq -r --arg node "$killed" '.nodes[] | select(.name == $node).http' "$formation/formation.json")
    for partition in 0 1 2 3; do
        curl --silent --fail --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors "$http/sync?partition=$partition"
    done
    "$command" rebalance --dir "$formation"
    # Nodes redirect once their slot maps have settled.
    for _ in $(seq 100); do
        [ "$(for key in a b c; do redis-cli -p "$port" get "$key"; done | grep -c MOVED)" = 3 ] && return
        sleep 0.1
    done
    return 1
} >/dev/null
export -f kill_primary restore
export command work formation port

with_cli() {
    for i in $(seq 20); do
        [ "$i" != 10 ] || kill_primary
        [ "$(redis-cli -c -p "$port" set "cli-$i" "$i")" = OK ] || return 1
    done
    restore
    [ "$(redis-cli -c -p "$port" get cli-7)" = 7 ] &&
        redis-cli --cluster check "127.0.0.1:$port" | grep -q '20 keys in 3 masters'
}

result=0
check() {
    redis-cli --cluster call "127.0.0.1:$port" flushall >/dev/null
    if "${@:2}"; then echo "passed  $1"; else
        echo "FAILED  $1"
        result=1
    fi
}
check "redis-cli -c" with_cli
check "redis-py's RedisCluster" "${PYTHON:-/usr/bin/python3}" "$here/cluster.py" "$port" kill_primary restore
check "ioredis' Cluster" node "$work/cluster.mjs" "$port" kill_primary restore
exit $result
