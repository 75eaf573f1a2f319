# What the scripts share.
directory=$(dirname "$0")
. "$directory/handler.conf"
. "$directory/../in-sync.sh"
PATH=$bin:$PATH
PGCONNECT_TIMEOUT=3
export PATH PGCONNECT_TIMEOUT
port=$(port_of "$FAILOVER_NODE")

# The run that copies or rewinds the data holds this lock: see `rejoin`.
exec 9>"$data.lock"

# Runs SQL on this node's server, and prints the answer, or why there is none. A warning is neither. What takes longer is tried again with
# the next call.
sql() {
    {
        why=$(timeout 20 psql -X -q -A -t -v ON_ERROR_STOP=1 -h "$socket" -p "$port" -U postgres -d postgres "$@" 2>&1 >&3) || {
            echo "$why"
            return 1
        }
    } 3>&1
}

# Whether there is a database here, and a whole one: see `rejoin`.
has_data() { [ -s "$data/PG_VERSION" ] && [ ! -e "$data.torn" ]; }

# Whether a server works in this node's data. After a crash of the machine its lock file is still there, and any process may have the
# number in it: pg_ctl would take that one for the server, and stop it.
runs() {
    { read -r pid <"$data/postmaster.pid"; } 2>/dev/null || return 1
    pid=${pid#-} # In single-user mode it is negative.
    if place=$(readlink "/proc/$pid/cwd"); then
        [ "$place" = "$(readlink -f "$data")" ]
    else
        # A living process of this user that does not show its directory may be the server.
        kill -0 "$pid" 2>/dev/null && ! grep -qs "^State:.Z" "/proc/$pid/status"
    fi
}

# PostgreSQL would not start beside such a process either. Only for the holder of this handler's lock: nobody else starts a server.
remove_stale_locks() {
    if runs; then return; fi
    rm -f "$data/postmaster.pid"
    if [ "$(sed -n 2p "$socket/.s.PGSQL.$port.lock" 2>/dev/null)" = "$data" ]; then rm -f "$socket/.s.PGSQL.$port.lock"; fi
}

# Prints "primary", "standby" or "stopped".
state() {
    if ! runs; then echo stopped
    elif [ -e "$data/standby.signal" ]; then echo standby
    else echo primary; fi
}

# Sets $1 to $2 for good, whether the server runs or not.
configure() {
    { grep -v "^$1 = " "$data/postgresql.auto.conf" || true; echo "$1 = '$2'"; } >"$data/postgresql.auto.conf.new"
    mv "$data/postgresql.auto.conf.new" "$data/postgresql.auto.conf"
}

# The server always starts as a standby. Only `become-primary` lets it take writes, and decides who has to confirm them.
# One that has much to recover goes on with that after 5 s: a run that takes too long is killed with its children.
start() {
    remove_stale_locks
    touch "$data/standby.signal"
    configure synchronous_standby_names ""
    configure wal_log_hints on # For pg_rewind, which starts the server itself.
    # For a standby that is away, or copies, the log is kept: as much as fits into a quarter of the space that is left.
    spare=$(df -Pm "$data/pg_wal/" | awk 'NR == 2 { print int($4 / 4) }')
    pg_ctl -D "$data" -s -w -t 5 -l "$data.log" start 9>&- -o "-p $port -k $socket -c config_file=$config \
        -c wal_keep_size=1GB -c max_slot_wal_keep_size=${spare}MB \
        -c wal_sender_timeout=5s -c wal_receiver_timeout=5s -c wal_retrieve_retry_interval=200ms" ||
        [ "$(state)" != stopped ] || fail "$(tail -n 1 "$data.log")"
}

# Whether this server receives what the primary writes.
follows() {
    [ "$(sql -c "select sender_host, sender_port from pg_stat_wal_receiver where status = 'streaming'")" = \
        "$FAILOVER_PRIMARY_HOST|$(port_of "$FAILOVER_PRIMARY")" ]
}

# Also succeeds if the server has already exited.
stop() { ! runs || pg_ctl -D "$data" -s -m fast -t 10 stop || pg_ctl -D "$data" -s -m immediate stop || ! runs; }
