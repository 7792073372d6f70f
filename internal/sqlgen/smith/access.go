package smith

import (
	"maps"
	"slices"
	"strings"
)

// This file generates queries for a given combination of operator, index and form of condition. The
// names of these are the ones by which the database counts the table accesses of its plans.

// AccessPath is an index of a table, classified as the database does it.
type AccessPath struct {
	Table *Table
	Index *Index
	// Kind is primary, secondary, unique, partial, expression or inverted.
	Kind string
	// Locality is none, TABLE, ROW or GLOBAL.
	Locality string
}

// AccessPaths returns the indexes of all tables. An index of several kinds is listed once for each.
func (g *Generator) AccessPaths() (out []AccessPath) {
	for _, t := range g.Schema.BaseTables() {
		locality := "none"
		if words := strings.Fields(strings.TrimPrefix(t.Locality, "REGIONAL BY ")); len(words) > 0 {
			locality = words[0]
		}
		for _, x := range filter(t.allIndexes(), func(x *Index) bool { return !x.unpredictable() }) {
			for _, kind := range x.kinds() {
				out = append(out, AccessPath{t, x, kind, locality})
			}
		}
	}
	return out
}

func (x *Index) kinds() []string {
	kinds := []string{"secondary"}
	switch {
	case x.Name == "":
		kinds[0] = "primary"
	case x.Inverted:
		kinds[0] = "inverted"
	case x.Unique:
		kinds[0] = "unique"
	}
	if !x.Where.IsZero() {
		kinds = append(kinds, "partial")
	}
	if slices.ContainsFunc(x.Columns, func(k IndexColumn) bool { return k.Column == nil || k.Column.Virtual }) {
		kinds = append(kinds, "expression")
	}
	return kinds
}

// conditionForms has the templates of each form of condition. $1 is a column, $2 and $3 are values
// that it is likely to have, and $4 is a boolean column if the table has one.
var conditionForms = map[string][]string{
	"none": {"true"}, "=": {"$1 = $2"}, "<>": {"$1 <> $2"}, "<": {"$1 < $2"}, "<=": {"$1 <= $2"}, ">": {"$1 > $2"}, ">=": {"$1 >= $2"},
	"IS NOT DISTINCT FROM": {"$1 IS NOT DISTINCT FROM $2", "($1 >= $2) IS NOT DISTINCT FROM ($1 >= $3)", "$4 IS NOT DISTINCT FROM ($1 >= $2)"},
	"IS DISTINCT FROM":     {"$1 IS DISTINCT FROM $2"},
	"Var":                  {"$4"},
	"Placeholder":          {"'true'::BOOL", "'true'::BOOL", "'false'::BOOL"},
	"Or":                   {"($1 < $2 OR $1 > $3)", "($1 = $2 OR $1 IS NULL)", "($1 = $2 OR $4)"},
	"Not":                  {"NOT $4", "$1 NOT IN ($2, $3)"},
	"IsNull":               {"$1 IS NULL", "$1 IS NOT NULL"},
	"In":                   {"$1 IN ($2, $3)"},
	"Quantified":           {"$1::TEXT <= ANY (ARRAY[$2::TEXT, $3::TEXT])", "$1::TEXT <> ALL (ARRAY[$2::TEXT, $3::TEXT])"},
	"Call":                 {"$1::TEXT LIKE '%1%'", "$1::TEXT LIKE 'a%'", "$1::TEXT ~ '[0-4a-f]'"},
	"Cast":                 {"($1 >= $2)::INT4::BOOL"},
	"Case":                 {"CASE WHEN $1 = $2 THEN true ELSE $1 > $3 END"},
	"Coalesce":             {"coalesce($1 <= $2, true)"},
	"Field":                {"(coalesce(ROW($1 >= $2, 1), ROW(true, 2))).f1"},
	"Subscript":            {"(ARRAY[$1 >= $2, $1 = $3])[1]"},
	"Subquery":             {"(SELECT bool_or(g > 1) FROM generate_series(1, 2) AS g)", "(SELECT $1 >= $2 FROM generate_series(1, 2) LIMIT 1)"},
}

// accessShape is the kind of query in which the optimizer considers an operator.
type accessShape struct {
	join     string // a template: $1 and $2 are the tables, $3 is the condition
	wholeKey bool   // fixes all columns of the index
	spans    bool   // restricts the first column
	ordered  bool
	reverse  bool
	// skipsPrefix leaves the first column unrestricted, if its values can be listed.
	skipsPrefix bool
	// exact is set if the operator needs conditions that all become spans, or few columns.
	exact bool
}

const innerJoin = "$1 JOIN $2 ON $3"

var accessShapes = map[string]accessShape{
	"full scan": {}, "span scan": {spans: true}, "index join": {spans: true}, "home-first scan": {wholeKey: true},
	"reverse scan": {ordered: true, reverse: true}, "limited scan": {ordered: true, exact: true},
	"inner lookup": {join: innerJoin}, "left lookup": {join: "$1 LEFT JOIN $2 ON $3", exact: true},
	"semi lookup":        {join: "$1 WHERE EXISTS (SELECT 1 FROM $2 WHERE $3)", exact: true},
	"anti lookup":        {join: "$1 WHERE NOT EXISTS (SELECT 1 FROM $2 WHERE $3)", exact: true},
	"multi-value lookup": {join: innerJoin, skipsPrefix: true}, "home-first lookup": {join: innerJoin, wholeKey: true},
}

