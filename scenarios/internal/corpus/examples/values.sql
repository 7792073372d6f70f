-- Values of each built-in type, for generated calls and tables. Casts in the other scripts add more.
SELECT ARRAY['t', 'f']::bool[]
SELECT ARRAY['0', '1', '-1', '7', '32767', '-32768']::int2[]
SELECT ARRAY['0', '1', '2', '3', '4', '-1', '-2', '7', '12', '-13', '31', '100', '2024', '2147483647', '-2147483648']::int4[]
SELECT ARRAY['0', '1', '2', '3', '-1', '7', '-13', '100', '9223372036854775807', '-9223372036854775808']::int8[]
SELECT ARRAY['0', '1', '-1.5', '2.25', '0.5']::float4[]
SELECT ARRAY['0', '1', '-1', '0.5', '-0.5', '2', '2.5', '3.75', '-100.25', '45', '-90', '1e10', '1e300', '1e-300', 'NaN', 'Infinity', '-Infinity']::float8[]
SELECT ARRAY['0', '1', '-1', '2', '7', '0.5', '-2.50', '3.14159', '99.995', '1000', '0.001', '1e-8', '12345678901234567890.5', 'NaN', 'Infinity', '-Infinity']::numeric[]
SELECT ARRAY['', 'a', 'b', 'o', 'x', 'Hello World', 'hello', 'xyxyx', 'é€😀', 'a_b%c', ' pad ', '1,2,3', '12', '%lo%', 'l+', '(l)(l)', '\', 'it''s']::text[]
SELECT ARRAY['a', 'abc', '']::varchar[], ARRAY['a', 'Hello', 'hello', 'L+', '%LO%', '']::citext[], ARRAY['a', 'pg']::name[], ARRAY['A', 'b']::"char"[]
SELECT ARRAY['\x', '\x00ff10', '\x616263', '\x000102030405060708090a0b0c0d0e0f']::bytea[]
SELECT ARRAY['2020-02-29', '1999-12-31', '2021-01-03', '1970-01-01', '0001-01-01 BC', 'infinity', '-infinity']::date[]
SELECT ARRAY['00:00:00', '13:14:15.5', '24:00:00', '23:59:59.999999']::time[], ARRAY['13:14:15+02', '00:30:00-08', '23:59:59.5+00']::timetz[]
SELECT ARRAY['2020-02-29 13:14:15.678', '1999-12-31 23:59:59', '2021-01-31 00:00:00', '0044-03-15 12:00:00 BC', '1969-07-20 20:17:40', 'infinity', '-infinity']::timestamp[]
SELECT ARRAY['2020-02-29 13:14:15.678+01', '1999-12-31 23:59:59Z', '2020-03-29 01:30:00Z', 'infinity']::timestamptz[]
SELECT ARRAY['1 day', '-1 day', '1 mon', '1 year 2 mons 3 days 04:05:06.789', '-1 mon -1 day', '36:00:00', '-00:00:01', '40 days', '00:00:00', '1 mon -1 day', 'P1Y2M3DT4H5M6.5S', '@ 2.5 weeks ago']::interval[]
SELECT ARRAY['a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{00000000000000000000000000000000}']::uuid[], ARRAY['0', '16']::oid[]
SELECT ARRAY['192.168.1.5/24', '10.0.0.1', '2001:db8::1/64', '192.168.1.0/26', '192.168.1.5', '::ffff:1.2.3.4']::inet[]
SELECT ARRAY['10', '192.168.1', '128.1', '128.1/16', '224', '10.1.2.3', '2001:db8::/32']::cidr[], ARRAY['08:00:2b:01:02:03', '08002B-010203', '0800.2b01.0203']::macaddr[]
SELECT ARRAY['', '0101', '1100', '1111000011', '0']::varbit[], ARRAY['0', '1']::bit[]
SELECT ARRAY['{"a": 1, "b": [1, 2, {"c": null}]}', '[1, "a", 2.50, null, true]', '"a"', '1.50', 'null', 'true', '{}', '[]', '{"a": {"b": "x"}}', '[[1, 2], 3]', '2']::jsonb[]
SELECT ARRAY['{"a":1, "b" : [1,2, {"c": null}]}', '[1, "a", 2.50, null, true]', '"a\n\u00e9"', '1.50', 'null', '{}', '[]', '{"a": {"b": "x"}, "a": 2}']::json[]
SELECT ARRAY['$', '$.a', 'strict $.b[*]', '$[last]', '$[0 to 1]', '$.*', '$.**', '$[*] ? (@ > 1)', '$.a == 1', '$.type()', '$.size()', '-$[0] + 2 * $[2]', '$.keyvalue().key', '$ ? (exists(@.a) && !(@.a starts with "x"))', '$[*] ? (@ like_regex "A" flag "i")', '$.a.double().floor()', '($ > 1) is unknown', '$x']::jsonpath[]
SELECT ARRAY['empty', '(,)', '[1,3]', '(3,7)', '["2",)', '(,2]']::int4range[], ARRAY['[1,1)', '[1,7)', '(-1,2]', '[7,100]']::int8range[]
SELECT ARRAY['empty', '[1.0,2)', '(2,7]', '[2,2]', '(,0.5)', '[0.5,)']::numrange[], ARRAY['[1999-12-31,2020-02-29]', '(2020-02-29,infinity]', '[2020-01-01,)']::daterange[]
SELECT ARRAY['[1999-12-31 23:59:59,2021-01-31)', '[2021-01-31,infinity)']::tsrange[], ARRAY['[1999-12-31 23:59:59Z,2021-01-31)', '(,2020-01-01 12:00+02]']::tstzrange[]
SELECT ARRAY['(0,0)', '1,2', ' ( 1.0000001 , 2 ) ', '(-3.5,1e3)']::point[], ARRAY['(0,0),(1,2)', '((1,2),(3,-4))', '-5,-5,5,5', '(7,7,8,9)']::box[]
SELECT ARRAY['', 'a:1 fat:2B cat:3,7A', 'a b', '''it''''s'':4C rat:5', 'cat:1 cats:2 fat:3D']::tsvector[]
SELECT ARRAY['cat', 'fat & cat', 'fat <-> cat', '!rat | a', 'cat:*A', 'a <2> (cat | rat)', '!fat <-> !cat']::tsquery[], ARRAY['english', 'simple']::regconfig[]
SELECT ARRAY['3:3:', '10:20:10,14,15']::pg_snapshot[], ARRAY['3:3:', '10:20:10,14,15']::txid_snapshot[], ARRAY['2', '14', '16', '21']::xid8[]
SELECT '{1,2,3}'::int4[], '{}'::int4[], '{1,NULL,2,1}'::int4[], '{{1,2},{3,4}}'::int4[], '[0:1]={1,2}'::int4[]
SELECT '{a,b,NULL}'::text[], '{}'::text[], '{"",a}'::text[], '{a}'::text[], '{b,1}'::text[], '{a,b}'::text[], '{b,-1,c}'::text[], '{0}'::text[], '{{a,1},{b,2}}'::text[]
SELECT '{0.1,0.2,0.4,1}'::float4[], '{0,0.5,1}'::float8[]
CREATE EXTENSION hstore
SELECT ARRAY['', 'a=>1', 'hello => NULL, a=>1, a=>2,', '"b"=>t, "x\"y"=>"NULL", o=>01, x=>1.5e3']::hstore[]
CREATE EXTENSION ltree
SELECT ARRAY['', 'a', 'a.b', 'a.b.c.a.b', 'Top.foo_bar', 'a.c', 'ab']::ltree[]
SELECT ARRAY['*', 'a.*', '*.b|c.*{,2}', '!a{1,}', 'top@.bar%.*{1}', 'a*.!c{,}.b{0,1}', '*{2,3}']::lquery[], ARRAY['a', 'a & !c', 'b | c | TOP@', '!(a | b) & ba%*', 'a & (b | c & !!x)']::ltxtquery[]

-- Texts that only some functions understand.
SELECT date_part('epoch', t), date_part('century', t), date_part('isodow', t), date_part('week', t), date_part('quarter', t), date_part('milliseconds', t), date_part('doy', t), date_part('hours', t), date_part('isoyear', t), date_part('decade', t), date_part('millennium', t), date_part('timezone_hour', t), date_part('julian', t) FROM (SELECT '2020-02-29 13:14:15Z'::timestamptz) v (t)
SELECT extract(epoch FROM t), extract(year FROM t), extract(month FROM t), extract(day FROM t), extract(dow FROM t), extract(minute FROM t), extract(second FROM t), extract(microseconds FROM t), extract(timezone FROM t), extract(century FROM t), extract(week FROM t), extract(julian FROM t) FROM (SELECT '2020-02-29 13:14:15Z'::timestamptz) v (t)
SELECT date_trunc('week', t), date_trunc('quarter', t), date_trunc('century', t), date_trunc('decade', t), date_trunc('hour', t), date_trunc('milliseconds', t), date_trunc('millennium', t), date_trunc('day', t, 'Asia/Tokyo'), timezone('MSK', t), timezone('UTC+3', t), timezone('Europe/Berlin', t) FROM (SELECT '2020-02-29 13:14:15Z'::timestamptz) v (t)
SELECT to_char(t, 'YYYY-MM-DD HH24:MI:SS.US'), to_char(t, 'FMDay, FMMonth DDth "of" Y,YYY BC'), to_char(t, 'IYYY-IW-ID J Q W WW DDD CC RM'), to_char(t, 'HH12 a.m. MS FF2 SSSS TZ OF TZH:TZM dy MON') FROM (SELECT '2020-02-29 13:14:15Z'::timestamptz) v (t)
SELECT to_char(n, '999D99'), to_char(n, 'FM9,999.90S'), to_char(n, '0999MI'), to_char(n, '999PR'), to_char(n, 'RN'), to_char(n, '9.99EEEE'), to_char(n, 'SG99V9'), to_char(n, '999th') FROM (SELECT 12.5) v (n)
SELECT to_date('2020-02-29', 'YYYY-MM-DD'), to_date('29 Feb 20', 'DD Mon YY'), to_date('2020 060', 'YYYY DDD'), to_date('2020-09-6', 'IYYY-IW-ID'), to_date('2458909', 'J'), to_date('44 BC III', 'YYYY BC RM')
SELECT to_timestamp('2020-02-29 01:14:15.5 pm', 'YYYY-MM-DD HH12:MI:SS.MS am'), to_timestamp('20200229 13 +02:30', 'YYYYMMDD HH24 TZH:TZM'), to_number('-12,345.6', 'S99G999D9'), to_number('<12>', '99PR')
SELECT encode('a', 'hex'), encode('a', 'base64'), encode('a', 'escape'), decode('aGk=', 'base64'), decode('00ff', 'hex'), decode('a\000', 'escape'), convert_from('a', 'UTF8'), convert_to('a', 'UTF8')
SELECT format('%s and %L', 'a', 'b'), format('%2$I %1$-5s|%%', 'a', 'b c'), format('%*s', 4, 'a'), normalize('é', NFD), unistr('\0061\+01F600')
SELECT regexp_replace('hello', '(l)(l)', '<\2\&>', 'g'), regexp_match('hello', '(h)(x)?', 'i'), regexp_matches('hello', '[lo]', 'g'), regexp_like('a', '^\w*$', 'n'), regexp_split_to_array('a b', '\s*', 'i'), regexp_count('hello', 'l', 1, 'i')
SELECT to_tsvector('english', 'The fat cats ate 2 rats, at a@example.com'), to_tsquery('english', 'fat:* & !(cats <2> rats)'), to_tsquery('the <-> cats'), websearch_to_tsquery('"fat cats" or -rats'), phraseto_tsquery('the fat of the cats'), to_tsvector('generously nationalized dying agreements')
SELECT jsonb_set_lax('{}', '{a}', NULL, true, 'delete_key'), jsonb_set_lax('{}', '{a}', NULL, true, 'return_target'), jsonb_set_lax('{}', '{a}', NULL, true, 'use_json_null'), json_extract_path('{}', 'b', '2')
CREATE EXTENSION pgcrypto
SELECT digest('a', 'sha256'), digest('a', 'md5'), hmac('a', 'b', 'sha1'), encrypt('a', 'b', 'aes'), encrypt('a', 'b', 'aes-ecb/pad:pkcs'), encrypt_iv('a', 'b', 'c', 'aes-cbc'), crypt('a', '$1$abcdefgh'), crypt('a', '$2a$04$abcdefghijklmnopqrstuu')
