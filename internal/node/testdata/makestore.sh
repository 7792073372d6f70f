#!/bin/bash
# Usage: makestore.sh SIMULATE ARCHIVE
# Writes a store with the given build, kills the node, and packs the store. It needs psql and python3.
# store-v1.zip was written by commit b116aa99. Never replace it with the store of a later build.
set -euo pipefail
archive=$(realpath "$2") dir=$(mktemp -d) address=127.0.0.1:${PORT:-26391}
# The small memtable leaves data in both tables and the log.
"$1" node -store "$dir/store" -listen "$address" -trust -max-offset 100ms -set storage.memtable=131072 &
node=$!
trap 'kill $(jobs -p) 2>/dev/null || true; rm -r "$dir"' EXIT
sql() { psql -XAtq -v ON_ERROR_STOP=1 "postgresql://root@$address/defaultdb" "$@"; }
await() { until "$@"; do kill -0 $node; sleep 0.1; done; }
holds() { [ "$(sql -c "$1")" = t ]; }

await test -e "$dir/store/root-password"
sql -f "$(dirname "$0")/store.sql"

# The open transaction blocks the index job, which can then be paused.
sql -c BEGIN -c 'UPDATE pending SET v = -1' -c 'INSERT INTO pending VALUES (3, -1)' -c "\\! touch $dir/open" -c 'SELECT pg_sleep(600)' &
await test -e "$dir/open"
sql -c 'CREATE INDEX CONCURRENTLY by_v ON pending (v)' &
job="FROM [SHOW JOBS] WHERE description LIKE '%by_v%'"
await holds "SELECT count(*) = 1 $job"
sql -c "PAUSE JOBS (SELECT job_id $job)" -c "INSERT INTO other.app.notes VALUES ('only in the log')"

kill -KILL $node
wait
cd "$dir/store"
TZ=UTC python3 -m zipfile -c "$archive" node.json files # the test sets its clock by the times of the files
