#!/bin/bash
# Loads one schema into the server and into a real PostgreSQL, and restores the dump of each into the other.
. "$(dirname "$0")/../lib.sh"
set -o pipefail
# pg_dump needs a server of its own version or an older one, and its output needs one at least as new.
if command -v initdb >/dev/null; then
	bin=$(dirname "$(readlink -f "$(command -v initdb)")")
else
	compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || debs postgresql
	bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
fi
PATH=$bin:$PATH
dir=$(mktemp -d)
cd "$dir"
run=()
if [ "$(id -u)" = 0 ]; then # PostgreSQL refuses to run as root
	chown postgres . && run=(runuser -u postgres --)
fi
trap '"${run[@]}" "$bin/pg_ctl" -D data -m immediate stop >/dev/null; rm -rf "$dir"' EXIT
"${run[@]}" "$bin/initdb" -U root -A trust -E UTF8 --locale=C --no-sync data >/dev/null
"${run[@]}" "$bin/pg_ctl" -D data -l log -w -o "-c listen_addresses= -c fsync=off -p 5432 -k $PWD" start >/dev/null
real=postgres://root@${PWD//\//%2F}:5432/postgres

sql() { psql -XAtq -v ON_ERROR_STOP=1 "$@"; }
real_original=$(SERVER=$real fresh original)
real_restored=$(SERVER=$real fresh restored)
original=$(fresh original)
restored=$(fresh restored)
sql "$real_original" -f "$HERE/schema.sql"
sql "$original" -f "$HERE/schema.sql"
pg_dump "$original" | sql "$real_restored" >/dev/null
pg_dump -Fc "$real_original" | pg_restore --exit-on-error -d "$restored"
sql "$real_original" -f "$HERE/check.sql" >want
for url in "$real_restored" "$restored"; do
	sql "$url" -f "$HERE/check.sql" | diff -u want -
done
