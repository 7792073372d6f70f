-- The type json keeps its text.
CREATE TABLE t (k int PRIMARY KEY, j json, a json[])
INSERT INTO t VALUES (1, ' {"b" :1.0e2, "a": [1,  {"x": null}, "q\"],"], "b": "\u00e9\n"} ', ARRAY['{"z":1,"y":2}'::json, NULL]), (2, 'null', '{}'), (3, NULL, NULL)
COPY t (k, j) FROM STDIN /* 4 {"z":1,"a":2} */
SELECT *, pg_typeof(j), pg_typeof(a)::oid FROM t ORDER BY k
  => k|j|a|pg_typeof|pg_typeof: 1| {"b" :1.0e2, "a": [1,  {"x": null}, "q\"],"], "b": "\u00e9\n"} |{"{\"z\":1,\"y\":2}",NULL}|json|199; 2|null|{}|json|199; 3|NULL|NULL|json|199; 4|{"z":1,"a":2}|NULL|json|199
SELECT format_type(atttypid, atttypmod), atttypid, 'json'::regtype::oid FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 1 ORDER BY attnum
  => format_type|atttypid|oid: json|114|114; json[]|199|114
SELECT data_type, udt_name FROM information_schema.columns WHERE table_name = 't' ORDER BY ordinal_position
  => data_type|udt_name: integer|int4; json|json; ARRAY|_json
SELECT typname, typarray, typelem, typcategory, typlen FROM pg_type WHERE oid IN (114, 199) ORDER BY oid
  => typname|typarray|typelem|typcategory|typlen: json|199|0|U|-1; _json|0|114|A|-1
SELECT '"\u0000"'::json AS nul, '1e1000000'::json AS big, '"\ud800"'::json AS lone
  => nul|big|lone: "\u0000"|1e1000000|"\ud800"
SELECT '{"a":}'::json
  => error 22P02
SELECT '[1] 2'::json
  => error 22P02
SELECT ''::json
  => error 22P02
SELECT '"\u12"'::json
  => error 22P02

