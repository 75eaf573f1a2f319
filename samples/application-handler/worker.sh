#!/bin/sh
# The sample application: appends a line to DIRECTORY/work several times per second while it is the newest primary. The epoch is its
# fencing token: the directory records the highest one, and a worker with a lower one stops. A worker that was orphaned when its
# node was killed therefore cannot write once its successor has started.
set -eu
directory=$1 node=$2 epoch=$3
token=$directory/token

while (
    flock 9
    newest=$(cat "$token" 2>/dev/null || echo 0)
    [ "$newest" -le "$epoch" ] || exit 1
    echo "$epoch" >"$token"
    echo "$epoch $node" >>"$directory/work"
) 9>"$directory/lock"; do
    sleep 0.1
done
echo "$node stops: epoch $epoch is not the newest any more"
