-- After Eventuous/eventuous#222 and kamu-data/kamu-cli#1398. Event 2 commits before event 1, so a
-- reader that remembers the highest ID skips 1. The usual cure needs the last statements.
-- > 2
-- > t
-- > t
CREATE TABLE outbox (id bigserial PRIMARY KEY);
BEGIN;
INSERT INTO outbox DEFAULT VALUES;
\! psql -XAtq "$URL" -c "SET statement_timeout = '3s'" -c 'INSERT INTO outbox DEFAULT VALUES' -c 'SELECT id FROM outbox WHERE id > 0 ORDER BY id'
COMMIT;
CREATE TABLE outbox2 (id bigserial PRIMARY KEY, tx xid8 DEFAULT pg_current_xact_id());
SELECT pg_snapshot_xmin(pg_current_snapshot()) IS NOT NULL;
SELECT txid_snapshot_xmin(txid_current_snapshot()) > 0;
