package txnlog

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strings"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
)

const (
	maxCachedShapes = 10_000
	maxNameActions  = 4
)

// shape is what a statement's text says about it, whatever its values.
type shape struct {
	normalized string   // "" for a statement that only controls the transaction or the session
	actions    []string // such as "UPDATE wallets"
	writes     bool
	inserts    bool
	updates    bool // or deletes
	increments bool // it computes a column from its old value, as in SET n = n + 1

	name, nameWithRows string // see Namer.Name
}

// Namer names statements and transactions. The zero Namer is ready for use.
type Namer struct {
	shapes map[string]*shape // by text, and by fingerprint after a zero byte
}

// name returns a name such as "UPDATE wallets; INSERT entries #1f03c2". The digest distinguishes
// different statements on the same tables. The name omits what tends to differ between runs: values,
// schemas, repetitions, and the queries of a transaction that writes.
func (n *Namer) name(statements []conn.Statement, foundRows bool) string {
	var texts, actions []string
	for _, statement := range n.significant(statements) {
		s := n.shape(statement.Text)
		texts = append(texts, s.normalized)
		for _, action := range s.actions {
			if len(actions) <= maxNameActions && !slices.Contains(actions, action) {
				actions = append(actions, action)
			}
		}
	}
	if len(actions) > maxNameActions {
		actions[maxNameActions] = "..."
	}
	slices.Sort(texts)
	return fmt.Sprintf("%s #%06x", strings.Join(actions, "; "), digest(fmt.Sprint(foundRows, slices.Compact(texts)))&0xffffff)
}

// Matches reports whether pattern is the name, with or without its digest.
func Matches(pattern, name string) bool {
	return pattern == name || strings.HasPrefix(name, pattern+" #")
}

// significant returns the statements that write or, if there are none, the queries.
func (n *Namer) significant(statements []conn.Statement) []conn.Statement {
	var writes, queries []conn.Statement
	for _, statement := range statements {
		if s := n.shape(statement.Text); s.writes {
			writes = append(writes, statement)
		} else if s.normalized != "" {
			queries = append(queries, statement)
		}
	}
	if writes != nil {
		return writes
	}
	return queries
}

// shape returns the shape of a statement. Many drivers put the values into the text, so it parses
// only the first statement with each fingerprint.
func (n *Namer) shape(sql string) *shape {
	if s := n.shapes[sql]; s != nil {
		return s
	}
	if n.shapes == nil || len(n.shapes) >= maxCachedShapes {
		n.shapes = map[string]*shape{}
	}
	key := "\x00" + race.Fingerprint(sql)
	if n.shapes[key] == nil {
		n.shapes[key] = newShape(sql)
	}
	n.shapes[sql] = n.shapes[key]
	return n.shapes[sql]
}

var controlVerbs = []string{"begin", "start", "commit", "end", "savepoint", "release", "rollback", "set", "reset", "show", "prepare", "deallocate"}

func newShape(sql string) *shape {
	tokens, _ := parser.Tokenize(sql)
	parsed, err := parser.Parse(sql)
	if len(tokens) == 1 || slices.Contains(controlVerbs, tokens[0].Text) {
		return &shape{} // a nested statement has no text
	}
	if err != nil || len(parsed) != 1 { // only a real server runs it
		scanned := sqlscan.Scan(sql)
		action := strings.ToUpper(tokens[0].Text)
		if len(scanned.Tables) > 0 {
			action += " " + stableIdentifier(scanned.Tables[0])
		}
		return &shape{normalized: normalize(sql, tokens), actions: []string{action}, writes: scanned.Writes}
	}
	s, root := &shape{normalized: normalize(sql, tokens)}, parsed[0].Tree
	if tag := schema.Tag(root); tag != "" {
		s.writes, s.actions = true, []string{tag}
		return s
	}
	if tree.Walk(root, s.visit); s.writes {
		return s
	}
	if _, isQuery := root.(*tree.Select); isQuery {
		s.actions = []string{strings.TrimSpace("SELECT " + firstSource(root))}
	} else {
		s.writes, s.actions = true, []string{strings.ToUpper(tokens[0].Text)}
	}
	return s
}