// CanAccess reports whether Access knows an operator and a form of condition.
func CanAccess(operator, form string) bool {
	_, ok := accessShapes[operator]
	return ok && conditionForms[form] != nil
}

// Access returns a query that the optimizer is likely to consider answering with the operator over
// the index, and that has a condition of the given form. It panics unless CanAccess is true.
func (g *Generator) Access(p AccessPath, operator, form string) Statement {
	g.begin()
	shape, x, right := accessShapes[operator], p.Index, g.tableScope(p.Table, "x", emptyScope())
	key := each(x.Columns, func(k IndexColumn) ref { return keyRef(k, "x") })
	row, columns := g.Rand.IntN(1000), sample(g, right.refs, g.between(1, 4))
	if shape.exact && g.chance(80) || g.chance(30) { // the index covers the query
		columns = key
	}
	subject := pick(g, columns)
	if shape.join == "" && !shape.wholeKey && (shape.exact || g.chance(40)) {
		subject = key[0]
	}
	parts := []string{g.conditionOfForm(form, subject, slices.Concat(columns, right.refs), row)}
	for form != "none" && (shape.join != "" || !shape.exact) && g.chance(45) {
		parts = append(parts, g.conditionOfForm(pick(g, slices.Sorted(maps.Keys(conditionForms))), pick(g, columns), right.refs, row))
	}
	for form != "none" && !shape.exact && g.chance(35) { // conditions interact
		parts = append(parts, g.condition(right.own(), 0))
	}
	if form != "none" && !x.Inverted && !(shape.exact && shape.ordered) && g.chance(30) {
		parts = append(parts, g.spanConditions(key, row)...)
	}
	switch {
	case x.Inverted || shape.spans && form != "none" && (subject != key[0] || g.chance(30)):
		parts = append(parts, g.conditionFor(x, right.tables[0]))
	case !x.Where.IsZero():
		parts = append(parts, g.nearPredicate(x.Where.in("x").sql))
	}
	if shape.join != "" {
		return g.finish(g.accessByJoin(p, shape, parts, columns))
	}
	if shape.wholeKey {
		parts = append(parts, each(x.Columns, func(k IndexColumn) string { return g.pointCondition(k, "x", row) })...)
	}
	r := relation{sql: "SELECT " + selectList(columns) + " FROM " + p.Table.FullName() + " AS x WHERE " + strings.Join(sample(g, parts, len(parts)), " AND ")}
	if shape.ordered || g.chance(25) {
		order, reverse := x.Columns, shape.reverse || g.chance(25)
		if region := g.regionColumn(p.Table); region != nil && g.chance(70) {
			order = append([]IndexColumn{{Column: region}}, order...)
		}
		keys := each(right.keys, func(k string) string { return k + descending(reverse) })
		r.sql, r.ordered = r.sql+" ORDER BY "+commas(append(indexOrder(order, "x", reverse), keys...)), true
		g.limit(&r, 85)
	}
	s := g.finish(r.sql)
	s.Ordered = r.ordered
	return s
}

// spanConditions returns a condition that can become a span for most columns of a key. What the
// optimizer does with one column depends on the forms of the conditions on the others.
func (g *Generator) spanConditions(key []ref, row int) (conditions []string) {
	for _, column := range key {
		if g.chance(80) {
			conditions = append(conditions, g.conditionOfForm(g.oneOf("=", "In", g.oneOf("<", "<=", ">", ">="), g.oneOf("<>", "IsNull", "Or")), column, key, row))
		}
	}
	return conditions
}

// conditionOfForm returns a condition on subject. It takes the first boolean among others as $4.
func (g *Generator) conditionOfForm(form string, subject ref, others []ref, row int) string {
	value := func(row int) string {
		if subject.column == nil {
			return g.constant(subject.typ)
		}
		return g.typedStoredValue(subject.column, row)
	}
	flag := "(" + subject.sql + " IS NOT NULL)"
	if i := slices.IndexFunc(others, func(r ref) bool { return r.typ == boolType }); i >= 0 {
		flag = others[i].sql
	}
	return "(" + substitute(pick(g, conditionForms[form]), []string{subject.sql, value(row), value(g.Rand.IntN(1000)), flag}) + ")"
}

