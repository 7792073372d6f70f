package smith

import (
	"strings"

	"simulacrum/internal/sqlgen/sqlname"
)

// Inspect returns a statement that reads the catalog, the session or a plan: SHOW, EXPLAIN, a query
// of a virtual table, or a call of a function that reads its environment. It changes no rows, and
// its result is not deterministic. With Options.Postgres it returns only EXPLAIN.
func (g *Generator) Inspect() Statement {
	g.begin()
	var sql string
	switch n := g.Rand.IntN(100); {
	case g.options.Postgres:
		sql = "EXPLAIN " + g.Query().SQL
	case n < 25:
		sql = g.show()
	case n < 45:
		sql = g.explain()
	case n < 65 && len(g.catalog.virtualTables) > 0:
		table := pick(g, g.catalog.virtualTables)
		sql = substitute(g.oneOf("SELECT * FROM $1", "SELECT * FROM $1 ORDER BY 1 LIMIT 5", "SELECT count(*) FROM $1",
			"SELECT to_jsonb(v) FROM $1 AS v LIMIT 3", "SELECT DISTINCT * FROM $1 LIMIT 3"), []string{table})
	case n < 70:
		sql = "SELECT " + g.sideEffect()
	default:
		g.stmt.probing = true
		kind := pick(g, []functionKind{scalarFunction, scalarFunction, scalarFunction, scalarFunction, scalarFunction, scalarFunction, setFunction})
		f := pick(g, filter(g.catalog.byKind[kind], func(f *function) bool { return f.varies }))
		sc := emptyScope()
		sql = "SELECT " + g.call(f, g.scalarType(), sc, 0).sql
	}
	return Statement{SQL: sql}
}

var (
	sessionShows = split("DATABASES|DATABASES WITH COMMENT|SCHEMAS|TABLES|TABLES WITH COMMENT|TABLES FROM public|SEQUENCES|TYPES|ENUMS|USERS|ROLES|SESSIONS|" +
		"QUERIES|JOBS|REGIONS|REGIONS FROM CLUSTER|LOCALITY|ALL|CLUSTER SETTINGS|CLUSTER SETTING sql.stats.automatic_collection.enabled|TRANSACTION STATUS|" +
		"TRANSACTION PRIORITY|TRANSACTION ISOLATION LEVEL|SAVEPOINT STATUS|TIME ZONE|search_path|GRANTS|GRANTS ON ROLE|GRANTS FOR root|" +
		"CREATE ALL TABLES|ALL ZONE CONFIGURATIONS|ZONE CONFIGURATION FOR RANGE default|SYNTAX 'SELECT 1 +'|SYNTAX 'select a from t where b in (1,2)'")
	relationShows = split("CREATE $1|COLUMNS FROM $1|COLUMNS FROM $1 WITH COMMENT|GRANTS ON $1")
	tableShows    = split("CREATE TABLE $1|INDEXES FROM $1|CONSTRAINTS FROM $1|STATISTICS FOR TABLE $1|STATISTICS USING JSON FOR TABLE $1|" +
		"RANGES FROM TABLE $1|KEYS FROM TABLE $1|ZONE CONFIGURATION FOR TABLE $1")
)

func (g *Generator) show() string {
	sql := pick(g, sessionShows)
	if len(g.Schema.Tables) > 0 && g.chance(55) {
		t := pick(g, g.Schema.Tables)
		switch {
		case t.View != "" || g.chance(25):
			sql = pick(g, relationShows)
		case len(t.Indexes) > 0 && g.chance(15):
			sql = g.oneOf("RANGES FROM INDEX $1@", "KEYS FROM TABLE $1@", "ZONE CONFIGURATION FOR INDEX $1@") + pick(g, t.Indexes).Name
		default:
			sql = pick(g, tableShows)
		}
		sql = substitute(sql, []string{t.FullName()})
	} else if len(g.Schema.Sequences) > 0 && g.chance(5) {
		sql = "CREATE SEQUENCE " + pick(g, g.Schema.Sequences)
	}
	if g.chance(15) {
		return "SELECT count(*) FROM [SHOW " + sql + "]"
	}
	return "SHOW " + sql
}

