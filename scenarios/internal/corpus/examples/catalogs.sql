-- Descriptions of an episode's objects. They contain no IDs, so two instances of the database must agree on them.
-- The first query lists the catalogs.
SELECT table_schema || '.' || table_name FROM information_schema.tables WHERE table_schema IN ('pg_catalog', 'information_schema') ORDER BY 1
SELECT relname, relkind, relispartition, relhassubclass, relrowsecurity, relchecks, reloptions, relacl, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid), pg_get_partition_constraintdef(oid), pg_table_is_visible(oid), obj_description(oid, 'pg_class'), pg_relation_is_updatable(oid, true), pg_partition_root(oid) FROM pg_class WHERE relnamespace = 'public'::regnamespace
SELECT relname, relid, parentrelid, isleaf, level, ARRAY(SELECT pg_partition_ancestors(relid)) FROM pg_class, pg_partition_tree(oid) WHERE relnamespace = 'public'::regnamespace
SELECT inhrelid::regclass, inhparent::regclass, inhseqno FROM pg_inherits
SELECT relname, attname, format_type(atttypid, atttypmod), attnotnull, attidentity, attgenerated, attinhcount, attacl, pg_get_expr(adbin, adrelid), col_description(attrelid, attnum), pg_get_serial_sequence(c.oid::regclass::text, attname) FROM pg_class c JOIN pg_attribute ON attrelid = c.oid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum) WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND attnum > 0 AND NOT attisdropped
SELECT conname, contype, convalidated, condeferrable, conislocal, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE connamespace = 'public'::regnamespace
SELECT relname, indisunique, indisvalid, pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 1, true), pg_get_expr(indpred, indrelid), pg_get_expr(indexprs, indrelid) FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE relnamespace = 'public'::regnamespace
SELECT relname, pg_get_viewdef(oid), pg_get_viewdef(oid, true) FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('v', 'm')
SELECT table_name, check_option, is_updatable, is_insertable_into, is_trigger_updatable FROM information_schema.views WHERE table_schema = 'public'
SELECT tgname, tgenabled, pg_get_triggerdef(oid) FROM pg_trigger WHERE NOT tgisinternal
SELECT trigger_name, event_manipulation, action_timing, action_order, action_condition, action_statement FROM information_schema.triggers WHERE trigger_schema = 'public'
SELECT proname, prokind, provolatile, prosecdef, proconfig, proacl, pg_get_function_arguments(oid), pg_get_function_identity_arguments(oid), pg_get_function_result(oid), pg_get_function_arg_default(oid, 1), pg_function_is_visible(oid), CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) END FROM pg_proc WHERE pronamespace = 'public'::regnamespace
SELECT aggfnoid, aggtransfn, aggfinalfn, agginitval FROM pg_aggregate JOIN pg_proc p ON p.oid = aggfnoid WHERE pronamespace = 'public'::regnamespace
SELECT oprname, oprkind, oprcode, oprleft::regtype, oprright::regtype FROM pg_operator WHERE oprnamespace = 'public'::regnamespace
SELECT castsource::regtype, casttarget::regtype, castcontext, castmethod FROM pg_cast JOIN pg_type t ON t.oid IN (castsource, casttarget) WHERE typnamespace = 'public'::regnamespace
SELECT typname, typtype, typnotnull, typdefault, format_type(typbasetype, typtypmod), pg_type_is_visible(t.oid), rngsubtype::regtype, ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder) FROM pg_type t LEFT JOIN pg_range ON rngtypid = t.oid WHERE typnamespace = 'public'::regnamespace
SELECT collname, collprovider, collisdeterministic FROM pg_collation WHERE collnamespace = 'public'::regnamespace
SELECT * FROM pg_policies
SELECT polname, polcmd, polpermissive, pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid), obj_description(oid, 'pg_policy') FROM pg_policy
SELECT sequencename, data_type, start_value, min_value, max_value, increment_by, cycle FROM pg_sequences WHERE schemaname = 'public'
SELECT table_name, column_name, data_type, udt_name, is_nullable, column_default, numeric_precision, datetime_precision, interval_type, identity_start, generation_expression, is_updatable, collation_name, domain_name FROM information_schema.columns WHERE table_schema = 'public'
SELECT table_name, column_name, grantee, privilege_type, is_grantable FROM information_schema.column_privileges WHERE table_schema = 'public' AND grantee NOT IN ('root', 'admin')
SELECT defaclobjtype, defaclacl FROM pg_default_acl
SELECT classid::regclass, refclassid::regclass, deptype, count(*) FROM pg_depend GROUP BY 1, 2, 3
SELECT extname, extversion FROM pg_extension
SELECT polname, cardinality(polroles) FROM pg_policy
SELECT partrelid::regclass, partstrat, partnatts, pg_get_expr(partexprs, partrelid) FROM pg_partitioned_table
SELECT seqrelid::regclass, seqtypid::regtype, seqincrement, seqcache FROM pg_sequence
SELECT sequence_name, data_type, increment FROM information_schema.sequences WHERE sequence_schema = 'public'
SELECT tgname, obj_description(oid, 'pg_trigger') FROM pg_trigger WHERE NOT tgisinternal
