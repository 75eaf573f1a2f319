# Tracks the nodes whose servers have every acknowledged write; no other node may be promoted. The list is kept in the formation's
# store, where conditional writes prevent a former primary from overwriting its successor's list.

# The last line of a handler's output appears as the reason in `failover status`.
fail() {
    echo "$*"
    exit 1
}

# The token is passed on standard input to keep it out of the process list. The local node is never reached through a proxy.
map() {
    if [ -r "${FAILOVER_CA:-}" ]; then set -- --cacert "$FAILOVER_CA" "$@"; fi
    printf 'Authorization: Bearer %s\n' "$FAILOVER_TOKEN" |
        curl -sS --noproxy "*" --max-time 5 -H @- "$@" "$FAILOVER_ENDPOINTS/kv-store/v1/kv/application-in-sync"
}

version_in() { echo "$1" | sed -n 's/.*"version":\([0-9]*\).*/\1/p'; }

# Sets `in_sync` to the nodes, and `led` to the epoch that recorded them. Both are empty if there has never been a primary.
recall() {
    answer=$(map 2>&1) || fail "the map does not answer: $(echo "$answer" | head -n 1)"
    case $answer in *'"reason":"not-found"'* | *'"value":"'*) ;; *) fail "the map cannot be read: $answer" ;; esac
    version=$(version_in "$answer")
    in_sync=$(echo "$answer" | sed -n 's/.*"value":"\([^"]*\)".*/\1/p')
    led=${in_sync%% *} in_sync=${in_sync#* }
}

# Records the given nodes. Fails if the list has changed since `recall`.
remember() {
    if [ "$led $in_sync" = "$FAILOVER_EPOCH $*" ]; then return; fi
    if [ -n "$version" ]; then condition="If-Match: $version"; else condition="If-None-Match: *"; fi
    answer=$(map --fail-with-body -X PUT -H "$condition" -H "Content-Type: application/json" -d "{\"value\": \"$FAILOVER_EPOCH $*\"}") || fail "the map refuses: $answer"
    version=$(version_in "$answer") led=$FAILOVER_EPOCH in_sync=$*
}

# Tests whether list $1 contains word $2.
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac }
