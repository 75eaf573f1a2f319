# Functions shared by all handlers. The node decides: it passes FAILOVER_ACTION, and reads the report that each run prints last.

# The last line of a handler's output before its report appears as the reason in `failover status`.
fail() {
    echo "$*"
    exit 1
}

# Tests whether list $1 contains word $2.
has() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac }

need_action() { [ -n "${FAILOVER_ACTION:-}" ] || fail "these scripts need a node of release 0.5.0 or later"; }
