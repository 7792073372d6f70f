-- columns of one table, from pg_attribute
SELECT a.attname, format_type(a.atttypid, a.atttypmod), pg_get_expr(d.adbin, d.adrelid), a.attnotnull, c.collname, col_description(a.attrelid, a.attnum)
FROM pg_attribute a LEFT JOIN pg_attrdef d ON a.attrelid = d.adrelid AND a.attnum = d.adnum LEFT JOIN pg_type t ON a.atttypid = t.oid
LEFT JOIN pg_collation c ON a.attcollation = c.oid AND a.attcollation <> t.typcollation
WHERE a.attrelid = '$table'::regclass AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum

-- columns of one table, from information_schema
SELECT c.column_name, c.is_nullable = 'YES', c.udt_name, c.character_maximum_length, 8 * t.typlen, c.column_default, d.description
FROM information_schema.columns c JOIN pg_type t ON c.udt_name = t.typname
LEFT JOIN pg_description d ON d.objsubid = c.ordinal_position AND d.objoid =
  (SELECT oid FROM pg_class WHERE relname = c.table_name AND relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = c.table_schema))
WHERE table_catalog = current_database() AND table_schema = current_schema() AND table_name = '$table'

-- indexes of one table
SELECT DISTINCT i.relname, x.indisunique, pg_get_indexdef(x.indexrelid), obj_description(i.oid, 'pg_class')
FROM pg_class t JOIN pg_index x ON t.oid = x.indrelid JOIN pg_class i ON x.indexrelid = i.oid LEFT JOIN pg_namespace n ON n.oid = t.relnamespace
WHERE i.relkind IN ('i', 'I') AND NOT x.indisprimary AND t.relname = '$table' AND n.nspname = ANY (current_schemas(false)) ORDER BY i.relname

-- foreign keys of one table
SELECT p.oid::regclass::text, a.attname, b.attname, c.conname, c.confdeltype, pg_get_constraintdef(c.oid)
FROM pg_constraint c JOIN pg_class t ON c.conrelid = t.oid JOIN pg_class p ON c.confrelid = p.oid
JOIN pg_attribute a ON a.attnum = c.conkey[1] AND a.attrelid = t.oid JOIN pg_attribute b ON b.attnum = c.confkey[1] AND b.attrelid = p.oid
JOIN pg_namespace n ON c.connamespace = n.oid
WHERE c.contype = 'f' AND t.relname = '$table' AND n.nspname = ANY (current_schemas(false)) ORDER BY c.conname

-- whether a table exists
SELECT count(*) FROM information_schema.tables WHERE table_schema = current_schema() AND table_name = '$table' AND table_type = 'BASE TABLE'

-- all tables
SELECT c.relname, c.relkind, obj_description(c.oid, 'pg_class') FROM pg_class c LEFT JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('f', 'm', 'p', 'r', 'v') AND n.nspname NOT IN ('pg_catalog', 'pg_toast') AND pg_table_is_visible(c.oid)

-- all columns
SELECT c.table_name, c.column_name, c.column_default, c.data_type, format_type(a.atttypid, a.atttypmod), col_description(a.attrelid, c.ordinal_position)
FROM information_schema.columns c LEFT JOIN pg_attribute a ON a.attname = c.column_name AND a.attrelid =
  (SELECT t.oid FROM pg_class t JOIN pg_namespace n ON n.oid = t.relnamespace WHERE t.relname = c.table_name AND n.nspname = c.table_schema)
WHERE c.table_schema = 'public'

-- all constraints
SELECT t.relname, c.conname, pg_get_constraintdef(c.oid), a.attname
FROM pg_constraint c JOIN pg_class t ON t.oid = c.conrelid JOIN pg_namespace n ON n.oid = c.connamespace
LEFT JOIN pg_attribute a ON a.attrelid = c.conrelid AND a.attnum = ANY (c.conkey) WHERE n.nspname = 'public'

-- all indexes
SELECT x.indexrelid::regclass::text, pg_get_indexdef(x.indexrelid),
  ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = x.indrelid AND attnum = ANY (x.indkey) ORDER BY attnum)
FROM pg_index x JOIN pg_class t ON t.oid = x.indrelid WHERE t.relnamespace = 'public'::regnamespace