func (s *shape) visit(node tree.Node) {
	write := func(verb, table string, set []*tree.Assignment) {
		s.writes, s.actions = true, append(s.actions, verb+" "+stableIdentifier(table))
		s.updates, s.increments = s.updates || len(set) > 0, s.increments || slices.ContainsFunc(set, isIncrement)
	}
	switch n := node.(type) {
	case *tree.Insert:
		var set []*tree.Assignment
		if n.OnConflict != nil {
			set = n.OnConflict.Update
		}
		s.inserts, s.updates = true, s.updates || n.Upsert
		write("INSERT", n.Table.Table, set)
	case *tree.Update:
		write("UPDATE", n.Table.Name.Table, n.Set)
	case *tree.Delete:
		s.updates = true
		write("DELETE", n.Table.Name.Table, nil)
	}
}

// isIncrement reports whether an assignment is arithmetic on the old value of its column. It covers
// what the values of rows cannot show, such as a repeated multiplication.
func isIncrement(a *tree.Assignment) (found bool) {
	if b, ok := a.X.(*tree.Binary); !ok || !slices.Contains([]string{"+", "-", "*", "/"}, b.Op) {
		return false
	}
	tree.Walk(a.X, func(node tree.Node) {
		if c, ok := node.(*tree.ColumnRef); ok && c.Parts[0] != "excluded" {
			found = found || slices.Contains(a.Columns, c.Parts[len(c.Parts)-1])
		}
	})
	return found
}

// firstSource returns the first table of a query, or else its first function, or else "".
func firstSource(query tree.Node) string {
	var tables, functions []string
	tree.Walk(query, func(node tree.Node) {
		switch n := node.(type) {
		case *tree.TableRef:
			tables = append(tables, n.Name.Table)
		case *tree.Func:
			functions = append(functions, n.Name[len(n.Name)-1])
		}
	})
	return stableIdentifier(slices.Concat(tables, functions, []string{""})[0])
}

// normalize returns the fingerprint of a statement without qualifiers and generated names.
func normalize(sql string, tokens []parser.Token) string {
	isDot := func(t parser.Token) bool { return t.Kind == parser.OperatorToken && t.Text == "." }
	var words []string
	for i, t := range tokens[:len(tokens)-1] {
		switch {
		case isDot(t) || isDot(tokens[i+1]):
		case t.Kind == parser.WordToken || t.Kind == parser.QuotedToken:
			words = append(words, `"`+strings.ReplaceAll(stableIdentifier(t.Text), `"`, "")+`"`)
		default:
			words = append(words, sql[t.Start:t.End])
		}
	}
	return race.Fingerprint(strings.NewReplacer("( ", "(", " )", ")", "- ", "-").Replace(strings.Join(words, " ")))
}

func stableIdentifier(name string) string { return race.MaskGenerated(name, "*") }

func digest(text string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(text))
	return h.Sum64()
}

// Name returns the Name of the Step for the statements, without the cost of their values.
func (n *Namer) Name(statements []conn.Statement, foundRows bool) string {
	if len(statements) != 1 {
		return n.name(statements, foundRows)
	}
	// A single statement is named at each of its points, so its names are cached.
	s := n.shape(statements[0].Text)
	cached := &s.name
	if foundRows {
		cached = &s.nameWithRows
	}
	if *cached == "" {
		*cached = n.name(statements, foundRows)
	}
	return *cached
}

// mayUndo reports whether a commit deletes from a table into which an earlier one has inserted.
func mayUndo(later, earlier Step) bool {
	return slices.ContainsFunc(actions(later), func(action string) bool {
		table, deletes := strings.CutPrefix(action, "DELETE ")
		return deletes && slices.Contains(actions(earlier), "INSERT "+table)
	})
}

// mayContain reports whether a commit has all the kinds of writes of an earlier one.
func mayContain(later, earlier Step) bool { return containsAll(actions(later), actions(earlier)) }

// actions returns the parts of a step's name, such as "INSERT t".
func actions(s Step) []string {
	list, _, _ := strings.Cut(s.Name, " #")
	return strings.Split(list, "; ")
}

// tables returns the tables in a step's name.
func (s Step) tables() (all []string) {
	for _, action := range actions(s) {
		if _, table, found := strings.Cut(action, " "); found {
			all = append(all, table)
		}
	}
	return all
}

func containsAll[T comparable](all, some []T) bool {
	return !slices.ContainsFunc(some, func(x T) bool { return !slices.Contains(all, x) })
}
