-- A row of an IN list that is not constant is outside the spans of the constant rows.
CREATE TABLE t (k int4 PRIMARY KEY, b bool, c int4)
CREATE INDEX ON t (b, k)
INSERT INTO t VALUES (3, false, 3), (4, false, 0), (5, true, 0)
SELECT k FROM t WHERE (b, k) IN ((true, 5), ('0'::interval IS NULL, 3)) ORDER BY k
  => k: 3; 5
SELECT k FROM t WHERE (b, k) IN ((true, 5), (false, c), (false, 4)) ORDER BY k
  => k: 3; 4; 5
-- The T of an ISO 8601 interval can be repeated.
SELECT 'PTT'::interval a, 'PT1HT1:2'::interval b
  => a|b: 00:00:00|02:02:00
SELECT 'PT1T'::interval
  => error 22007
-- Two fields for the day of the week.
SELECT to_date('2020 3 Tue', 'YYYY D Dy')
  => error 22007
SELECT to_date('2020 2 Tue', 'YYYY D Dy') a, to_date('2020 10 Tue 3', 'IYYY IW Dy ID') b
  => a|b: 2020-01-01|2020-03-04
