#!/bin/sh
# Gives a PostgreSQL standby a new copy when it needs WAL that the primary no longer has. Patroni
# would let it retry forever. Patroni's configuration runs this script in two places:
#
#   renew-standby.sh want --segment=%f --datadir=DIR --config=FILE --scope=CLUSTER --name=MEMBER
#       is the restore_command, which a standby calls every 5 s while it cannot stream.
#   renew-standby.sh install --datadir=DIR --connstring=URL
#       is the method that creates a replica.
#
# Both take --bin=DIR, the folder of PostgreSQL's binaries. The standby keeps its data until the
# new copy is complete, unless the disk has no room for both.
set -eu
export LC_ALL=C

# Time for a starting standby to replay its own WAL, and then for two of its retries.
SETTLE_S=3
STUCK_S=12
# Each attempt costs the primary a checkpoint.
RETRY_S=30
# Patroni installs a copy within seconds. An older one was left by a crash.
FRESH_S=300
# Free space beside the copy, for the WAL that arrives meanwhile and for other stores on the disk.
SPARE_KB=1048576

say() { echo "renew-standby: $*" >&2; }

is_newer_than() { test -n "$(find "$1" -maxdepth 0 -newermt "$2 seconds ago" 2>/dev/null)"; }

ask_primary() { psql --no-psqlrc --no-password --no-align --tuples-only --dbname="$primary" --command="$1"; }

copy_from() {
    rm -rf "$work/partial"
    pg_basebackup --no-password --dbname="$1" --pgdata="$work/partial" --wal-method=stream --checkpoint=fast &&
        touch "$work/partial" && mv -T "$work/partial" "$work/copy"
}

# Prints the segment that the standby asks for repeatedly. It asks once for each one that it has.
awaited_segment() {
    sleep $SETTLE_S
    first=$(cat "$work/wanted") && rm "$work/wanted" && sleep $STUCK_S &&
        test "$first" = "$(cat "$work/wanted" 2>/dev/null)" && echo "$first"
}

# Requests the segment as the standby does. The primary gives this answer only for a position that
# is in its own history, so it has everything that the standby has.
primary_has_removed() {
    rm -rf "$work/probe"
    mkdir "$work/probe"
    : >"$work/probe/$1.partial"
    start=$(echo "$1" | sed -E 's|.{8}(.{8}).{6}(..)|\1/\2000000|')
    answer=$(timeout $STUCK_S pg_receivewal --no-password --no-loop --dbname="$primary" --directory="$work/probe" --endpos="$start" 2>&1)
    rm -rf "$work/probe"
    echo "$answer" | grep -q 'has already been removed'
}

# The source must be a primary of the same cluster, and must not count on this standby for a failover.
may_replace() {
    system=$(pg_controldata "$data" | sed -n 's/^Database system identifier: *//p')
    test t = "$(ask_primary "select not pg_is_in_recovery() and system_identifier::text = '$system'
        and not '$name' = any (regexp_split_to_array(current_setting('synchronous_standby_names'), '[\",() ]+'))
        from pg_control_system()")" || { say "the source is no primary that can replace this standby's data" && return 1; }
    settings=$(patronictl --config-file "$config" show-config "$scope") || return 1
    case $settings in *"pause: true"*) say "Patroni is paused; run \`patronictl resume\`" && return 1 ;; esac
}

renew() {
    may_replace || return 1
    needed_kb=$(ask_primary "select (sum(pg_database_size(oid)) / 1024)::bigint + $SPARE_KB from pg_database") || return 1
    free_kb=$(df --output=avail -k "$work" | tail -1)
    if test "$free_kb" -ge "$needed_kb"; then
        say "copying the primary's data"
        copy_from "$primary" || return 1
    elif test $((free_kb + $(du -sk "$data/" | cut -f1))) -ge "$needed_kb"; then
        say "the disk has no room for two copies, so the outdated one goes first"
    else
        say "a copy needs $((needed_kb / 1024)) MB; enlarge the disk of $data"
        return 1
    fi
    # Patroni refuses if this member leads by now, or if none does. The exit code is 0 even then.
    answer=$(patronictl --config-file "$config" reinit --force "$scope" "$name")
    case $answer in *Success*) ;; *) say "$answer" && return 1 ;; esac
}

watch() {
    cd /
    segment=$(awaited_segment) || return 0
    # Under the standby's own name, Patroni could make the copy's connection the synchronous standby.
    primary="$(postgres -D "$data" -C primary_conninfo) dbname=postgres application_name=renew-standby"
    case $primary in *host=*) ;; *) return 0 ;; esac
    primary="$primary connect_timeout=10 keepalives_idle=10 keepalives_interval=5 keepalives_count=4"
    primary_has_removed "$segment" || return 0
    say "the primary has removed the WAL segment $segment, so this standby needs a new copy"
    rm -rf "$work/copy"
    if ! renew; then
        rm -rf "$work/partial" "$work/copy"
        touch "$work/failed"
        say "no new copy yet. The data is unchanged, and the next attempt follows in a minute"
    fi
}

action=${1:-}
for option; do
    value=${option#*=}
    case $option in
    --bin=*) PATH=$value:$PATH ;;
    --config=*) config=$value ;;
    --connstring=*) source=$value ;;
    --datadir=*) data=$value ;;
    --name=*) name=$value ;;
    --scope=*) scope=$value ;;
    --segment=*) segment=$value ;;
    esac
done
work=${data:?usage: renew-standby.sh want|install --datadir=DIR ...}.renewal
mkdir -p "$work"
exec 9>"$work/lock"

case $action in
want)
    # pg_rewind calls this too, from another folder. Recovery waits for this command, so the work
    # runs in the background.
    case $segment in *.*) exit 1 ;; esac
    test -e standby.signal || exit 1
    echo "$segment" >"$work/wanted"
    if ! is_newer_than "$work/failed" $RETRY_S && flock --nonblock 9; then
        watch &
    fi
    exit 1
    ;;
install)
    flock 9
    is_newer_than "$work/copy" $FRESH_S || { rm -rf "$work/copy" && copy_from "$source"; }
    mv -T "$work/copy" "$data"
    sync "$work" "$(dirname "$data")"
    ;;
*) say "unknown action '$action'" && exit 2 ;;
esac
