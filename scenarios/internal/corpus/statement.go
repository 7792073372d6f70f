package corpus

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
)

// Statement is one parsed statement. Runs share the examples, so nothing may modify them.
type Statement struct {
	SQL  string
	Tree tree.Statement
	// Input is the data of COPY FROM STDIN.
	Input string
	// Words are the distinct words of SQL in lower case, sorted. They include those in strings,
	// since the bodies of routines and the arguments of nextval name objects too.
	Words []string
	// Deviates is set if the test of the example expects another result than PostgreSQL's.
	Deviates bool
	// Inspects is set for a query of the catalog whose result has only names and definitions. Another
	// instance of the database must give the same result, but PostgreSQL need not.
	Inspects bool

	fails      bool // the test of the example expects an error
	rolledBack bool // the example is part of a query for which the test expects one
}

var wordPattern = regexp.MustCompile(`[\pL\d_]+`)

// Parse returns the statement, or nil unless sql is one valid statement.
func Parse(sql string) *Statement {
	parsed, err := parser.Parse(sql)
	if err != nil || len(parsed) != 1 {
		return nil
	}
	parsed[0].Ints.SetWidth(true)
	text := parsed[0].Text
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		return r < 0x80 && r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9')
	})
	slices.Sort(words)
	return &Statement{SQL: text, Tree: parsed[0].Tree, Words: slices.Compact(words)}
}

// Mentions reports whether the statement has one of the words.
func (s *Statement) Mentions(words ...string) bool {
	return slices.ContainsFunc(words, func(w string) bool {
		_, found := slices.BinarySearch(s.Words, w)
		return found
	})
}

// withText returns a variant of s, or nil if sql is invalid.
func (s *Statement) withText(sql string) *Statement {
	if sql == s.SQL {
		return s
	}
	variant := Parse(sql)
	if variant != nil {
		variant.Input, variant.Deviates, variant.Inspects = s.Input, s.Deviates, s.Inspects
	}
	return variant
}

// rename replaces words, also in strings. It returns nil if the result is invalid.
func (s *Statement) rename(names map[string]string) *Statement {
	if !slices.ContainsFunc(s.Words, func(w string) bool { return names[w] != "" }) {
		return s
	}
	return s.withText(wordPattern.ReplaceAllStringFunc(s.SQL, func(word string) string {
		if name, ok := names[word]; ok {
			return name
		}
		return word
	}))
}

// Defines returns the first word of the name that the statement gives to an object, or "".
func (s *Statement) Defines() string {
	return strings.ToLower(wordPattern.FindString(definedName(s.Tree)))
}

func definedName(s tree.Statement) string {
	if name, ok := definedRelation(s); ok {
		return name.Table
	}
	switch s := s.(type) {
	case *tree.CreateRoutine:
		return s.Name.Table
	case *tree.CreateAggregate:
		return s.Name.Table
	case *tree.CreateSequence:
		return s.Name.Table
	case *tree.CreateType:
		return s.Name.Table
	case *tree.CreateComposite:
		return s.Name.Table
	case *tree.CreateDomain:
		return s.Name.Table
	case *tree.CreateRange:
		return s.Name.Table
	case *tree.CreateCollation:
		return s.Name.Table
	case *tree.CreateIndex:
		return s.Name
	case *tree.CreateSchema:
		return s.Name
	case *tree.CreateDatabase:
		return s.Name
	case *tree.AlterDatabase:
		return s.Rename
	case *tree.AlterSchema:
		return s.Rename
	case *tree.AlterRoutine:
		return s.Rename
	case *tree.Prepare:
		return s.Name
	case *tree.DeclareCursor:
		return s.Name
	case *tree.CreateRole:
		if !s.Alter {
			return s.Name
		}
	}
	return ""
}

// definedRelation returns the name of the table or view that a statement creates or renames.
func definedRelation(s tree.Statement) (tree.TableName, bool) {
	switch s := s.(type) {
	case *tree.CreateTable:
		return s.Name, true
	case *tree.CreateView:
		return s.Name, true
	case *tree.AlterTable:
		if r, ok := s.Commands[0].(*tree.Rename); ok && r.New != nil && s.Kind != "SEQUENCE" {
			return *r.New, true
		}
	}
	return tree.TableName{}, false
}

// IsQuery reports whether the statement only reads, apart from the functions that it calls.
func (s *Statement) IsQuery() bool {
	switch n := s.Tree.(type) {
	case *tree.Show:
		return true
	case *tree.Copy:
		return n.To && !s.Mentions("returning")
	case *tree.Explain:
		return !s.Mentions("analyze")
	case *tree.Select:
		return !s.Mentions("insert", "upsert", "set", "delete")
	}
	return false
}

// IsDML reports whether the statement is a SELECT, INSERT, UPDATE, DELETE or COPY.
func (s *Statement) IsDML() bool {
	switch s.Tree.(type) {
	case *tree.Select, *tree.Insert, *tree.Update, *tree.Delete, *tree.Copy:
		return true
	}
	return false
}

// ControlsTransaction reports whether the statement starts, configures or ends a transaction or savepoint.
func (s *Statement) ControlsTransaction() bool {
	switch s.Tree.(type) {
	case *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release, *tree.SetTransaction:
		return true
	}
	return false
}