// accessByJoin returns a join whose right side is the table of p, with further conditions on it.
func (g *Generator) accessByJoin(p AccessPath, shape accessShape, conditions []string, columns []ref) string {
	outer := p.Table // it has values for all columns of the key
	if g.chance(25) {
		outer = pick(g, g.Schema.BaseTables())
	}
	left, key := g.tableScope(outer, "y", emptyScope()), p.Index.Columns
	if shape.skipsPrefix && p.Locality != "ROW" && p.Index.hasEnumPrefix() {
		key = key[1:]
	}
	if !shape.wholeKey {
		key = key[:g.between(1, len(key))]
	}
	if outer == p.Table && g.chance(70) {
		conditions = append(conditions, each(key, func(k IndexColumn) string { return keyRef(k, "x").sql + " = " + keyRef(k, "y").sql })...)
	} else {
		conditions = append(conditions, g.keyConditions(&Index{Columns: key}, "x", left)...)
	}
	join := shape.join
	if join == innerJoin && g.chance(40) { // the same lookups serve other kinds of join
		join = accessShapes[g.oneOf("left lookup", "semi lookup", "anti lookup")].join
	}
	items := sample(g, left.refs, 2)
	if !strings.Contains(join, "EXISTS") {
		items = append(items, columns...)
	}
	return "SELECT " + namedList(items) + " FROM " +
		substitute(join, []string{outer.FullName() + " AS y", p.Table.FullName() + " AS x", strings.Join(conditions, " AND ")})
}

// isEnumerable reports whether the optimizer can list the values of c, which may be nil.
func (c *Column) isEnumerable() bool {
	return c != nil && c.Computed.IsZero() && (c.Type == boolType || c.Type.Enum != nil && c.NotNull)
}

// addEnumerableColumns adds a boolean column to t, and an enum column if there is an enum type.
func (g *Generator) addEnumerableColumns(t *Table) {
	t.Columns = append(t.Columns, &Column{Name: g.columnName(len(t.Columns)), Type: boolType})
	if len(g.Schema.Enums) > 0 && t.Database == "" {
		t.Columns = append(t.Columns, &Column{Name: g.columnName(len(t.Columns)), Type: Type{Enum: pick(g, g.Schema.Enums)}, NotNull: true})
	}
}

// enumerableFirst returns key, often after an enumerable column of t if Options.RareAccessPaths is set.
func (g *Generator) enumerableFirst(t *Table, key []*Column) []*Column {
	candidates := filter(t.Columns, func(c *Column) bool {
		return c.isEnumerable() && c.Type.Enum != g.regionEnum && !slices.Contains(key, c)
	})
	if !g.options.RareAccessPaths || len(candidates) == 0 || g.chance(60) {
		return key
	}
	// Lookups can only enumerate enums, which addEnumerableColumns adds last.
	return slices.Insert(key, 0, pick(g, append(candidates, candidates[len(candidates)-1])))
}

// addCoveringIndexes adds indexes of several kinds on one column, so that one query can use each of
// them. They have all columns, as most lookups need, and often start with one that is enumerable.
func (g *Generator) addCoveringIndexes(t *Table) {
	stored := filter(t.Columns, func(c *Column) bool { return !c.Hidden && !c.Virtual && c.Type.Enum != g.regionEnum })
	first, where := pick(g, stored), g.Predicate(t)
	if g.chance(50) { // spans can then make a filter unnecessary
		where = Expr{Format: "($1 IS NOT NULL)", Columns: []*Column{first}, Type: boolType}
	}
	key := each(g.enumerableFirst(t, []*Column{first}), func(c *Column) IndexColumn { return IndexColumn{Column: c, Desc: g.chance(30)} })
	for _, k := range t.PrimaryKey { // the index can then supply a total order
		if k.Column != first && k.Column != key[0].Column && k.Column.Type.Enum != g.regionEnum {
			key = append(key, IndexColumn{Column: k.Column})
		}
	}
	// The expression keeps the values of the counter distinct.
	distinct := IndexColumn{Expr: Expr{Format: "(~ $1)", Columns: []*Column{t.Counter()}, Type: t.Counter().Type}}
	for _, x := range []*Index{{Columns: key}, {Columns: append(slices.Clip(key), distinct), Unique: true}} {
		x.Name = g.Name("i")
		x.Storing = filter(stored, func(c *Column) bool { return !x.hasKey(c) && !(&Index{Columns: t.PrimaryKey}).hasKey(c) })
		if g.chance(50) {
			x.Where = where
		}
		t.Indexes = append(t.Indexes, x)
	}
}

// hasEnumPrefix reports whether a lookup can try each value of the index's first column.
func (x *Index) hasEnumPrefix() bool {
	first := x.Columns[0].Column
	return len(x.Columns) > 1 && first.isEnumerable() && first.Type.Enum != nil
}

// coversPredicate reports whether the index has the columns of its own predicate.
func (p AccessPath) coversPredicate() bool {
	return !slices.ContainsFunc(p.Index.Where.Columns, func(c *Column) bool {
		return !p.Index.hasKey(c) && !slices.Contains(p.Index.Storing, c) && !(&Index{Columns: p.Table.PrimaryKey}).hasKey(c)
	})
}

// Supports reports whether the definition of the index allows an operator.
func (p AccessPath) Supports(operator string) bool {
	shape := accessShapes[operator]
	if shape.exact && shape.join != "" && !p.coversPredicate() { // such a lookup cannot filter after an index join
		return false
	}
	return (!shape.skipsPrefix || p.Locality == "ROW" || p.Index.hasEnumPrefix()) && (!p.Index.Inverted || shape.spans)
}
