#!/bin/bash
# Client libraries and frameworks of other languages against a formation whose primary is killed while they work.
# Needs Node.js 26 and npm (which fetches the packages of package.json), and Debian's packages of tests/debian-packages*.txt.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
failover=${FAILOVER_NATIVE:-$here/../../..}/failover
for program in npm node /usr/bin/python3 php ruby gcc jq redis-cli; do
    command -v $program >/dev/null || { echo "NOT RUN: there is no $program; see tests/debian-packages-full.txt" >&2; exit 2; }
done

work=$(mktemp -d)
formation=$work/formation
trap '"$failover" down --dir "$formation" >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
cp "$here"/package.json "$here"/clients.mjs "$work"
npm install --prefix "$work" --silent --no-audit --no-fund
gcc -Wall -Werror -o "$work/hiredis" "$here/clients.c" -lhiredis
"$failover" up --detach --http-port 0 --dir "$formation" >/dev/null
result=0

# Runs a program with the port of a node that is not killed, and a command that kills the primary. Afterwards that node is back.
across_a_kill() {
    local name=$1 port killed
    shift
    port=$(jq -r '.nodes[0].redis | split(":")[1]' "$formation/formation.json")
    : >"$work/killed"
    if "$@" "$port" "$(printf '%q kill-primary --dir %q >%q' "$failover" "$formation" "$work/killed")"; then
        echo "passed  $name"
    else
        echo "FAILED  $name"
        result=1
    fi
    read -r _ killed _ <"$work/killed"
    "$failover" start "$killed" --dir "$formation" >/dev/null
    curl --silent --fail --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors --output /dev/null \
        "$(jq -r --arg node "$killed" '.nodes[] | select(.name == $node).http' "$formation/formation.json")/sync"
}

node "$work/clients.mjs" "$failover" "$formation" || result=1
/usr/bin/python3 "$here/clients.py" "$failover" "$formation" || result=1
across_a_kill "hiredis, told one node and by Sentinel" "$work/hiredis"
across_a_kill "phpredis, and PHP's sessions" php -d zend.assertions=1 "$here/clients.php"
across_a_kill "redis-rb by Sentinel, and redis-store" ruby "$here/clients.rb"
"$here/cluster.sh" "$failover" "$work" || result=1
exit $result
