package smith

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"

	"simulacrum/internal/verdict/excuse"
)

// armPercent is the share of compound expressions that get an unreachable arm.
const armPercent = 6

// guards are integer expressions of a column and an arm, which they never evaluate. num_nonnulls of one
// value is 0 or 1, but the optimizer does not know that.
var guards = []string{
	"CASE WHEN NUM_NONNULLS(%s) > 1 THEN %s ELSE 0 END",
	"CASE WHEN NUM_NONNULLS(%s) < 2 THEN 0 ELSE %s END",
	"CASE WHEN NUM_NONNULLS(%s) < 2 THEN 0 WHEN %s = 0 THEN 1 END",
	"CASE NUM_NONNULLS(%s) WHEN 2 THEN %s ELSE 0 END",
	"coalesce(NUM_NONNULLS(%s), %s)",
}

// guardStart matches a guard up to its arm. No other generated call has its name in upper case.
var guardStart = regexp.MustCompile(strings.ReplaceAll(`CASE WHEN @ (> 1 THEN|< 2 THEN 0 (ELSE|WHEN)) |CASE @ WHEN 2 THEN |coalesce\(@, `,
	"@", `NUM_NONNULLS\(("[^"]*"|[^"(),])+\)`))

// ArmsAreGuarded reports whether each unreachable arm of a statement has its guard. A reduction may
// have removed one.
func ArmsAreGuarded(sql string) bool {
	return len(guardStart.FindAllStringIndex(sql, -1)) == strings.Count(sql, excuse.Unreachable)
}

// AddUnreachableArms extends some later expressions with an arm of CASE or COALESCE that no row
// selects, and that fails with excuse.Unreachable in its message. A plan may evaluate most
// expressions early, but never such an arm.
func (g *Generator) AddUnreachableArms() { g.arms = rand.New(rand.NewPCG(g.options.Seed, 0x61726d73)) }

// withUnreachableArm returns an expression with the value of sql, sometimes with an unreachable arm.
func (g *Generator) withUnreachableArm(sql string, sc *scope) string {
	if g.arms == nil || len(sc.refs) == 0 || g.arms.IntN(100) >= armPercent {
		return sql
	}
	// The copy has its own source of choices, so a seed gives the same statements apart from the arms.
	own := *g
	own.Rand = g.arms
	column := pick(&own, sc.refs).sql
	arm := failingExpr(column)
	if own.allowsSubquery(sc) && own.chance(70) {
		arm = own.failingSubquery(sc.nested())
	}
	guarded := fmt.Sprintf(pick(&own, guards), column, arm)
	return "(CASE WHEN " + guarded + " >= 0 THEN " + sql + " END)"
}

// failingExpr returns an integer expression that fails for each value of a column. A constant would
// not do, because a planner may fold it.
func failingExpr(column string) string {
	return "('" + excuse.Unreachable + " ' || num_nulls(" + column + ")::TEXT)::INT8"
}

// failingSubquery returns an integer expression with a subquery that fails if it finds a row.
func (g *Generator) failingSubquery(sc *scope) string {
	const alias = "unreached"
	t := pick(g, g.Schema.BaseTables())
	key := t.PrimaryKey
	if len(key) == 0 || g.chance(25) {
		key = []IndexColumn{{Column: pick(g, t.Columns)}}
	}
	// Equalities with outer columns let the optimizer turn the subquery into a join.
	conditions := []string{"true"}
	for _, part := range key {
		if outer, ok := g.column(part.Column.Type.base(), sc); ok {
			conditions = append(conditions, alias+"."+part.Column.Name+" = "+outer.sql)
		}
	}
	from := "FROM " + t.FullName() + " AS " + alias + " WHERE " + strings.Join(conditions, " AND ")
	return fmt.Sprintf(g.oneOf(
		"(SELECT %s %s LIMIT 1)",
		"(SELECT max(%s) %s)",
		"num_nulls(0 IN (SELECT %s %s))",
		"num_nulls(nullif(EXISTS (SELECT 1 %[2]s AND %[1]s = 0), true))"), failingExpr(alias+"."+pick(g, t.Columns).Name), from)
}
