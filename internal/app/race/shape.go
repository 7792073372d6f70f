package race

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/app/sqlscan"
)

var (
	valueList = regexp.MustCompile(`\?(?: ?, ?\?)+`)
	rowList   = regexp.MustCompile(`\(\?\)(?: ?, ?\(\?\))+`)
	// castList matches a list after IN in which each value has a cast. Its group ends with the first.
	castList = regexp.MustCompile(`(?i)(\bin ?\(\?::[\w ]+)(?:, ?\?::[\w ]+)+\)`)
)

// Fingerprint returns a statement on one line and without comments, with "?" for each literal,
// placeholder or list of them, and with only the first row of VALUES.
func Fingerprint(sql string) string {
	tokens, _ := parser.Tokenize(sql) // after an error, the tokens so far must do
	var b strings.Builder
	end, firstRowEnd := 0, 0
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		if t.Kind == parser.EndToken || t.Kind == parser.OperatorToken && t.Text == ";" || isSign(tokens, i) {
			continue
		}
		start := t.Start
		if isSign(tokens, i-1) {
			start = tokens[i-1].Start
		}
		if start > end && b.Len() > 0 {
			b.WriteByte(' ')
		}
		switch end = t.End; t.Kind {
		case parser.NumberToken, parser.StringToken, parser.BinaryToken, parser.ParamToken:
			b.WriteByte('?')
		default:
			b.WriteString(sql[t.Start:t.End])
		}
		// Batches of all sizes are one statement.
		if t.Kind == parser.WordToken && t.Text == "values" {
			firstRowEnd = endOfRow(tokens, i+1)
		} else if i > 0 && i == firstRowEnd {
			i = lastRow(tokens, i)
			end = tokens[i].End
		}
	}
	text := valueList.ReplaceAllString(b.String(), "?")
	return castList.ReplaceAllString(rowList.ReplaceAllString(text, "(?)"), "$1)")
}

// lastRow returns the parenthesis that closes the last of the rows that follow token i after commas, or
// i if there are none.
func lastRow(tokens []parser.Token, i int) int {
	for isOperator(tokens, i+1, ",") {
		end := endOfRow(tokens, i+2)
		if end == 0 {
			break
		}
		i = end
	}
	return i
}

// endOfRow returns the parenthesis that closes the one at token i. It returns 0 if there is none, or if
// the row has a query, whose tables distinguish statements.
func endOfRow(tokens []parser.Token, i int) int {
	if !isOperator(tokens, i, "(") {
		return 0
	}
	for depth := 0; i < len(tokens); i++ {
		switch {
		case tokens[i].Kind == parser.WordToken && tokens[i].Text == "select":
			return 0
		case isOperator(tokens, i, "("):
			depth++
		case isOperator(tokens, i, ")"):
			depth--
		}
		if depth == 0 {
			return i
		}
	}
	return 0
}

func isOperator(tokens []parser.Token, i int, text string) bool {
	return i < len(tokens) && tokens[i].Kind == parser.OperatorToken && tokens[i].Text == text
}

// isSign reports whether token i is the minus sign of a negative number.
func isSign(tokens []parser.Token, i int) bool {
	if i < 1 || tokens[i].Kind != parser.OperatorToken || tokens[i].Text != "-" || tokens[i+1].Kind != parser.NumberToken {
		return false
	}
	before := tokens[i-1]
	return before.Kind == parser.OperatorToken && before.Text != ")" && before.Text != "]"
}

var (
	identifier   = regexp.MustCompile(`\w*\d\w*`)
	manyDigits   = regexp.MustCompile(`(\d.*){4}`)
	numberedPart = regexp.MustCompile(`[[:alpha:]]*\d[[:alnum:]]*`)
)

// MaskGenerated replaces the numbered parts of a name that seems to contain a time or a random number.
func MaskGenerated(name, mask string) string {
	if manyDigits.MatchString(name) {
		return numberedPart.ReplaceAllString(name, mask)
	}
	return name
}

