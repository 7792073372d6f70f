-- Routines and types in the catalogs, as pg_dump and psql query them.
CREATE SCHEMA s
CREATE TABLE t (id int PRIMARY KEY, name text)
CREATE TYPE s.pair AS (n int, s varchar(3))
CREATE DOMAIN code AS varchar(5) NOT NULL DEFAULT 'a' CHECK (VALUE <> '')
CREATE TABLE u (c code, cs code[], p s.pair)
CREATE FUNCTION f(a int, INOUT b text DEFAULT 'x', OUT c int, VARIADIC d int[] DEFAULT '{}') LANGUAGE sql STABLE STRICT SECURITY DEFINER COST 5 SET search_path = s, "A b" AS $$SELECT b, a$$
CREATE FUNCTION g(t, code, s.pair[]) RETURNS TABLE (x int, y anyelement) LANGUAGE sql AS 'SELECT 1, 1'
  => error 42P13
CREATE FUNCTION g(t, code, s.pair[]) RETURNS TABLE (x int, y text) LANGUAGE plpgsql ROWS 7 PARALLEL SAFE AS 'BEGIN END'
CREATE FUNCTION g(anyarray) RETURNS SETOF anyelement LANGUAGE sql AS 'SELECT unnest($1) -- $function$'
CREATE PROCEDURE s.p(a int, OUT b int) LANGUAGE plpgsql AS 'BEGIN b := a; END'
CREATE FUNCTION one() RETURNS int IMMUTABLE RETURN 1
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'
CREATE VIEW mine AS SELECT * FROM pg_proc WHERE proname IN ('f', 'g', 'p', 'one', 'stamp')
SELECT proname, prokind, provolatile, proparallel, proisstrict, prosecdef, proretset, procost, prorows, pronargs, pronargdefaults, provariadic, proargmodes, proargnames, proconfig FROM mine ORDER BY oid
  => proname|prokind|provolatile|proparallel|proisstrict|prosecdef|proretset|procost|prorows|pronargs|pronargdefaults|provariadic|proargmodes|proargnames|proconfig: f|f|s|u|t|t|f|5|0|3|2|23|{i,b,o,v}|{a,b,c,d}|{"search_path=s, \"A b\""}; g|f|v|s|f|f|t|100|7|3|0|0|{i,i,i,t,t}|{"","","",x,y}|NULL; g|f|v|u|f|f|t|100|1000|1|0|0|NULL|NULL|NULL; p|p|v|u|f|f|f|100|0|1|0|0|{i,o}|{a,b}|NULL; one|f|i|u|f|f|f|100|0|0|0|0|NULL|NULL|NULL; stamp|f|v|u|f|f|f|100|0|0|0|0|NULL|NULL|NULL
SELECT lanname, prosrc, prorettype::regtype, pg_function_is_visible(p.oid) FROM mine p JOIN pg_language l ON l.oid = prolang ORDER BY p.oid
  => lanname|prosrc|prorettype|pg_function_is_visible: sql|SELECT b, a|record|t; plpgsql|BEGIN END|record|t; sql|SELECT unnest($1) -- $function$|anyelement|t; plpgsql|BEGIN b := a; END|record|f; sql||integer|t; plpgsql|BEGIN RETURN NEW; END|trigger|t
SELECT pg_get_function_arguments(oid) a, pg_get_function_identity_arguments(oid) i, pg_get_function_result(oid) r FROM mine ORDER BY oid
  => a|i|r: a integer, INOUT b text DEFAULT 'x'::text, OUT c integer, VARIADIC d integer[] DEFAULT '{}'::integer[]|a integer, INOUT b text, OUT c integer, VARIADIC d integer[]|record; t, code, s.pair[]|t, code, s.pair[]|TABLE(x integer, y text); anyarray|anyarray|SETOF anyelement; IN a integer, OUT b integer|IN a integer, OUT b integer|NULL; ||integer; ||trigger
SELECT pg_get_functiondef(oid) FROM mine ORDER BY oid
  => pg_get_functiondef: CREATE OR REPLACE FUNCTION public.f(a integer, INOUT b text DEFAULT 'x'::text, OUT c integer, VARIADIC d integer[] DEFAULT '{}'::integer[])\n RETURNS record\n LANGUAGE sql\n STABLE STRICT SECURITY DEFINER COST 5\n SET search_path TO 's', 'A b'\nAS $function$SELECT b, a$function$\n; CREATE OR REPLACE FUNCTION public.g(t, code, s.pair[])\n RETURNS TABLE(x integer, y text)\n LANGUAGE plpgsql\n PARALLEL SAFE ROWS 7\nAS $function$BEGIN END$function$\n; CREATE OR REPLACE FUNCTION public.g(anyarray)\n RETURNS SETOF anyelement\n LANGUAGE sql\nAS $functionx$SELECT unnest($1) -- $function$$functionx$\n; CREATE OR REPLACE PROCEDURE s.p(IN a integer, OUT b integer)\n LANGUAGE plpgsql\nAS $procedure$BEGIN b := a; END$procedure$\n; CREATE OR REPLACE FUNCTION public.one()\n RETURNS integer\n LANGUAGE sql\n IMMUTABLE\nRETURN 1\n; CREATE OR REPLACE FUNCTION public.stamp()\n RETURNS trigger\n LANGUAGE plpgsql\nAS $function$BEGIN RETURN NEW; END$function$\n