// mayChangeIsolation reports whether later statements can have another isolation level.
func (s *Statement) mayChangeIsolation() bool {
	return s.Mentions("isolation", "transaction_isolation", "default_transaction_isolation", "discard", "system") ||
		s.Mentions("reset") && s.Mentions("all")
}

// IsPhysical reports whether the statement affects only plans or the placement of data.
func (s *Statement) IsPhysical() bool {
	switch n := s.Tree.(type) {
	case *tree.ConfigureZone:
		return true
	case *tree.Set:
		return n.Name == "distsql" || strings.HasPrefix(n.Name, "optimizer")
	case *tree.AlterTable:
		// The query of SPLIT AT or RELOCATE can have effects of its own.
		return !slices.ContainsFunc(n.Commands, isLogical) && !s.Mentions("insert", "upsert", "update", "delete", "nextval", "setval")
	}
	return false
}

func isLogical(c tree.AlterCommand) bool {
	switch c.(type) {
	case *tree.SplitAt, *tree.Scatter, *tree.Relocate, *tree.InjectStatistics:
		return false
	}
	return true
}

// isGlobal reports whether the statement defines a name that all databases share.
func (s *Statement) isGlobal() bool {
	switch s.Tree.(type) {
	case *tree.CreateRole, *tree.CreateDatabase, *tree.AlterDatabase:
		return s.Defines() != ""
	}
	return false
}

// removesDatabase reports whether the statement drops or renames a database.
func (s *Statement) removesDatabase() bool {
	switch n := s.Tree.(type) {
	case *tree.Drop:
		return n.Kind == "DATABASE"
	case *tree.AlterDatabase:
		return n.Rename != ""
	}
	return false
}

var (
	costlyVerifier   = regexp.MustCompile(`SCRAM-SHA-256\$\d{6}`)
	boundedRecursion = regexp.MustCompile(`(?i)\+ ?1\b.* FROM \w+ WHERE \w+ < \d+(\)|$)`)
	largeNumber      = regexp.MustCompile(`\b([4-9]\d\d|\d{4,}|\d+e\d+)\b|<<|\^`)
)

// repeats reports whether the numbers in the statement can determine the amount of its work.
func (s *Statement) repeats() bool {
	return s.Mentions("generate_series", "repeat", "lpad", "rpad", "array_fill", "loop", "recursive", "factorial", "gen_salt", "bucket_count")
}

// maxJoined is the most tables that a query may join on other rows than those of its example.
const maxJoined = 5

// joinsMany reports whether a few equal rows can make the result of a join too large for any memory.
func (s *Statement) joinsMany() (many bool) {
	tree.Walk(s.Tree, func(n tree.Node) {
		if core, ok := n.(*tree.SelectCore); ok {
			many = many || countJoined(core.From...) > maxJoined
		}
	})
	return many
}

func countJoined(items ...tree.TableExpr) (n int) {
	for _, item := range items {
		if join, ok := item.(*tree.JoinExpr); ok {
			n += countJoined(join.Left, join.Right)
		} else {
			n++
		}
	}
	return n
}

// IsContained reports whether the statement is cheap, and affects only its own session and
// database. Others would disturb concurrent episodes, or the host on which PostgreSQL runs.
func (s *Statement) IsContained() bool {
	switch n := s.Tree.(type) {
	case *tree.Cancel, *tree.Unsupported:
		return false
	case *tree.Set:
		if n.Cluster {
			return false
		}
	case *tree.Copy:
		if n.File != "" {
			return false
		}
	case *tree.ConfigureZone:
		if n.Kind == "RANGE" {
			return false
		}
	case *tree.CreateRoutine:
		if n.Options.Language == "c" || n.Options.Language == "internal" {
			return false
		}
	case *tree.CreateRole:
		if n.Alter && s.Mentions("root", "admin", "all", "current_user", "session_user", "current_role") {
			return false
		}
	case *tree.Grant:
		if n.On == "" && s.Mentions("root", "current_user", "session_user") {
			return false
		}
	}
	// PostgreSQL cannot end a loop that catches its time-out, or the iterations of a password hash.
	if s.Mentions("query_canceled", "statement_too_complex") || costlyVerifier.MatchString(s.SQL) {
		return false
	}
	// With other rows, or in the other dialect, a recursion without a counter may never end.
	if s.Mentions("recursive") && s.Mentions("union") && !boundedRecursion.MatchString(s.SQL) {
		return false
	}
	// An episode keeps its dialect, and time-outs would make its results depend on faults.
	if s.Mentions("dialect", "default_int_size") || slices.ContainsFunc(s.Words, func(w string) bool { return strings.HasSuffix(w, "_timeout") }) {
		return false
	}
	// The reference has one region. The scenario serial-replay generates these statements.
	if s.Mentions("regions", "regional", "survive", "locality", "placement") || s.Mentions("database") && s.Mentions("region") {
		return false
	}
	const maxLength = 4000
	return len(s.SQL) <= maxLength && !(s.repeats() && largeNumber.MatchString(s.SQL)) &&
		!(s.Mentions("database") && s.Mentions("system", "postgres", "template0", "template1")) &&
		!s.Mentions("pg_sleep", "pg_sleep_for", "pg_sleep_until", "pg_terminate_backend", "pg_cancel_backend", "lo_import", "lo_export",
			"pg_read_file", "pg_read_binary_file", "pg_ls_dir", "force_panic", "force_error", "force_retry", "xx000")
}