func (g *Generator) explain() string {
	if tables := g.Schema.BaseTables(); len(tables) > 0 && g.chance(30) {
		t := pick(g, tables)
		defer func(rows int) { t.Rows = rows }(t.Rows) // the statement does not run
		return "EXPLAIN " + g.oneOf("", "(VERBOSE) ", "(OPT) ") + g.DMLOn(t).SQL
	}
	return "EXPLAIN " + g.oneOf("", "(VERBOSE) ", "(OPT) ", "(OPT, VERBOSE) ", "(TYPES) ", "(DISTSQL) ", "(VEC) ", "ANALYZE ", "ANALYZE ", "ANALYZE (VERBOSE) ") + g.Query().SQL
}

// sideEffect returns a harmless call of one of sideEffects, or of a function that depends on them.
func (g *Generator) sideEffect() string {
	if len(g.Schema.Sequences) > 0 && g.chance(60) {
		return substitute(g.oneOf("nextval($1)", "nextval($1), currval($1), lastval()", "nextval($1::REGCLASS)", "setval($1, nextval($1))",
			"setval($1, nextval($1), true)"), []string{quote(pick(g, g.Schema.Sequences))})
	}
	return g.oneOf("pg_sleep(0.001)", "crdb_internal.force_error('22000', 'forced')", "set_config('application_name', current_setting('application_name'), true)")
}

// objectArgument returns the name or OID of an existing object for parameter i of a function that
// reads the catalog.
func (g *Generator) objectArgument(f *function, i int) (term, bool) {
	if len(g.Schema.Tables) == 0 || len(f.params) == 0 {
		return term{}, false
	}
	t, p := pick(g, g.Schema.Tables), f.params[min(i, len(f.params)-1)]
	name := quote(t.FullName())
	about := func(word string) bool { return strings.Contains(f.name, word) }
	first := func(column, table string) string {
		return "(SELECT " + column + " FROM pg_catalog." + table + " ORDER BY 1 DESC LIMIT 1 OFFSET " + g.number(0, 3) + ")"
	}
	fromEnd := len(f.params) - 1 - i
	if about("column_priv") && !about("any_") {
		if fromEnd == 1 {
			return term{sqlname.Literal(pick(g, t.Columns).Name), textType}, true
		}
		fromEnd = max(fromEnd-1, 0)
	}
	sql := name
	switch {
	case p.is("oid") && about("constraint"):
		sql = first("oid", "pg_constraint")
	case p.is("oid") && about("index"):
		sql = first("indexrelid", "pg_index")
	case p.is("oid") && about("function"):
		sql = quote(g.oneOf("now", "unnest", "concat_ws")) + "::REGPROC::OID"
	case p.is("oid") && about("type"):
		sql = quote(pick(g, t.Columns).Type.SQL()) + "::REGTYPE::OID"
	case p.is("oid", "regclass"):
		sql = name + "::REGCLASS::" + p.SQL()
	case !isText(p):
		return term{}, false
	case about("has_") && fromEnd == 0:
		sql = quote(pick(g, argumentPools["privilege"].values))
	case about("has_") && fromEnd > 1, about("role"):
		sql = g.oneOf("'root'", "'admin'")
	case about("database"):
		sql = "current_database()"
	case about("schema"), about("namespace"):
		sql = "'public'"
	case about("type"):
		sql = quote(pick(g, t.Columns).Type.SQL())
	case about("proc"), about("function"):
		sql = g.oneOf("'now'", "'now()'")
	case about("serial") && i == 1:
		sql = sqlname.Literal(pick(g, t.Columns).Name)
	case (about("sequence_") || about("val")) && len(g.Schema.Sequences) > 0:
		sql = quote(pick(g, g.Schema.Sequences))
	}
	return term{sql, p}, true
}
