-- The text of paths.
SELECT p::jsonpath FROM unnest(ARRAY['lax $.a[*].b', 'strict $."a b"[1, 2 to last - 1].**{1 to last}.*', '1 + 2 * -$.a.size()', '(1 + 2) * -3e2', '$ ? (@.a <> 1 && !(@.b starts with "x") || exists(@.c) || (@ > $v) is unknown)', '$ ? (@ like_regex "\\d\u0041" flag "qi")', '(1).type()']) p
  => p: $."a"[*]."b"; strict $."a b"[1,2 to last - 1].**{1 to last}.*; (1 + 2 * -$."a".size()); ((1 + 2) * -300); $?((@."a" != 1 && !(@."b" starts with "x") || exists (@."c")) || (@ > $"v") is unknown); $?(@ like_regex "\\dA" flag "iq"); (1).type()
SELECT ''::jsonpath
  => error 22P02
SELECT '$.'::jsonpath
  => error 42601
SELECT '@.a'::jsonpath
  => error 42601
SELECT '$ ? (1)'::jsonpath
  => error 42601
SELECT '$.a.datetime()'::jsonpath
  != error 0A000
-- Evaluation.
CREATE TABLE d (j jsonb)
INSERT INTO d VALUES ('{"a": [1, 2.5, {"b": "xy"}, [7]], "c": null, "n": -2.5, "s": "1e2"}')
SELECT p, jsonb_path_query_array(j, p::jsonpath, '{"v": 2}') r FROM d, unnest(ARRAY['$.a.b', '$.x', '$.a[last, 0 to 1, 9]', '$.n[0]', '$.a ? (@ > $v)', 'strict $.a[*] ? (@ > 2)', '$.**{2}', 'strict $.**.b', '$.*.type()', '$.*.size()', '$.n.abs() + $.n.floor() * $.n.ceiling()', '-$.a[0 to 1]', '1 / 3', '$.s.double() % 7', '$.keyvalue().key']) p
  => p|r: $.a.b|["xy"]; $.x|[]; $.a[last, 0 to 1, 9]|[[7], 1, 2.5]; $.n[0]|[-2.5]; $.a ? (@ > $v)|[2.5, [7]]; strict $.a[*] ? (@ > 2)|[2.5]; $.**{2}|[1, 2.5, {"b": "xy"}, [7]]; strict $.**.b|["xy"]; $.*.type()|["array", "null", "number", "string"]; $.*.size()|[4, 1, 1, 1]; $.n.abs() + $.n.floor() * $.n.ceiling()|[8.5]; -$.a[0 to 1]|[-1, -2.5]; 1 / 3|[0.33333333333333333333]; $.s.double() % 7|[2]; $.keyvalue().key|["a", "c", "n", "s"]
SELECT p, jsonb_path_query_first(j, p::jsonpath) r FROM d, unnest(ARRAY['$.a[*] > 2', 'strict $.a[*] > 2', '$.c == null', '$.c != 1', '$.s > 1', '($.s > 1) is unknown', '$.s > 1 || $.n < 0', '$.s > 1 && $.n < 0', '!($.s > 1)', 'exists($.x)', 'strict exists($.x)', '$.a.b starts with "x"', '$.a.b like_regex "^X" flag "i"', '1 / 0 > 1']) p
  => p|r: $.a[*] > 2|true; strict $.a[*] > 2|null; $.c == null|true; $.c != 1|true; $.s > 1|null; ($.s > 1) is unknown|true; $.s > 1 || $.n < 0|true; $.s > 1 && $.n < 0|null; !($.s > 1)|null; exists($.x)|false; strict exists($.x)|null; $.a.b starts with "x"|true; $.a.b like_regex "^X" flag "i"|true; 1 / 0 > 1|null
SELECT jsonb_path_query(j, '$.a[0 to 1]') FROM d
  => jsonb_path_query: 1; 2.5
SELECT j @? '$.a ? (@ == 1)' a, j @? 'strict $.x' b, j @@ '$.n < 0' c, j @@ '$.n' d, jsonb_path_exists(j, '$.x') e, jsonb_path_query_array(j, 'strict $.a[*].abs()', '{}', true) f FROM d
  => a|b|c|d|e|f: t|NULL|t|NULL|f|[1, 2.5]
SELECT jsonb_path_query(j, 'strict $.x') FROM d
  => error 2203A
SELECT jsonb_path_query(j, 'strict $.a[9]') FROM d
  => error 22033
SELECT jsonb_path_query(j, 'strict $.n[*]') FROM d
  => error 22039
SELECT jsonb_path_query(j, '$.a + 1') FROM d
  => error 22038
SELECT jsonb_path_query(j, '$.s.abs()') FROM d
  => error 22036
SELECT jsonb_path_query(j, '$v') FROM d
  => error 42704
SELECT jsonb_path_match(j, '$.n') FROM d
  => error 22038
-- A test for existence skips what a sign does not apply to. Both operands are evaluated before either is checked.
SELECT '["a", 1]'::jsonb @? '-$[*]' a, '["a"]'::jsonb @? '-$[*]' b, '["a", 1]'::jsonb @? 'strict -$[*]' IS NULL c
  => a|b|c: t|f|t
SELECT jsonb_path_query('{}', 'strict $ + $.size()')
  => error 22039
-- A suppressed error on the first level does not end a descent.
SELECT jsonb_path_query_array('{"a": -1}', '$.**.abs()', '{}', true) a, '{"a": -1}'::jsonb @@ '$.**.abs() == 1' b
  => a|b: [1]|t
SELECT jsonb_path_query_array('{"a": -1}', '$.**.abs()')
  => error 22036