-- Casts.
SELECT j::text AS t, j::jsonb AS b, j::jsonb::json AS back, j::varchar(3) AS cut FROM t WHERE k = 4
  => t|b|back|cut: {"z":1,"a":2}|{"a": 2, "z": 1}|{"a": 2, "z": 1}|{"z
SELECT '"\u0000"'::json::jsonb
  => error 22P05
SELECT '1'::json::int
  => error 42846
SELECT 1::json
  => error 42846
UPDATE t SET j = '{"b":1,"a":2}'::jsonb WHERE k = 3 RETURNING j
  => j: {"a": 2, "b": 1}
UPDATE t SET j = 'null'::text
  => error 42804
SELECT coalesce(j, '{}'::jsonb) FROM t
  => error 42846
SELECT coalesce(NULL, j, '{}') FROM t WHERE k = 4
  => coalesce: {"z":1,"a":2}
SELECT a::jsonb[], a::text[] FROM t WHERE k = 1
  => a|a: {"{\"y\": 2, \"z\": 1}",NULL}|{"{\"z\":1,\"y\":2}",NULL}
PREPARE p (json) AS SELECT $1 AS j
EXECUTE p('{"b":1,  "a":2}')
  => j: {"b":1,  "a":2}

-- Operators and functions that read a value. Of duplicate keys, the last one counts.
SELECT j->'b' AS b, j->>'b' AS t, j->'a' AS a, j->'a'->1 AS o, j->'a'->>-1 AS l, j->'a'->3 AS missing, j->0 AS n, j->'a'->'x' AS x FROM t WHERE k = 1
  => b|t|a|o|l|missing|n|x: "\u00e9\n"|é\n|[1,  {"x": null}, "q\"],"]|{"x": null}|q"],|NULL|NULL|NULL
SELECT j#>'{a,1}' AS a, j#>>'{a,1,x}' AS b, j#>'{a,1,x}' AS c, j#>'{}' AS d, j#>'{a,z}' AS e, j#>'{a,NULL}' AS f FROM t WHERE k = 1
  => a|b|c|d|e|f: {"x": null}|NULL|null|{"b" :1.0e2, "a": [1,  {"x": null}, "q\"],"], "b": "\u00e9\n"}|NULL|NULL
SELECT json_extract_path(j, 'a', '0'), json_extract_path_text(j, 'a', '2'), json_object_field(j, 'b'), json_array_element_text(j->'a', 0) FROM t WHERE k = 1
  => json_extract_path|json_extract_path_text|json_object_field|json_array_element_text: 1|q"],|"\u00e9\n"|1
SELECT json_typeof(v) FROM json_array_elements('[{}, [ ], "", -1, true, false, null]') v
  => json_typeof: object; array; string; number; boolean; boolean; null
SELECT json_array_length('[]') AS none, json_array_length('[1,[2,3]]') AS two, pg_typeof(json_array_length('[]'))
  => none|two|pg_typeof: 0|2|integer
SELECT json_array_length('{}')
  => error 22023
SELECT json_strip_nulls(j) FROM t WHERE k = 1
  => json_strip_nulls: {"b":1.0e2,"a":[1,{},"q\"],"],"b":"é\n"}
SELECT e.* FROM t, json_each(j) e WHERE k = 1
  => key|value: b|1.0e2; a|[1,  {"x": null}, "q\"],"]; b|"\u00e9\n"
SELECT e.* FROM t, json_each_text(j) e WHERE k = 1
  => key|value: b|1.0e2; a|[1,  {"x": null}, "q\"],"]; b|é\n
SELECT json_object_keys(j) FROM t WHERE k = 1
  => json_object_keys: b; a; b
SELECT json_array_elements_text(j->'a') FROM t WHERE k = 1
  => json_array_elements_text: 1; {"x": null}; q"],
SELECT json_each('[]')
  => error 22023
SELECT json_object_keys('1')
  => error 22023
SELECT '"\u0000"'::json #>> '{}'
  => error 22P05
SELECT * FROM json_to_record('{"j": {"b":1,  "a":2}, "t": [1,  2], "n": 1, "n": "2", "a": [1,2], "s": "x"}') AS r (j json, t text, n int, a int[], s json, missing int)
  => j|t|n|a|s|missing: {"b":1,  "a":2}|[1,  2]|2|{1,2}|"x"|NULL
SELECT * FROM json_to_recordset('[{"n": 1}, {"b": {"b":1,"a":2}}]') AS r (n int, b jsonb)
  => n|b: 1|NULL; NULL|{"a": 2, "b": 1}
SELECT * FROM json_to_recordset('[1]') AS r (n int)
  => error 22023
SELECT * FROM json_populate_record(NULL::t, '{"k": 1, "j": {"b":1,"a":2}}')
  => k|j|a: 1|{"b":1,"a":2}|NULL
SELECT * FROM jsonb_to_record('{"j": {"b":1}}') AS r (j json)
  => j: {"b": 1}
SELECT j @> '{}' FROM t
  => error 42883
SELECT j['a'] FROM t
  => error 42804
SELECT jsonb_typeof(j) FROM t
  => error 42883
SELECT j || 'x' AS text FROM t WHERE k = 4
  => text: {"z":1,"a":2}x

-- Functions that build a value.
SELECT row_to_json(t) FROM t ORDER BY k
  => row_to_json: {"k":1,"j": {"b" :1.0e2, "a": [1,  {"x": null}, "q\"],"], "b": "\u00e9\n"} ,"a":[{"z":1,"y":2},null]}; {"k":2,"j":null,"a":[]}; {"k":3,"j":{"a": 2, "b": 1},"a":null}; {"k":4,"j":{"z":1,"a":2},"a":null}
SELECT row_to_json(ROW(1, 'a', ARRAY[1, 2]), true), array_to_json(ARRAY[[1, 2], [3, 4]], true), array_to_json('{}'::int[])
  => row_to_json|array_to_json|array_to_json: {"f1":1,\n "f2":"a",\n "f3":[1,2]}|[[1,2],\n [3,4]]|[]
SELECT to_json(1.50) AS n, to_json(1e30::float8) AS f, to_json(0.1::float4) AS r, to_json('NaN'::float8) AS nan, to_json('a"'::text) AS s, to_json(timestamp '2020-01-02 03:04') AS ts, to_json('{"a":1}'::jsonb) AS b, to_json(NULL::int) AS none
  => n|f|r|nan|s|ts|b|none: 1.50|1e+30|0.1|"NaN"|"a\""|"2020-01-02T03:04:00"|{"a": 1}|NULL
SELECT json_build_object('z', 1, 'a', NULL, 'z', ARRAY[true], 4, json_build_array(1, 'x', NULL, j)), json_build_object() AS o, json_build_array() AS a FROM t WHERE k = 4
  => json_build_object|o|a: {"z" : 1, "a" : null, "z" : [true], "4" : [1, "x", null, {"z":1,"a":2}]}|{}|[]
SELECT json_build_object('a')
  => error 22023
SELECT json_build_object(NULL, 1)
  => error 22023
SELECT json_build_object('{}'::json, 1)
  => error 22023
SELECT json_object('{b,1,a,NULL}') AS one, json_object('{b,a}', '{1,2}') AS two, json_object('{}') AS none
  => one|two|none: {"b" : "1", "a" : null}|{"b" : "1", "a" : "2"}|{}
SELECT json_agg(k ORDER BY k) AS ks, json_agg(j ORDER BY k) FILTER (WHERE k > 1) AS js, json_object_agg(-k, k ORDER BY k) AS o FROM t
  => ks|js|o: [1, 2, 3, 4]|[null, {"a": 2, "b": 1}, {"z":1,"a":2}]|{ "-1" : 1, "-2" : 2, "-3" : 3, "-4" : 4 }
SELECT json_agg(s) FROM (SELECT k, k > 1 AS big FROM t ORDER BY k LIMIT 2) s
  => json_agg: [{"k":1,"big":false}, \n {"k":2,"big":true}]
SELECT json_agg(k), json_object_agg(k, k), coalesce(json_agg(k), '[]') AS c FROM t WHERE false
  => json_agg|json_object_agg|c: NULL|NULL|[]
SELECT json_agg(k) OVER (ORDER BY k) FROM t WHERE k < 3
  => json_agg: [1]; [1, 2]
SELECT json_object_agg(NULL::text, 1)
  => error 22023
SELECT to_jsonb(j), jsonb_build_array(j), (SELECT jsonb_agg(j)) IS NULL AS n FROM t WHERE k = 4 GROUP BY k
  => to_jsonb|jsonb_build_array|n: {"a": 2, "z": 1}|[{"a": 2, "z": 1}]|f
SELECT to_jsonb(ARRAY['"\u0000"'::json])
  => error 22P05

-- The type has no equality.
SELECT j = j FROM t
  => error 42883
SELECT j IS DISTINCT FROM '1' FROM t
  => error 42883
SELECT j IN ('1', '2') FROM t
  => error 42883
SELECT a = a FROM t
  => error 42883
SELECT a @> a FROM t
  => error 42883
SELECT DISTINCT j FROM t
  => error 42883
SELECT DISTINCT ON (j) k FROM t
  => error 42883
SELECT DISTINCT ON (k) j FROM t WHERE k = 4
  => j: {"z":1,"a":2}
SELECT j FROM t GROUP BY j
  => error 42883
SELECT j FROM t ORDER BY j
  => error 42883
SELECT j FROM t UNION SELECT j FROM t
  => error 42883
SELECT j FROM t EXCEPT ALL SELECT j FROM t
  => error 42883
SELECT j FROM t WHERE k = 4 UNION ALL SELECT '[ ]'
  => j: {"z":1,"a":2}; [ ]
SELECT count(DISTINCT j) FROM t
  => error 42883
SELECT array_agg(k ORDER BY j) FROM t
  => error 42883
SELECT rank() OVER (PARTITION BY j) FROM t
  => error 42883
SELECT rank() OVER (ORDER BY j) FROM t
  => error 42883
SELECT max(j) FROM t
  => error 42883
SELECT greatest(j, j) FROM t
  => error 42883
SELECT count(j), count(*) FILTER (WHERE j IS NULL) AS nulls, count(*) FILTER (WHERE j IS NOT DISTINCT FROM NULL) AS same FROM t
  => count|nulls|same: 4|0|0
SELECT k, (SELECT count(*) FROM json_object_keys(j)) FROM t WHERE k IN (1, 4) ORDER BY k
  => k|count: 1|3; 4|2
CREATE INDEX ON t (j)
  => error 42704
CREATE TABLE keyed (j json PRIMARY KEY)
  => error 42704

-- Schema changes and routines.
CREATE INDEX ON t ((j->>'a'))
SELECT k FROM t WHERE j->>'a' = '2' ORDER BY k
  => k: 3; 4
ALTER TABLE t ADD d json NOT NULL DEFAULT '{"b":1,  "a":2}'::json
ALTER TABLE t ADD e json DEFAULT json_build_object('b', 1, 'a', 2)
ALTER TABLE t ADD s text DEFAULT '{"b":1,  "a":2}'
ALTER TABLE t ALTER s DROP DEFAULT
ALTER TABLE t ALTER s TYPE json USING s::json
ALTER TABLE t ADD CHECK (json_typeof(d) = 'object')
SELECT d, e, s FROM t WHERE k = 1
  => d|e|s: {"b":1,  "a":2}|{"b" : 1, "a" : 2}|{"b":1,  "a":2}
ALTER TABLE t ALTER s TYPE jsonb
ALTER TABLE t DROP d
CREATE MATERIALIZED VIEW v AS SELECT json_build_object('k', k, 'a', 1) AS o FROM t WHERE k = 1
REFRESH MATERIALIZED VIEW v
SELECT * FROM v
  => o: {"k" : 1, "a" : 1}
ANALYZE t
CREATE FUNCTION wrap(j json) RETURNS json LANGUAGE plpgsql AS $$ DECLARE o json := json_build_object('z', j, 'a', j->'a'); BEGIN RETURN o; END $$
SELECT wrap(j) FROM t WHERE k = 4
  => wrap: {"z" : {"z":1,"a":2}, "a" : 2}

-- Without the dialect, JSON is JSONB, and existing json columns keep their type.
SELECT set_config('dialect', 'cockroachdb', false) AS dialect
  != dialect: cockroachdb
SELECT '{"b":1,"a":2}'::json = '{"a":2,"b":1}' AS same, json_build_object('b', 1, 'a', 2) AS o, j, j->'z' AS z, json_typeof(j) FROM t WHERE k = 4
  != same|o|j|z|json_typeof: t|{"a": 2, "b": 1}|{"z":1,"a":2}|1|object