SELECT oid::regproc a, oid::regprocedure b, pg_get_function_sqlbody(oid) FROM mine ORDER BY oid
  => a|b|pg_get_function_sqlbody: f|f(integer,text,integer[])|NULL; public.g|g(t,code,s.pair[])|NULL; public.g|g(anyarray)|NULL; s.p|s.p(integer)|NULL; one|one()|RETURN 1; stamp|stamp()|NULL
SELECT 'one'::regproc, 's.p(int)'::regprocedure, 'lower(text)'::regprocedure, to_regprocedure('one(int)'), to_regproc('g')
  => regproc|regprocedure|regprocedure|to_regprocedure|to_regproc: one|s.p(integer)|lower(text)|NULL|NULL
SELECT 'g'::regproc
  => error 42725
SELECT 'one'::regprocedure
  => error 22P02
SELECT routine_name, routine_type, data_type, type_udt_name, external_language, is_deterministic, security_type FROM information_schema.routines WHERE routine_schema IN ('public', 's') ORDER BY 1, 3
  => routine_name|routine_type|data_type|type_udt_name|external_language|is_deterministic|security_type: f|FUNCTION|record|record|SQL|NO|DEFINER; g|FUNCTION|anyelement|anyelement|SQL|NO|INVOKER; g|FUNCTION|record|record|PLPGSQL|NO|INVOKER; one|FUNCTION|integer|int4|SQL|YES|INVOKER; p|PROCEDURE|NULL|NULL|PLPGSQL|NO|INVOKER; stamp|FUNCTION|trigger|trigger|PLPGSQL|NO|INVOKER
SELECT ordinal_position, parameter_mode, parameter_name, data_type, udt_name, parameter_default FROM information_schema.parameters WHERE specific_name LIKE 'f\_%' AND specific_schema = 'public' ORDER BY 1
  => ordinal_position|parameter_mode|parameter_name|data_type|udt_name|parameter_default: 1|IN|a|integer|int4|NULL; 2|INOUT|b|text|text|'x'::text; 3|OUT|c|integer|int4|NULL; 4|IN|d|ARRAY|_int4|'{}'::integer[]
COMMENT ON FUNCTION one IS 'first'
COMMENT ON DOMAIN code IS 'second'
COMMENT ON TYPE s.pair IS 'third'
COMMENT ON DOMAIN s.pair IS 'no'
  => error 42809
SELECT obj_description('one'::regproc, 'pg_proc') a, obj_description('code'::regtype, 'pg_type') b
  => a|b: first|second
SELECT description FROM pg_description WHERE objoid IN ('one'::regproc::oid, 's.pair'::regtype::oid) ORDER BY 1
  => description: first; third
SELECT proacl FROM mine WHERE proname = 'one'
  => proacl: NULL
REVOKE EXECUTE ON FUNCTION one FROM PUBLIC
SELECT proacl, has_function_privilege('public', 'one()', 'EXECUTE') a, has_function_privilege('public', 'stamp()', 'EXECUTE') b FROM mine WHERE proname = 'one'
  => proacl|a|b: {root=X/root}|f|t
SELECT refobjid::regtype FROM pg_depend WHERE objid = 'g(t,code,s.pair[])'::regprocedure AND classid = 'pg_proc'::regclass AND refobjid IN ('t'::regtype, 'code'::regtype) ORDER BY 1
  => refobjid: t; code
ALTER TABLE t ADD CHECK (id > one()), ALTER id SET DEFAULT one()
SELECT classid::regclass::text FROM pg_depend WHERE refobjid = 'one'::regproc AND refclassid = 'pg_proc'::regclass ORDER BY 1
  => classid: pg_attrdef; pg_constraint
SELECT typname, typtype, typcategory, typnotnull, format_type(typbasetype, typtypmod), typdefault, typarray::regtype, pg_type_is_visible(oid) FROM pg_type WHERE typname IN ('t', 'pair', 'code') ORDER BY 1
  => typname|typtype|typcategory|typnotnull|format_type|typdefault|typarray|pg_type_is_visible: code|d|S|t|character varying(5)|'a'::character varying|code[]|t; pair|c|C|f|-|NULL|s.pair[]|f; t|c|C|f|-|NULL|t[]|t
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attnum > 0 AND attrelid IN ('u'::regclass, (SELECT typrelid FROM pg_type WHERE typname = 'pair')) ORDER BY attrelid, attnum
  => attname|format_type: n|integer; s|character varying(3); c|code; cs|code[]; p|s.pair
SELECT relkind, reltype::regtype FROM pg_class WHERE relname IN ('t', 'pair') ORDER BY 1
  => relkind|reltype: c|s.pair; r|t
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = 'code'::regtype
  => conname|pg_get_constraintdef: code_check|CHECK (((VALUE)::text <> ''::text))
SELECT column_name, data_type, domain_name, udt_schema, udt_name, character_maximum_length FROM information_schema.columns WHERE table_name = 'u' AND column_name <> 'cs' ORDER BY 1
  => column_name|data_type|domain_name|udt_schema|udt_name|character_maximum_length: c|character varying|code|pg_catalog|varchar|5; p|USER-DEFINED|NULL|s|pair|NULL
SELECT domain_name, data_type, character_maximum_length, domain_default, constraint_name FROM information_schema.domains JOIN information_schema.domain_constraints USING (domain_name) WHERE domain_name = 'code'
  => domain_name|data_type|character_maximum_length|domain_default|constraint_name: code|character varying|5|'a'::character varying|code_check
SELECT attribute_name, data_type FROM information_schema.attributes WHERE udt_name = 'pair' ORDER BY ordinal_position
  => attribute_name|data_type: n|integer; s|character varying