// StatementName returns a name that a statement has in every run.
func StatementName(sql string) string { return placeName(Fingerprint(sql)) }

// placeName returns a fingerprint without the generated names that would differ in the next run.
func placeName(fingerprint string) string {
	return identifier.ReplaceAllStringFunc(fingerprint, func(name string) string { return MaskGenerated(name, "N") })
}

// shape is what all statements with one fingerprint have in common.
type shape struct {
	fingerprint string
	place       string // see placeName
	tables      []string
	data        bool // it is a query, a change of rows or a call
	writes      bool
	locks       bool
	skipsLocked bool
	inserts     bool
	deletes     bool
	hasQuery    bool // it is or contains a SELECT
	hasCall     bool // see callsUserFunction
	// usesUserTables is set if it writes, or reads something other than the catalog.
	usesUserTables bool
	// opaque is set if it may affect other connections in a way that the fields above do not show.
	opaque bool
	// onlyLocks is set for LOCK, and for a query without tables that takes an advisory lock.
	onlyLocks bool
	// insertsValues is set for an INSERT without a query or ON CONFLICT.
	insertsValues bool
	// results are the columns on which the rows for the client depend; "*" stands for all.
	results []string
}

func parse(sql string) tree.Statement {
	all, err := parser.Parse(sql)
	if err != nil || len(all) != 1 {
		return nil
	}
	return all[0].Tree
}

func newShape(fingerprint, sql string) *shape {
	s, scanned := &shape{fingerprint: fingerprint, place: placeName(fingerprint)}, sqlscan.Scan(sql)
	s.classify(parse(sql), scanned)
	usesCatalog := sqlscan.UsesCatalog(fingerprint)
	s.usesUserTables = s.writes || len(s.tables) > 0 && !usesCatalog
	onlyCalls := s.data && len(s.tables) == 0 && !usesCatalog && slices.ContainsFunc(scanned.Calls, affectsOthers)
	s.opaque = onlyCalls || scanned.Is(0, "lock", "listen", "notify", "copy", "execute")
	s.onlyLocks = scanned.Is(0, "lock") || onlyCalls && slices.ContainsFunc(scanned.Calls, takesAdvisoryLock)
	return s
}

func takesAdvisoryLock(function string) bool {
	return strings.Contains(function, "advisory") && strings.Contains(function, "_lock")
}

// affectsOthers reports whether a function may use data or locks that connections share.
func affectsOthers(function string) bool {
	return sqlscan.MayBeUserFunction(function) || strings.Contains(function, "advisory") || function == "pg_notify"
}

// classify sets the fields that follow from the syntax. root is nil if the parser rejects the statement.
func (s *shape) classify(root tree.Statement, scanned *sqlscan.Statement) {
	var returning []tree.SelectItem
	switch n := root.(type) {
	case *tree.Select:
		s.results = columnsOf(n)
	case *tree.DeclareCursor:
		s.results = columnsOf(n.Query)
	case *tree.Insert:
		s.inserts = true
		s.insertsValues, returning = n.OnConflict == nil && !n.Upsert, n.Returning
	case *tree.Update:
		returning = n.Returning
	case *tree.Delete:
		s.deletes = true
		returning = n.Returning
	case *tree.Call, *tree.Do:
		s.writes = true
	default:
		// DDL needs only its tables. A real server also runs statements that the parser rejects or
		// skips, and does not show the query behind EXECUTE.
		s.tables = scanned.Tables
		s.data = scanned.Is(0, "merge", "execute") || root == nil && scanned.IsData()
		s.writes, s.locks = s.data && scanned.Writes, s.data && scanned.Locks
		return
	}
	for _, item := range returning {
		s.results = append(s.results, columnsOf(item.X)...)
	}
	s.data = true
	s.hasCall = callsUserFunction(root)
	tree.Walk(root, s.visit)
}

