# Which nodes hold all that was acknowledged: a node that is missing here must not lead. The formation's own map remembers it, for a
# majority guards the map, and a former primary cannot change it behind its successor's back.

# The last line that a handler prints is the reason in `failover status`.
fail() {
    echo "$*"
    exit 1
}

# The token comes on standard input, so that no other user sees it in the list of processes. The node is never behind a proxy.
map() {
    if [ -r "${FAILOVER_CA:-}" ]; then set -- --cacert "$FAILOVER_CA" "$@"; fi
    printf 'Authorization: Bearer %s\n' "$FAILOVER_TOKEN" |
        curl -sS --noproxy "*" --max-time 5 -H @- "$@" "$FAILOVER_ENDPOINTS/kv-store/v1/kv/application-in-sync"
}

version_in() { echo "$1" | sed -n 's/.*"version":\([0-9]*\).*/\1/p'; }

# Sets `in_sync` to the nodes, and `led` to the epoch in which they were remembered. Both are empty if nobody has led yet.
recall() {
    answer=$(map 2>&1) || fail "the map does not answer: $(echo "$answer" | head -n 1)"
    case $answer in *'"reason":"not-found"'* | *'"value":"'*) ;; *) fail "the map cannot be read: $answer" ;; esac
    version=$(version_in "$answer")
    in_sync=$(echo "$answer" | sed -n 's/.*"value":"\([^"]*\)".*/\1/p')
    led=${in_sync%% *} in_sync=${in_sync#* }
}

# Remembers these nodes. Fails if anybody else has done so since `recall`.
remember() {
    if [ "$led $in_sync" = "$FAILOVER_EPOCH $*" ]; then return; fi
    if [ -n "$version" ]; then condition="If-Match: $version"; else condition="If-None-Match: *"; fi
    answer=$(map --fail-with-body -X PUT -H "$condition" -H "Content-Type: application/json" -d "{\"value\": \"$FAILOVER_EPOCH $*\"}") || fail "the map refuses: $answer"
    version=$(version_in "$answer") led=$FAILOVER_EPOCH in_sync=$*
}

# Whether a word is in a list.
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac }
