-- Gives a PostgreSQL database those known differences that can change any part of a result.
-- With the schema "listed" before pg_catalog in search_path, its objects replace the built-in ones.
CREATE SCHEMA listed;

-- A NAME has the collation of any other text.
UPDATE pg_type SET typcollation = (SELECT typcollation FROM pg_type WHERE typname = 'text') WHERE typname IN ('name', '_name');

CREATE FUNCTION listed.fst(anyelement, anycompatible) RETURNS anyelement IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1; END';

-- Defines the order of type a, or between the types a and b, by an expression of a and b.
CREATE PROCEDURE listed.define_order(a regtype, b regtype, comparison text) LANGUAGE plpgsql AS $$
DECLARE op text[];
BEGIN
	EXECUTE format('CREATE FUNCTION listed.cmp(a %s, b %s) RETURNS int IMMUTABLE STRICT LANGUAGE sql AS %L', a, b, 'SELECT ' || comparison);
	FOREACH op SLICE 1 IN ARRAY '{{lt,<,>},{le,<=,>=},{ge,>=,<=},{gt,>,<}}'::text[] LOOP
		EXECUTE format('CREATE FUNCTION listed.%s(a %s, b %s) RETURNS bool IMMUTABLE STRICT RETURN listed.cmp(a, b) %s 0', op[1], a, b, op[2]);
		EXECUTE format('CREATE OPERATOR listed.%s (LEFTARG = %s, RIGHTARG = %s, FUNCTION = listed.%s%s)', op[2], a, b, op[1],
			CASE WHEN a = b THEN format(', COMMUTATOR = OPERATOR(listed.%s)', op[3]) END); -- ORDER BY x, x DESC needs it
	END LOOP;
	IF a <> b THEN
		RETURN;
	END IF;
	IF a::text LIKE '%[]' THEN -- the built-in = is polymorphic, and an operator class needs the exact type
		EXECUTE format('CREATE FUNCTION listed.eq(a %s, b %1$s) RETURNS bool IMMUTABLE STRICT LANGUAGE internal AS ''array_eq''', a);
		EXECUTE format('CREATE OPERATOR listed.= (LEFTARG = %s, RIGHTARG = %1$s, FUNCTION = listed.eq, COMMUTATOR = OPERATOR(listed.=), MERGES)', a);
	END IF;
	UPDATE pg_opclass SET opcdefault = false WHERE opcintype = a AND opcmethod = (SELECT oid FROM pg_am WHERE amname = 'btree');
	EXECUTE format('CREATE OPERATOR CLASS listed.%I DEFAULT FOR TYPE %s USING btree AS OPERATOR 1 <, OPERATOR 2 <=, OPERATOR 3 =,
		OPERATOR 4 >=, OPERATOR 5 >, FUNCTION 1 listed.cmp(%2$s, %2$s)%s', a::oid, a,
		(SELECT string_agg(format(', FUNCTION 3 (%s, %s) %s', a, proargtypes[2]::regtype, oid::regprocedure), '')
		FROM pg_proc WHERE proname = 'in_range' AND proargtypes[0] = a));
	FOREACH op SLICE 1 IN ARRAY '{{min,least},{max,greatest}}'::text[] LOOP
		EXECUTE format('CREATE FUNCTION listed.%s_step(a %s, b %2$s) RETURNS %2$s IMMUTABLE STRICT RETURN %s(b, a)', op[1], a, op[2]);
		EXECUTE format('CREATE AGGREGATE listed.%s(%s) (SFUNC = listed.%1$s_step, STYPE = %2$s)', op[1], a);
	END LOOP;
END $$;

