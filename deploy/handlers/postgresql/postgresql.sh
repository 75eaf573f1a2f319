# Functions shared by the handler scripts.
directory=$(dirname "$0")
. "$directory/handler.conf"
. "$directory/../common.sh"
PATH=$bin:$PATH
PGCONNECT_TIMEOUT=3
export PATH PGCONNECT_TIMEOUT
port=$(port_of "$FAILOVER_NODE")

# Runs SQL on this node's server and prints the result or the error, but no warnings. A statement that times out is retried by the
# handler's next run.
sql() {
    {
        why=$(timeout 20 psql -X -q -A -t -v ON_ERROR_STOP=1 -h "$socket" -p "$port" -U postgres -d postgres "$@" 2>&1 >&3) || {
            echo "$why"
            return 1
        }
    } 3>&1
}

# Tests for a complete database. `rejoin` marks an incomplete one.
has_data() { [ -s "$data/PG_VERSION" ] && [ ! -e "$data.torn" ]; }

# Tests whether a server is running on this node's data directory. After a machine crash, the PID in the stale lock file may belong to
# an unrelated process, which pg_ctl would mistake for the server and stop.
runs() {
    { read -r pid <"$data/postmaster.pid"; } 2>/dev/null || return 1
    pid=${pid#-} # In single-user mode it is negative.
    if place=$(readlink "/proc/$pid/cwd"); then
        [ "$place" = "$(readlink -f "$data")" ]
    else
        # A live process of this user whose working directory is unreadable may be the server.
        kill -0 "$pid" 2>/dev/null && ! grep -qs "^State:.Z" "/proc/$pid/status"
    fi
}

# A reused PID also prevents PostgreSQL from starting. Call this only with the handler's lock held, so that no server starts concurrently.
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

# Persistently sets parameter $1 to $2, whether or not the server is running.
configure() {
    { grep -v "^$1 = " "$data/postgresql.auto.conf" || true; echo "$1 = '$2'"; } >"$data/postgresql.auto.conf.new"
    mv "$data/postgresql.auto.conf.new" "$data/postgresql.auto.conf"
}

# The server always starts as a standby. Only `become-primary` enables writes and chooses the synchronous standbys.
# Waits at most 5 s and lets a longer recovery continue, because a handler that times out is killed with its child processes.
start() {
    remove_stale_locks
    touch "$data/standby.signal"
    configure synchronous_standby_names '"no standby chosen yet"'
    configure wal_log_hints on # For pg_rewind, which starts the server itself.
    # Retain WAL for a standby that is down or copying, up to a quarter of the free disk space.
    spare=$(df -Pm "$data/pg_wal/" | awk 'NR == 2 { print int($4 / 4) }')
    pg_ctl -D "$data" -s -w -t 5 -l "$data.log" start 9>&- -o "-p $port -k $socket -c config_file=$config \
        -c wal_keep_size=1GB -c max_slot_wal_keep_size=${spare}MB \
        -c wal_sender_timeout=5s -c wal_receiver_timeout=5s -c wal_retrieve_retry_interval=200ms" ||
        [ "$(state)" != stopped ] || fail "$(tail -n 1 "$data.log")"
}

# Each promotion adds a file to this list.
timelines() { echo "$data"/pg_wal/*.history; }

# A standby that has diverged connects briefly, and claims a position of its own timeline. So only WAL that was sent to it counts.
report() {
    seen=$(sql -c "select case when pg_is_in_recovery()
        then 'role=standby position=' || greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - pg_lsn '0/0'
        else concat('role=primary position=', pg_current_wal_flush_lsn() - pg_lsn '0/0', (
            select string_agg(' standby=' || application_name || ':' || least(sent_lsn, flush_lsn) - pg_lsn '0/0', '')
            from pg_stat_replication
            where state = 'streaming' and flush_lsn is not null and strpos(' $FAILOVER_OTHERS', ' ' || application_name || '=') > 0))
        end") || seen=role=stopped
    if has_data; then eligible=yes; else eligible=no; fi
    echo "failover-report: $seen eligible=$eligible synchronous=yes"
}

# Also succeeds if the server has already exited.
stop() { ! runs || pg_ctl -D "$data" -s -m fast -t 10 stop || pg_ctl -D "$data" -s -m immediate stop || ! runs; }
