-- Arguments of functions and forms of values that random calls seldom draw.
SELECT array_lower('[2:3]={1,2}'::int[], 1), array_replace('[2:3]={1,2}'::int[], 1, 5), array_remove('[2:3]={1,2}'::int[], 1)
SELECT array_append('{{1}}'::int[], 2)
SELECT '{{1,2}}'::int[] || '{3,4}'::int[], '{3,4}'::int[] || '{{1,2}}'::int[], trim_array('{{1,2},{3,4}}'::int[], 1)
SELECT '{{1,2}}'::int[] || '{3}'::int[]
SELECT array_agg(a) FROM (VALUES ('{1}'::int[]), (NULL)) v (a)
SELECT ARRAY[ARRAY[1], NULL::int[]]
SELECT '[1:2]={{1},{2}}'::int[]
SELECT '{{{{{{{1}}}}}}}'::int[]
SELECT '{"a"b}'::text[]
SELECT '{1,{2}}'::int[]
SELECT '{a{}'::text[]
SELECT json_object_agg(k, 1) FROM (VALUES (NULL::text)) v (k)
SELECT json_build_object(NULL, 1)
SELECT json_object('{{a,b,c}}')
SELECT to_json('{{1,2},{3,4}}'::int[]), to_jsonb('0044-03-15 BC'::date), to_json('0044-03-15 BC'::timestamp), jsonb_strip_nulls('{"a": null, "b": {"c": null}}')
SELECT to_jsonb(E'\r\t\b\f\x01'::text), '"\r\t\b\f"'::jsonb
SELECT E'"\x01"'::jsonb
SELECT jsonb_set_lax('{}', '{a}', NULL, true, 'raise_exception')
SELECT jsonb_set('[1]', '{-5}', '2'), jsonb_set('[1]', '{5}', '2'), jsonb_insert('[1]', '{-5}', '2'), jsonb_insert('[1]', '{-1}', '2', true)
SELECT 'true'::jsonb::bool, '1.5'::jsonb::int, '1.5'::jsonb::float8, '1.5'::jsonb::numeric
SELECT jsonb_path_query('{"a": 1.5}', '$.a.double()'), jsonb_path_query('1', 'true'), '$."a\u0001" /* note */ ? (@ starts with "\ud83d\ude00")'::jsonpath
SELECT '"a\nB"'::jsonb @? '$ ? (@ like_regex "a.b" flag "is")', '"a\nb"'::jsonb @? '$ ? (@ like_regex "^b" flag "m")', '"a\nb"'::jsonb @? '$ ? (@ like_regex "a.^b" flag "sm")', '"a."'::jsonb @? '$ ? (@ like_regex "a." flag "q")'
SELECT '$ ? (@ like_regex "a" flag "z")'::jsonpath
SELECT '1a'::jsonpath
SELECT '$."a'::jsonpath
SELECT 'last'::jsonpath
SELECT '! 1'::jsonpath
SELECT '$ ? (@ starts with 1)'::jsonpath
SELECT convert_from('\xe9', 'LATIN1'), unistr('a\\b'), encode('a\\b'::bytea, 'escape')
SELECT convert_to('€', 'LATIN1')
SELECT unistr('\0000')
SELECT format('%*s|%L', -4, 'a', NULL)
SELECT format('%*s')
SELECT format('%I', NULL)
SELECT split_part('abc', '', 1), split_part('abc', '', 2), left('abc', -5), 'a\b' LIKE 'a\b' ESCAPE '#'
SELECT rpad('é', 40, 'é')::name, ''::"char", 0::"char"
SELECT 'infinity'::numeric * 0, 'infinity'::numeric / 'infinity', 'infinity'::numeric % 2, 1 - 'NaN'::numeric, sqrt('infinity'::numeric), exp('-infinity'::numeric), log('infinity'::numeric, 'infinity')
SELECT power(1::numeric, 'NaN'), power('NaN'::numeric, 0), power(-2::numeric, 3), 1e30 / 3.0000000000000000000000000000000000000001
SELECT power(-2::numeric, 0.5)
SELECT power(0::float8, -1)
SELECT div(1, 0)
SELECT 'infinity'::numeric::int
SELECT 'NaN'::numeric::int
SELECT 1e400::float8
SELECT 1e100::float8::float4
SELECT '1e200000'::numeric
SELECT acos(-1), asinh(0.0001), acosh('infinity'), atanh(1), cosh('NaN'), sinh(0), atan(1e300)
SELECT width_bucket(1, '{{1}}'::int[])
SELECT * FROM generate_series(1, 2, 0)
SELECT * FROM generate_series(1.0, 2, 0)
SELECT * FROM generate_series(1.0, 'NaN')
SELECT * FROM generate_series(date_trunc('day', 'epoch'::timestamp), 'epoch', '0')
SELECT to_timestamp('-infinity'::float8), justify_hours('1 day -1 hour'), date_bin('1 day', 'infinity'::timestamp, '2000-01-01'), '1 month'::interval * 0.999999999
SELECT date_bin('0', '2000-01-01'::timestamp, '2000-01-01')
SELECT make_date(9999999, 1, 1)
SELECT '294276-12-31'::timestamptz + '48 hours'::interval
SELECT extract(timezone_minute FROM '10:00+05:30'::timetz), extract(day FROM '3 days'::interval), extract(quarter FROM '7 months'::interval), date_trunc('day', '1 day 2 hours'::interval)
SELECT date_trunc('s', '1.5 seconds'::interval), date_trunc('ms', '1.0005 seconds'::interval), date_trunc('us', '1 second'::interval)
SELECT 'allballs'::time, '99-01-02 10:00'::timestamp
SELECT '01/02/99'::date, 'y2001m02d04'::date, 'J2451187'::date, '10:00+05:30'::timetz::time
SELECT to_date('21', 'CC'), to_date('21 00', 'CC YY'), to_date('-6 00', 'CC YY'), to_date('-6 12', 'CC YY'), to_date('2020 10', 'YYYY WW'), to_date('-44', 'YYYY')
SELECT to_date('100', 'DDD')
SELECT to_date('2021 366', 'YYYY DDD')
SELECT to_timestamp('2020 16', 'YYYY TZH')
SELECT to_char('0044-03-15 BC'::date, 'CC YYYY'), to_char('-14 months'::interval, 'RM MM HH24'), to_char('-1 hour'::interval, 'RM HH24')
SELECT to_char(1, '9EEEE9')
SELECT to_char(1, 'PR9')
SELECT to_char(1, 'S9S')
SELECT to_char(1, 'S9PR')
SELECT to_number('12th', '99TH'), to_number('12-', '99MI'), to_number('1.234', '9.9'), to_number('12-', '99S'), to_number('+12', 'PL99')
SELECT to_number('1', '9EEEE')
SELECT '2147483648 days'::interval
SELECT '-1-2'::interval, 'P1e1D'::interval
SET intervalstyle = iso_8601
SELECT '1 year -2 days 3.5 seconds'::interval, '0'::interval, '1 month 2 hours 3 minutes'::interval
SET intervalstyle = sql_standard
SELECT '0'::interval, '1 year -2 days'::interval, '-1 year -2 months'::interval, '-2 days -1 hour'::interval, '-1 2:03:04'::interval
SET intervalstyle = postgres_verbose
SELECT '0'::interval, '-1.5 seconds'::interval, '1 day 2 seconds'::interval
RESET intervalstyle
SET bytea_output = escape
SELECT 'a\\b\001'::bytea
SET TIME ZONE 'America/St_Johns'
SELECT to_char('2020-01-01'::timestamptz, 'OF TZH:TZM')
SET TIME ZONE '-03:30'
SELECT '2020-01-01 00:00Z'::timestamptz, '2020-01-01 00:00+053000'::timestamptz
RESET ALL
SELECT set_masklen('10.1.0.0/16'::cidr, -1), set_masklen('10.1.1.1/16'::inet, -1), abbrev('2001:db8::/32'::cidr), '::5'::inet - '::1'::inet
SELECT 'ff::'::inet - '::1'::inet
SELECT '10.1.1.1/8'::cidr
SELECT '(0,0),(1,1)'::box # '(2,2),(3,3)'::box
SELECT int8range(1, 9223372036854775807, '[]')
SELECT '["a""b",)'::int4range
SELECT regexp_replace('ab', '(a)', '\\\x\1'), regexp_substr('ab', '(a)(x)?', 1, 1, '', 2), 'a.' SIMILAR TO 'a#.' ESCAPE '#'
SELECT substring('abc' SIMILAR '#"a#"b#"c' ESCAPE '#')
SELECT 'ab' ~ '(?e)a\b', 'ab' ~ '***:a(?#note)b', 'ab' ~ E'(?x)a # note\nb', 'aa' ~ '(?b)a\{2\}', 'A' ~ '\0101', 'a' ~ '[\D]', 'a' ~ '[\d[.a.]]', 'A' ~* '[[:lower:]]', E'\n' ~ '(?n)[^a]'
SELECT 'a' ~ '(?z)a'
SELECT 'a' ~ 'a{256}'
SELECT 'a' ~ '*a'
SELECT 'a' ~ '[a'
SELECT 'a' ~ '[[.ab'
SELECT 'a' ~ '(?=a)'
SELECT 'a cat' @@ 'cat'::tsquery, 'a cat'::text @@ 'cat'::text
SELECT ts_rank('{0.1,0.2,0.4,2}', 'a'::tsvector, 'a')
SELECT ts_rank('{0.1,0.2,0.4,NULL}', 'a'::tsvector, 'a')
SELECT pg_size_pretty(123456789::int8), pg_size_pretty(12::int8), pg_client_encoding(), format_type(2283, NULL), format_type(1186, 458751), acldefault('f', 0) IS NULL
SELECT 'abs(int4)'::regprocedure::text, 'now'::regproc::text, 'array_in'::regproc::text, '-'::regclass::text
SELECT 'absent'::regproc
SELECT 'absent'::regrole
SELECT pg_get_indexdef(0), pg_table_is_visible(0), has_table_privilege('pg_class', 'SELECT'), has_schema_privilege('pg_catalog', 'USAGE'), has_tablespace_privilege('pg_default', 'CREATE'), has_database_privilege(current_database(), 'CREATE')
SELECT pg_has_role(current_user, 'ROAM')
CREATE EXTENSION IF NOT EXISTS pgcrypto
CREATE EXTENSION IF NOT EXISTS ltree
CREATE EXTENSION IF NOT EXISTS hstore
CREATE EXTENSION IF NOT EXISTS pg_trgm
CREATE EXTENSION IF NOT EXISTS fuzzystrmatch
SELECT pgp_sym_decrypt(pgp_sym_encrypt(rpad('a', 300, 'bc'), 'k', 's2k-mode=1, s2k-digest-algo=md5, cipher-algo=aes256'), 'k')
SELECT length(pgp_sym_encrypt('a', 'k', 'cipher-algo=absent'))
SELECT decrypt('', 'k', 'aes')
SELECT subpath('a.b.c', 0, -1), show_trgm('é')
SELECT 'a'::ltree @> '{{a}}'::ltree[]
SELECT '*{3,1}'::lquery
SELECT 'a b'::ltxtquery
SELECT hstore('{a}'::text[])
SELECT levenshtein(rpad('a', 300), 'b')
CREATE TYPE coordinates AS (x int, y numeric)
CREATE TABLE copied (n numeric, i inet, h hstore, c coordinates, r regconfig)
INSERT INTO copied VALUES ('infinity', '::1', 'a=>1, b=>NULL', (1, 0.00001), 'simple'), ('-infinity', NULL, '', NULL, 'english'), ('NaN', NULL, NULL, NULL, NULL), (0, NULL, NULL, NULL, NULL), (1e5, NULL, NULL, NULL, NULL)
COPY (SELECT n, i, h FROM copied ORDER BY n::text) TO STDOUT (FORMAT binary)
SELECT '(1,2'::coordinates
SELECT '(1)'::record
CREATE TYPE nothing AS ENUM ()
SELECT enum_first(NULL::nothing)