-- NULL is the lowest element of an array. Call this again after creating a type.
CREATE PROCEDURE listed.order_arrays() LANGUAGE plpgsql AS $$
DECLARE t regtype;
BEGIN
	FOR t IN SELECT typarray FROM pg_type WHERE typarray NOT IN (SELECT opcintype FROM pg_opclass) AND (typtype = 'e' OR typname IN (
		'bool', 'int2', 'int4', 'int8', 'float4', 'float8', 'numeric', 'text', 'varchar', 'name', 'char', 'bytea', 'date', 'timestamp',
		'timestamptz', 'time', 'timetz', 'interval', 'uuid', 'inet', 'jsonb', 'bit', 'varbit', 'oid'))
	LOOP
		CALL listed.define_order(t, t, 'coalesce((
			SELECT CASE WHEN x IS NULL OR x < y THEN -1 ELSE 1 END FROM unnest(a, b) WITH ORDINALITY AS e (x, y, i)
			WHERE i <= least(cardinality(a), cardinality(b)) AND x IS DISTINCT FROM y ORDER BY i LIMIT 1), btarraycmp(a, b))');
	END LOOP;
END $$;

-- Returns the exact value of a finite float.
CREATE FUNCTION listed.exact(x float8) RETURNS numeric IMMUTABLE STRICT RETURN (
	SELECT sign(x)::numeric * ((bits & (1::int8 << 52) - 1) + (least(e, 1)::int8 << 52)) *
		CASE WHEN e >= 1075 THEN 2::numeric ^ (e - 1075) ELSE 5::numeric ^ (1075 - greatest(e, 1)) * ('1e' || greatest(e, 1) - 1075)::numeric END
	FROM (SELECT ('x' || encode(float8send(abs(x)), 'hex'))::bit(64)::int8) AS b (bits), LATERAL (SELECT (bits >> 52)::int) AS p (e));

DO $$
DECLARE f text[];
BEGIN
	-- NaN is the lowest number.
	FOREACH f SLICE 1 IN ARRAY '{{float4,float4,btfloat4cmp},{float8,float8,btfloat8cmp},{float4,float8,btfloat48cmp},
		{float8,float4,btfloat84cmp},{numeric,numeric,numeric_cmp}}'::text[]
	LOOP
		CALL listed.define_order(f[1]::regtype, f[2]::regtype, f[3] || '(a, b) * CASE WHEN a = ''NaN'' OR b = ''NaN'' THEN -1 ELSE 1 END');
	END LOOP;
	-- A "char" sorts as its text.
	CALL listed.define_order('"char"', '"char"', 'bttextcmp(a::text, b::text)');
	CALL listed.order_arrays();

	-- These functions are correctly rounded. The C library is often off by one in the last place.
	FOREACH f SLICE 1 IN ARRAY ARRAY[
		['sinh', 'abs(x) < 710', '(exp(n) - exp(-n)) / 2'],
		['cosh', 'abs(x) < 710', '(exp(n) + exp(-n)) / 2'],
		['tanh', 'abs(x) < 710', '(exp(2 * n) - 1) / (exp(2 * n) + 1)'],
		['asinh', 'true', 'sign(n) * ln(abs(n) + sqrt(n * n + 1))'],
		['acosh', 'x > 1', 'ln(n + sqrt(n * n - 1))'],
		['atanh', 'abs(x) < 1', 'ln((1 + n) / (1 - n)) / 2'],
		['cbrt', 'true', 'sign(n) * exp(ln(abs(n)) / 3)'],
		['log', 'x > 0', 'pg_catalog.log(n)'],
		['log10', 'x > 0', 'pg_catalog.log(n)']]
	LOOP
		EXECUTE format('CREATE FUNCTION listed.%s(x float8) RETURNS float8 IMMUTABLE STRICT RETURN CASE
			WHEN x <> 0 AND x - x = 0 AND %s THEN (SELECT (%s)::float8 FROM round(listed.exact(x), 60 + greatest(0, -pg_catalog.log(abs(x)))::int) AS n)
			ELSE pg_catalog.%1$s(x) END', f[1], f[2], f[3]);
	END LOOP;
END $$;
CREATE OPERATOR listed.||/ (RIGHTARG = float8, FUNCTION = listed.cbrt);

-- width_bucket does not overflow.
CREATE FUNCTION listed.width_bucket(x float8, low float8, high float8, n int) RETURNS int IMMUTABLE STRICT RETURN coalesce(
	nullif(pg_catalog.width_bucket(x, low, high, n), -2147483648),
	div((listed.exact(x) - listed.exact(low)) * n, listed.exact(high) - listed.exact(low))::int + 1);
