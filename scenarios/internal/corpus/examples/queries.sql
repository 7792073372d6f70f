-- Unusual and invalid queries that the other scripts lack.
CREATE TABLE sample (k int PRIMARY KEY, n int, s text, d date, f float8, x numeric, z timetz)
INSERT INTO sample VALUES (1, 2, 'a', '2024-01-01', 'infinity', 'infinity', '10:00+01'), (2, 2, NULL, '2024-01-03', 1, 1, '11:00+01'), (3, NULL, 'c', NULL, '-infinity', '-infinity', NULL)
CREATE VIEW sampled AS TABLE sample
SELECT abs(*) FROM sample
SELECT rank() FROM sample
SELECT sum(sum(n)) FROM sample
SELECT make_interval(days => 2, secs => 1.5), make_interval(1, hours => 3), coalesce(n) FROM sample
SELECT abs(value => 1)
SELECT k, n FROM sample GROUP BY (k, n), k
SELECT k FROM sample GROUP BY 2
SELECT k FROM sample GROUP BY CUBE (k, k, k, k, k, k, k, k, k, k, k, k, k)
SELECT k FROM sample WHERE grouping(k) = 0
SELECT k, grouping(k) FROM sample GROUP BY k
SELECT n IS TRUE FROM sample
SELECT n = ANY (ARRAY[NULL]) FROM sample
SELECT n + ANY (ARRAY[1]) FROM sample
SELECT CASE nullif(n, length(pg_backend_pid()::text) * 0) WHEN 2 THEN 'two' WHEN 3 THEN 'three' END FROM sample
SELECT CASE n + floor(random() * 0) WHEN 2 THEN 'two' WHEN 3 THEN 'three' END FROM sample
SELECT * FROM sampled v (a, b, c, d, e, f, g, h)
INSERT INTO sample VALUES (4, 1), (5)
SELECT * FROM sample l RIGHT JOIN LATERAL (SELECT l.n) r ON true
SELECT * FROM (SELECT k, k FROM sample) l JOIN sample r USING (k)
SELECT * FROM sample l JOIN (SELECT k, k FROM sample) r USING (k)
SELECT (k, n) = (SELECT 1, 2), (SELECT 'a') || s FROM sample
SELECT k FROM sample FETCH FIRST 1 ROW WITH TIES
SELECT k FROM sample ORDER BY n FETCH FIRST 1 ROW WITH TIES FOR UPDATE SKIP LOCKED
SELECT k FROM sample ORDER BY n FETCH FIRST NULL ROWS WITH TIES
SELECT k FROM sample FOR UPDATE OF public.sample
SELECT 1 FROM sample HAVING true FOR UPDATE
SELECT rank() OVER () FROM sample FOR UPDATE
SELECT (SELECT 1 AS a UNION SELECT 1), (VALUES (1)), (SELECT k FROM sample ORDER BY 1 LIMIT 1), ((SELECT 1 AS inside) LIMIT 1)
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY n, k) FROM sample
SELECT count() FROM sample
SELECT string_agg(DISTINCT s, ',' ORDER BY k) FROM sample
SELECT rank(2) WITHIN GROUP (ORDER BY n DESC) FILTER (WHERE k > 1), percent_rank(2) WITHIN GROUP (ORDER BY n) FROM sample
SELECT rank(1, 2) WITHIN GROUP (ORDER BY n) FROM sample
WITH RECURSIVE r (i) AS (SELECT 1 UNION SELECT a.i + 1 FROM r a, r b WHERE 0 < 1 AND (SELECT i + 1 FROM r WHERE i < 3) IS NULL) TABLE r
WITH RECURSIVE r (i) AS (SELECT 1 UNION SELECT max(i) + 1 FROM r WHERE i < 3) TABLE r
WITH RECURSIVE r (i) AS (SELECT 1 UNION SELECT i + 1, i FROM r WHERE i < 3) TABLE r
WITH RECURSIVE r (i) AS (WITH one AS (SELECT 1) TABLE one UNION SELECT i + 1 FROM r WHERE i < 3) TABLE r
WITH RECURSIVE a AS (TABLE b), b AS (TABLE a) TABLE a
WITH r (i, j) AS (SELECT 1) TABLE r
WITH unread AS (UPDATE sample SET n = n) SELECT k FROM sample ORDER BY -k
SELECT * FROM (VALUES (1), (1, 2)) v
SELECT k FROM sample UNION SELECT k, n FROM sample
SELECT ARRAY[]
SELECT 1::numeric(0), 1
SELECT 'a'::varchar(0)
SELECT 1::float(54)
SELECT true::bool(1)
SELECT g FROM generate_series(1, 2) g
SELECT relname[0], relname[70] FROM (SELECT 'abc'::name) c (relname)
SELECT ('{"a": [1]}'::jsonb)['a'][0:1]
SELECT ('{"a": [1]}'::jsonb)[true]
SELECT n[1] FROM sample
SELECT ('[2:3][5:6]={{1,2},{3,4}}'::int[])[3][5:6]
UPDATE sample SET (n, s) = 1
SELECT sum(rank() OVER ()) FROM sample
SELECT sum(rank() OVER ()) OVER () FROM sample
SELECT k FROM sample WHERE rank() OVER () = 1
SELECT count(DISTINCT n) OVER () FROM sample
SELECT mode() WITHIN GROUP (ORDER BY n) OVER () FROM sample
SELECT sum(n ORDER BY k) OVER () FROM sample
SELECT rank() OVER w FROM sample WINDOW w AS (absent)
SELECT rank() OVER w FROM sample WINDOW w AS (), w AS ()
SELECT rank() OVER (w PARTITION BY n) FROM sample WINDOW w AS ()
SELECT rank() OVER (w ORDER BY n) FROM sample WINDOW w AS (ORDER BY k)
SELECT rank() OVER (w) FROM sample WINDOW w AS (ROWS CURRENT ROW)
SELECT count(*) OVER (GROUPS CURRENT ROW) FROM sample
SELECT count(*) OVER (ROWS BETWEEN UNBOUNDED FOLLOWING AND UNBOUNDED FOLLOWING) FROM sample
SELECT count(*) OVER (ROWS BETWEEN CURRENT ROW AND 1 PRECEDING) FROM sample
SELECT count(*) OVER (ORDER BY n, k RANGE 1 PRECEDING) FROM sample
SELECT count(*) OVER (ORDER BY s RANGE 1 PRECEDING) FROM sample
SELECT count(*) OVER (ORDER BY n RANGE 1.5 PRECEDING) FROM sample
SELECT count(*) OVER (ORDER BY n RANGE -1 PRECEDING) FROM sample
SELECT k, count(*) OVER (ORDER BY f RANGE BETWEEN 'infinity' PRECEDING AND 'infinity' PRECEDING), count(*) OVER (ORDER BY x RANGE BETWEEN 'infinity' FOLLOWING AND 'infinity' FOLLOWING) FROM sample
SELECT k, count(*) OVER (ORDER BY z RANGE '1 hour' PRECEDING), count(*) OVER (ORDER BY d RANGE '2 days' PRECEDING), lag(k, NULL) OVER (ORDER BY k), ntile(NULL) OVER (ORDER BY k) FROM sample
SELECT ntile(0) OVER () FROM sample
SELECT sum(x), avg(x), variance(x), sum(f) FROM sample
SELECT * FROM json_to_record('{}', '{}') AS r (a int)
SELECT json_to_record('{}')
SELECT * FROM json_to_record('{}') AS r (a int, a int)
SELECT * FROM jsonb_to_record('{"j": {"a": 1}, "r": {"k": 1, "s": "x"}}') AS r (j json, r sample)
SELECT l.k FROM sample l LEFT JOIN sample r ON l.n = r.k FOR UPDATE OF l
SELECT k, ARRAY(SELECT r.k FROM sample r WHERE r.k < l.k ORDER BY 1) FROM sample l
SELECT n > 1 AND s IS NULL OR NOT k IN (1, 2), CASE WHEN n = ANY (ARRAY[k]) THEN coalesce(s, '') END, (ARRAY[k, n])[1] FROM sample GROUP BY n > 1 AND s IS NULL OR NOT k IN (1, 2), CASE WHEN n = ANY (ARRAY[k]) THEN coalesce(s, '') END, (ARRAY[k, n])[1]
ANALYZE sample
SELECT k FROM sample WHERE d BETWEEN '2024-01-02' AND '2024-01-05'
SELECT * FROM sample a, sample b, sample c, sample d, sample e, sample f, sample g, sample h, sample i, sample j, sample l, sample m, sample o WHERE a.k = b.k AND b.k = c.n AND c.k = d.k AND d.k = e.k AND e.k = f.k AND f.k = g.k AND g.k = h.k AND h.k = i.k AND i.k = j.k AND j.k = l.k AND l.k = m.k AND m.k = o.k
BEGIN
DECLARE opposed SCROLL NO SCROLL CURSOR FOR TABLE sample
DECLARE writing CURSOR FOR WITH w AS (DELETE FROM sample RETURNING k) TABLE w
DECLARE walking CURSOR FOR TABLE sample
FETCH 0 FROM walking
UPDATE sampled SET n = 1 WHERE CURRENT OF walking
SELECT name, is_holdable FROM pg_cursors
SAVEPOINT inside
SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED
SET TRANSACTION DEFERRABLE
SET transaction_read_only = on
SET transaction_read_only = off
ROLLBACK
BEGIN
CREATE TABLE frozen (k int)
COPY frozen FROM STDIN /* 1|2 */ WITH (FREEZE)
SAVEPOINT inside
COPY frozen FROM STDIN /* 3 */ WITH (FREEZE)
COMMIT
SELECT txid_current_if_assigned() IS NULL, txid_snapshot_xmin(txid_current_snapshot()) > 0, pg_stat_clear_snapshot()
SELECT pg_notify(rpad('c', 70, 'c'), '')
DISCARD PLANS
SET lock_waits.unit = word
SET search_path = "Quoted""Name", Folded, public
SET client_min_messages = info
SET datestyle = 'sideways'
SET SESSION CHARACTERISTICS AS TRANSACTION NOT DEFERRABLE
RESET ALL
EXPLAIN (FORMAT XML) TABLE sample
