#!/bin/sh
# Repairs the append-only file of a stopped Redis or Valkey, which a power cut can damage.
#
#   repair-redis.sh DATA_DIRECTORY
#
# Damaged files move to DATA_DIRECTORY/damaged-TIME. Redis gets a repaired copy, or else starts empty.
# The chart, Compose and the crate local-servers all use this file.
set -eu

# Copies share the disk with Redis, and have personal data.
MAX_COPIES=3
MANIFEST=appendonlydir/appendonly.aof.manifest

say() { echo "repair-redis: $*" >&2; }

# Redis may be able to load what this script cannot check, so it gets its turn.
leave() {
    say "$1, so the append-only file stays as it is"
    exit 0
}

# Prints the installed checkers for the format $1, which is aof or rdb.
checkers() {
    for name in "redis-check-$1" "valkey-check-$1"; do
        if command -v "$name" >/dev/null; then echo "$name"; fi
    done
}

# Prints the files that Redis loads, in their order.
parts() {
    if test "$files" = appendonly.aof; then
        echo appendonly.aof
    else
        sed -n 's|^file \([^ ]*\) .*type [bi].*|appendonlydir/\1|p' "$MANIFEST"
    fi
}

has_valid_manifest() {
    test "$(tr -d '\000' <"$MANIFEST" | grep -Ec '^(#|file [^ ]+ seq [0-9]+ type [bhi]( |$))')" -eq "$(wc -l <"$MANIFEST")" &&
        test "$(tail -c 1 "$MANIFEST" | wc -l)" -eq 1 && test -n "$(parts)"
}

is_valid_part() {
    test -e "$1" || return 1
    test -s "$1" || return 0
    for checker in $(checkers "${1##*.}"); do
        status=0
        "$checker" "$1" </dev/null >/dev/null 2>&1 || status=$?
        case $status in
            0) return 0 ;;
            # It could not run, or was stopped by SIGINT, SIGKILL or SIGTERM.
            126 | 127 | 130 | 137 | 143) leave "$checker ended with status $status" ;;
        esac
    done
    return 1
}

# Checks each part by itself. Given a manifest, the checker of Valkey 9.1 rejects an intact base file.
is_valid() {
    test "$files" = appendonly.aof || has_valid_manifest || return 1
    for part in $(parts); do
        is_valid_part "$part" || return 1
    done
}

make_room() {
    set -- damaged-*
    while test $# -ge $MAX_COPIES; do
        say "deleting the oldest copy, $PWD/$1"
        rm -rf "$1"
        shift
    done
}

test $# -eq 1 || { say "usage: repair-redis.sh DATA_DIRECTORY" && exit 2; }
test -d "$1" || exit 0
CDPATH='' cd -- "$1"

if test -e $MANIFEST; then
    files=appendonlydir
elif test -e appendonly.aof; then
    # Before Redis 7
    files=appendonly.aof
else
    exit 0
fi

for format in aof rdb; do
    test -n "$(checkers $format)" || leave "redis-check-$format is not installed"
done
for file in "$files" "$files"/*; do
    # The checker opens each file for writing, and fails as if it were damaged.
    test ! -e "$file" || test -w "$file" || leave "this user may not write $PWD/$file"
done
if is_valid; then exit 0; fi

say "the append-only file in $PWD is damaged"
make_room
rm -rf repairing
{ mkdir repairing && cp -Rp "$files" repairing; } || { rm -rf repairing && leave "the disk has no room for a copy"; }
cd repairing
# Only the last part may lose its end. The checker asks before it truncates.
last=$(parts | tail -n 1)
case $last in *.aof) echo y | "$(checkers aof | head -n 1)" --fix "$last" >&2 || true ;; esac
is_valid || rm -rf "$files"
cd ..
sync

copy=damaged-$(date -u +%Y%m%dT%H%M%SZ)-$$
mkdir -p "$copy"
mv "$files" "$copy"
if test -e "repairing/$files"; then
    mv "repairing/$files" .
    say "repaired; the changes after the damage are lost. The original is in $PWD/$copy"
else
    say "the repair failed, so Redis starts empty. The original is in $PWD/$copy"
fi
rmdir repairing
