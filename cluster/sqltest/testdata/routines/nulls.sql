-- UNIQUE NULLS NOT DISTINCT, and normalize.
CREATE TABLE t (id int PRIMARY KEY, a int, b int, n int DEFAULT 0, UNIQUE NULLS NOT DISTINCT (a, b))
INSERT INTO t VALUES (1, 1, NULL), (2, NULL, NULL), (3, 2, NULL)
INSERT INTO t VALUES (4, 1, NULL)
  => error 23505
UPDATE t SET a = NULL WHERE id = 1
  => error 23505
SELECT id FROM t WHERE a = 1 AND b IS NULL
  => id: 1
INSERT INTO t VALUES (4, 1, NULL), (5, 3, NULL), (6, 3, NULL) ON CONFLICT DO NOTHING RETURNING id
  => id: 5
INSERT INTO t VALUES (7, NULL, NULL) ON CONFLICT (a, b) DO UPDATE SET n = t.n + 1 RETURNING id, n
  => id|n: 2|1
INSERT INTO t VALUES (7, 9, NULL), (8, 9, NULL) ON CONFLICT (a, b) DO UPDATE SET n = 1
  => error 21000
CREATE UNIQUE INDEX ON t (b) NULLS NOT DISTINCT
  => error 23505
CREATE UNIQUE INDEX one ON t (b) NULLS NOT DISTINCT WHERE n > 0
UPDATE t SET n = 1
  => error 23505
DELETE FROM t WHERE id = 2
INSERT INTO t VALUES (8, NULL, NULL, 1)
SELECT pg_get_indexdef(indexrelid), indnullsnotdistinct FROM pg_index WHERE indrelid = 't'::regclass ORDER BY 1
  => pg_get_indexdef|indnullsnotdistinct: CREATE UNIQUE INDEX one ON public.t USING btree (b) NULLS NOT DISTINCT WHERE (n > 0)|t; CREATE UNIQUE INDEX t_a_b_key ON public.t USING btree (a, b) NULLS NOT DISTINCT|t; CREATE UNIQUE INDEX t_pkey ON public.t USING btree (id)|f
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass AND contype = 'u'
  => pg_get_constraintdef: UNIQUE NULLS NOT DISTINCT (a, b)
SELECT length(normalize('é', NFD)) a, normalize('ﬁ', NFKC) b, normalize(normalize('é', NFD)) = 'é' AS c
  => a|b|c: 2|fi|t
