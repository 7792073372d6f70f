package alwaysjudge

import (
	"slices"

	"simulacrum/internal/app/sqlscan"
)

// Column is a column of a table that an invariant has read. Without a Name, it stands for the existence
// of the table's rows.
type Column struct {
	Table, Name string
	InKey       bool // it is a part of the primary key
}

// Update is a set of columns that a number of commits have changed.
type Update struct {
	Columns []Column
	Commits int
}

// Reads decides which columns of its tables an invariant reads. It compares names, because no plan
// shows what a function reads. In doubt a column counts as read, so that no sound test is vacuous.
type Reads struct {
	tables []string // and the views that are projections
	// starViews are the projections with a *. A column that is read from one may belong to any table.
	starViews []string
	// named has the columns that occur in a text, with the table "" if they may belong to any.
	named map[Column]bool
}

// anyColumn is the name under which Reads records a * or a whole row.
const anyColumn = "*"

// NewReads analyzes a query, which has read tables with the given columns. definitions has the texts of
// views and routines by name. The columns of renamingViews have other names than in those texts.
func NewReads(query string, columns []Column, definitions map[string][]string, renamingViews ...string) Reads {
	r := Reads{named: map[Column]bool{}}
	for _, c := range columns {
		r.tables = append(r.tables, c.Table)
	}
	r.tables = slices.Compact(r.tables)
	texts := []text{{Statement: sqlscan.Scan(query)}}
	type use struct {
		name   string
		listed bool
	}
	expanded := map[use]bool{}
	for n := 0; n < len(texts); n++ {
		s := texts[n]
		for i := range s.Tokens {
			u := use{s.Name(i), isListed(s.Statement, i) && !s.Is(i+1, "(")}
			if expanded[u] || s.Is(i+1, ".") {
				continue
			}
			expanded[u] = true
			for _, definition := range definitions[u.name] {
				t := text{Statement: sqlscan.Scan(definition)}
				if u.listed && isProjection(t.Statement) && !slices.Contains(renamingViews, u.name) {
					t.view = u.name
					r.addView(t)
				}
				texts = append(texts, t)
			}
		}
	}
	// What a view reads depends on what the other texts read of it.
	for known := -1; known != len(r.named); {
		known = len(r.named)
		for _, t := range texts {
			r.add(t)
		}
	}
	return r
}

// text is the invariant, or a definition that it uses.
type text struct {
	*sqlscan.Statement
	view string // set for a view whose unused columns cannot affect the others
}

// isProjection reports whether a text is a query whose rows do not depend on its select list.
func isProjection(s *sqlscan.Statement) bool {
	return s.Is(0, "select") && s.Find(0, "distinct", "group", "order", "union", "intersect", "except") == len(s.Tokens)
}

func (r *Reads) addView(t text) {
	r.tables = append(r.tables, t.view)
	if t.Find(0, "*") < t.Find(0, "from") {
		r.starViews = append(r.starViews, t.view)
	}
}

// unusedColumns returns the tokens of a view's select list that only pass on a column which no text reads.
func (r Reads) unusedColumns(t text) map[int]bool {
	unused := map[int]bool{}
	if t.view == "" || r.names(t.view, anyColumn) {
		return unused
	}
	for end := 0; t.Is(end, "select", ","); {
		start := end + 1
		end = t.Find(start, ",", "from")
		name := start
		for t.Is(name+1, ".") {
			name += 2
		}
		isColumn := t.Name(name) != "" && (name+1 == end || t.Is(name+1, "as"))
		for i := start; i < end; i++ {
			unused[i] = t.Is(name, "*") || isColumn && !r.names(t.view, t.Name(end-1))
		}
	}
	return unused
}

// isListed reports whether token i may be a relation in a FROM clause.
func isListed(s *sqlscan.Statement, i int) bool {
	before := i - 1
	for s.Is(before, "(") { // PostgreSQL prints the joins of a view in parentheses
		before--
	}
	return s.Is(before, "from", "join", "only") || s.Is(i-1, ",", ".")
}

// add records the columns that one text names and uses.
func (r Reads) add(s text) {
	aliases, declares := r.aliases(s.Statement)
	unused := r.unusedColumns(s)
	for i := range s.Tokens {
		if unused[i] {
			continue
		}
		name, tables := s.Name(i), []string{""}
		if known := aliases[s.Name(i-2)]; s.Is(i-1, ".") && known != nil {
			tables = known
		}
		isStar := s.Is(i, "*") && s.Is(i-1, "select", "distinct", "all", ",", ".") && !s.Is(i-3, "exists")
		switch {
		case isStar, s.Is(i, "natural", "table", "execute"):
			name = anyColumn
		case declares[i] && s.Is(i+1, "("): // it renames the columns
			name, tables = anyColumn, aliases[name]
		case s.Is(i+1, "(", "."):
			continue
		case aliases[name] != nil && !declares[i]: // a whole row, as in to_jsonb(t)
			name, tables = anyColumn, aliases[name]
			r.named[Column{Name: s.Name(i)}] = true // or a column with the name of a table
		}
		for _, table := range tables {
			r.named[Column{Table: table, Name: name}] = true
		}
	}
}

// afterTable are the words that can follow a table without being its alias.
var afterTable = []string{"where", "join", "inner", "left", "right", "full", "cross", "natural", "on", "using",
	"group", "having", "order", "limit", "union", "intersect", "except", "for", "from", "into", "loop"}

// aliases returns the tables for which each name can stand in a text, and the tokens that declare them.
func (r Reads) aliases(s *sqlscan.Statement) (aliases map[string][]string, declares map[int]bool) {
	aliases, declares = map[string][]string{}, map[int]bool{}
	for i := range s.Tokens {
		table := s.Name(i)
		if !isListed(s, i) || !slices.Contains(r.tables, table) {
			continue
		}
		alias := i + 1
		if s.Is(alias, "as") {
			alias++
		}
		if s.Name(alias) == "" || s.Is(alias, afterTable...) {
			alias = i
		}
		aliases[s.Name(alias)] = append(aliases[s.Name(alias)], table)
		declares[i], declares[alias] = true, true
	}
	return aliases, declares
}

// names reports whether a text may mean a column of a table or view.
func (r Reads) names(table, column string) bool {
	namedIn := func(relation string) bool { return r.named[Column{Table: relation, Name: column}] }
	return namedIn(table) || namedIn("") || slices.ContainsFunc(r.starViews, namedIn)
}

// Has reports whether the invariant may read a column.
func (r Reads) Has(c Column) bool {
	return c.Name == "" || r.names(c.Table, c.Name) || r.names(c.Table, anyColumn)
}

// Sum returns the number of commits that changed a value that the invariant reads, and the columns that
// it names but that no commit changed. It omits primary keys, which identify rows and seldom change.
func (r Reads) Sum(columns []Column, updates []Update) (commits int, unchanged []string) {
	changed := map[string]bool{}
	for _, u := range updates {
		if slices.ContainsFunc(u.Columns, r.Has) {
			commits += u.Commits
		}
		for _, c := range u.Columns {
			changed[c.Table+"."+c.Name] = true
		}
	}
	for _, c := range columns {
		if name := c.Table + "." + c.Name; !c.InKey && !changed[name] && r.names(c.Table, c.Name) {
			unchanged = append(unchanged, name)
		}
	}
	slices.Sort(unchanged)
	return commits, slices.Compact(unchanged)
}