// callsUserFunction reports whether a node calls a function that is not built in, and so may read tables.
func callsUserFunction(root tree.Node) (calls bool) {
	tree.Walk(root, func(node tree.Node) {
		if f, ok := node.(*tree.Func); ok {
			name := f.Name[len(f.Name)-1]
			calls = calls || sqlscan.MayBeUserFunction(name) && len(builtins.Functions(name)) == 0
		}
	})
	return calls
}

func (s *shape) visit(node tree.Node) {
	switch n := node.(type) {
	case *tree.TableRef:
		s.tables = append(s.tables, n.Name.Table)
	case *tree.Select:
		s.locks = s.locks || len(n.Locking) > 0
		s.skipsLocked = s.skipsLocked || slices.ContainsFunc(n.Locking, func(l *tree.Locking) bool { return l.SkipLocked })
	case *tree.SelectCore:
		s.insertsValues, s.hasQuery = false, true
	case *tree.Delete:
		s.writes, s.tables = true, append(s.tables, n.Table.Name.Table)
	case *tree.Update:
		s.writes, s.tables = true, append(s.tables, n.Table.Name.Table)
	case *tree.Insert:
		s.writes, s.tables = true, append(s.tables, n.Table.Table)
	}
}

// columnsOf returns the stored columns that a node names, except those with the given qualifiers.
func columnsOf(root tree.Node, except ...string) (columns []string) {
	tree.Walk(root, func(node tree.Node) {
		switch n := node.(type) {
		case *tree.Star:
			columns = append(columns, "*")
		case *tree.ColumnRef:
			isOmitted := n.Parts[0] == "excluded" || slices.Contains(except, n.Parts[0])
			if len(n.Parts) != 2 || !isOmitted {
				columns = append(columns, n.Parts[len(n.Parts)-1])
			}
		}
	})
	return columns
}

// returns reports whether the statement's result depends on a column.
func (s *shape) returns(column string) bool {
	return slices.Contains(s.results, column) || slices.Contains(s.results, "*")
}

// hasSources reports whether the statement writes, and may read more than its target rows.
func (s *shape) hasSources() bool {
	readsMore := s.hasQuery || s.hasCall || len(s.tables) > 1
	return s.writes && readsMore
}

func (s *shape) sharesTable(other *shape) bool {
	return slices.ContainsFunc(s.tables, func(name string) bool { return slices.Contains(other.tables, name) })
}

// queryOf returns a query without locks for the data on which a statement's outcome depends, or ""
// if there is none.
func queryOf(sql string) string {
	targets := func(with *tree.With, table *tree.TableRef, from []tree.TableExpr, where tree.Expr, set []*tree.Assignment) *tree.Select {
		core := &tree.SelectCore{From: append([]tree.TableExpr{table}, from...), Where: where, Items: []tree.SelectItem{{X: &tree.Star{}}}}
		for _, a := range set {
			if len(a.Columns) == 1 && len(columnsOf(a.X)) > 0 {
				core.Items = append(core.Items, tree.SelectItem{X: a.X})
			}
		}
		return &tree.Select{With: with, Body: core}
	}
	var query *tree.Select
	switch n := parse(sql).(type) {
	case *tree.Select:
		query = n
	case *tree.Insert:
		if query = n.Source; query != nil && n.With != nil {
			query = &tree.Select{With: n.With, Body: n.Source}
		}
	case *tree.Update:
		query = targets(n.With, &n.Table, n.From, n.Where, n.Set)
	case *tree.Delete:
		query = targets(n.With, &n.Table, n.Using, n.Where, nil)
	}
	if query == nil {
		return ""
	}
	return withoutLocks(query)
}

// withoutLocks removes the locking clauses of a query, and returns its text.
func withoutLocks(query *tree.Select) string {
	tree.Walk(query, func(node tree.Node) {
		if s, ok := node.(*tree.Select); ok {
			s.Locking = nil
		}
	})
	return tree.String(query)
}
