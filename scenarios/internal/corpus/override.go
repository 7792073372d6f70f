package corpus

import (
	"fmt"
	"slices"
)

// A setting can be given at several levels, of which one wins or all apply. Examples seldom set more
// than one. These steps stack objects, draw each level's settings independently, and use every level.

// stackDepth is the number of views or routines in a stack. With three, one has a level on each side.
const stackDepth = 3

// newName returns a name that no other object or episode has.
func (g *Generator) newName(prefix string) string {
	g.grafted++
	return fmt.Sprintf("%s_%s_%d", prefix, g.database, g.grafted)
}

func (g *Generator) oneOf(choices ...string) string { return pick(g.rand, choices) }

func (g *Generator) execf(format string, args ...any) { g.exec(fmt.Sprintf(format, args...)) }

// drawDefault returns a DEFAULT clause or "". An explicit NULL overrides a lower level too.
func (g *Generator) drawDefault() string {
	number := fmt.Sprint("DEFAULT ", g.rand.IntN(9))
	return g.oneOf("", "", number, number, "DEFAULT NULL")
}

// runOverrides builds and uses one stack. Some of its objects and statements belong to a new role.
func (g *Generator) runOverrides() {
	role := g.newName("owner")
	g.execf("CREATE ROLE %s", role)
	g.execf("GRANT ALL ON SCHEMA public TO %s", role)
	if g.chance(35) {
		g.stackRoutines(role)
		return
	}
	relations := g.stackTables()
	relations = append(relations, g.stackViews(pick(g.rand, relations), role)...)
	for _, name := range relations {
		g.execf("GRANT ALL ON %s TO %s", name, role)
		if clause := g.drawDefault(); clause != "" {
			g.execf("ALTER TABLE %s%s ALTER v SET %s", g.oneOf("", "ONLY "), name, clause)
		}
	}
	for _, name := range slices.Concat(relations, relations) {
		g.exec(g.oneOf("RESET ROLE", "SET ROLE "+role))
		k := g.rand.IntN(5)
		g.execf("INSERT INTO %s (k) VALUES (%d) RETURNING *", name, k)
		g.execf("INSERT INTO %s VALUES (%d, DEFAULT), (%d, 1) RETURNING *", name, k, k)
		g.execf("UPDATE %s SET k = %d, v = DEFAULT WHERE k = %d RETURNING *", name, g.rand.IntN(5), k)
	}
	g.exec("RESET ROLE")
}

// stackTables creates a domain over a domain, a table with such a column, and a partition, heir or
// copy of that table. It returns both tables, each of which may have a policy.
func (g *Generator) stackTables() []string {
	columnType := "int"
	for range g.rand.IntN(3) {
		domain := g.newName("layer")
		g.execf("CREATE DOMAIN %s AS %s %s", domain, columnType, g.drawDefault())
		columnType = domain
	}
	parent, child := g.newName("upper"), g.newName("lower")
	create := fmt.Sprintf("CREATE TABLE %s (k int, v %s %s)", parent, columnType, g.drawDefault())
	switch g.rand.IntN(3) {
	case 0:
		g.exec(create + " PARTITION BY LIST (k)")
		g.execf("CREATE TABLE %s PARTITION OF %s DEFAULT", child, parent)
	case 1:
		g.exec(create)
		g.execf("CREATE TABLE %s (v %s %s) INHERITS (%s)", child, columnType, g.drawDefault(), parent)
	default:
		g.exec(create)
		g.execf("CREATE TABLE %s (LIKE %s %s %s)", child, parent, g.oneOf("", "INCLUDING ALL", "EXCLUDING ALL"),
			g.oneOf("", "INCLUDING DEFAULTS", "EXCLUDING DEFAULTS"))
	}
	tables := []string{parent, child}
	for _, name := range tables {
		if g.chance(50) {
			g.execf("ALTER TABLE %s ENABLE ROW LEVEL SECURITY", name)
			g.execf("CREATE POLICY hides ON %s USING (k <> %d)", name, g.rand.IntN(5))
		}
	}
	return tables
}

// stackViews creates views over one another, each with its own check option and rights, and returns them.
func (g *Generator) stackViews(below, role string) (views []string) {
	for level := range stackDepth {
		name := g.newName("level")
		g.execf("CREATE VIEW %s %s AS SELECT * FROM %s WHERE k <> %d %s", name, g.oneOf("", "WITH (security_invoker = true)"), below, level,
			g.oneOf("", "WITH LOCAL CHECK OPTION", "WITH CASCADED CHECK OPTION"))
		if g.chance(35) {
			g.execf("ALTER VIEW %s OWNER TO %s", name, role)
		}
		views = append(views, name)
		below = name
	}
	return views
}

// stackRoutines sets one variable in the session, a transaction, and the clauses and bodies of nested
// routines. Each routine returns the variable and the user before and after its call of the next.
func (g *Generator) stackRoutines(role string) {
	variable := g.oneOf("application_name", "app.level")
	observe := fmt.Sprintf("concat(current_setting('%s'), '/', current_user)", variable)
	g.execf("SET %s = 'session'", variable)
	calls := []string{observe}
	for level := range stackDepth {
		name := g.newName("nested")
		clause := g.oneOf("", fmt.Sprintf("SET %s = 'clause%d'", variable, level), "SET app.other = 'x'")
		set := g.oneOf("", fmt.Sprintf("SET %s %s = 'body%d';", g.oneOf("LOCAL", "SESSION"), variable, level))
		g.execf("CREATE FUNCTION %s() RETURNS text LANGUAGE plpgsql SECURITY %s %s AS $$ DECLARE seen text := %s; "+
			"BEGIN %s seen := seen || ' ' || %s; RETURN seen || ' ' || %s; END $$",
			name, g.oneOf("INVOKER", "DEFINER"), clause, observe, set, calls[level], observe)
		if g.chance(35) {
			g.execf("ALTER FUNCTION %s() OWNER TO %s", name, role)
		}
		calls = append(calls, name+"()")
	}
	for _, call := range calls[1:] {
		g.exec("BEGIN")
		g.execf("SET %s %s = 'transaction'", g.oneOf("LOCAL", "SESSION"), variable)
		g.exec("SELECT " + call)
		g.exec("SELECT " + observe)
		g.endTxn()
		g.exec("SELECT " + observe)
	}
}
