package monitor

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/sqlscan"
)

// references finds the tables that a statement may use without naming them. It matches words, because
// the server records no dependencies for the body of a routine. So it may find too many.
type references struct {
	// The keys are in lower case.
	tables  map[string]string   // the exact name
	code    map[string][]string // the definitions of views and routines
	effects map[string][]string // the trigger functions, rules and related tables of a table
}

const referencesQuery = `SELECT 'table', relname, relname::text FROM pg_class WHERE oid >= 16384 AND relkind IN ('r', 'p')
	UNION ALL SELECT 'code', proname, prosrc FROM pg_proc WHERE oid >= 16384
	UNION ALL SELECT CASE WHEN r.ev_type <> '1' THEN 'effect' ELSE 'code' END, coalesce(v.relname, p.proname), coalesce(t.relname, f.proname)
		FROM pg_depend LEFT JOIN pg_rewrite r ON classid = 'pg_rewrite'::regclass AND r.oid = objid
		LEFT JOIN pg_class v ON v.oid = ev_class AND v.relkind <> 'm'
		LEFT JOIN pg_proc p ON classid = 'pg_proc'::regclass AND p.oid = objid
		LEFT JOIN pg_class t ON refclassid = 'pg_class'::regclass AND t.oid = refobjid
		LEFT JOIN pg_proc f ON refclassid = 'pg_proc'::regclass AND f.oid = refobjid
		WHERE objid >= 16384 AND coalesce(v.oid, p.oid) IS NOT NULL
	UNION ALL SELECT 'effect', relname, target FROM pg_class JOIN (
		SELECT tgrelid, tgfoid::regproc::text FROM pg_trigger WHERE NOT tgisinternal
		UNION SELECT confrelid, conrelid::regclass::text FROM pg_constraint WHERE confdeltype IN ('c', 'n', 'd') OR confupdtype IN ('c', 'n', 'd')
		UNION SELECT inhrelid, inhparent::regclass::text FROM pg_inherits) e(source, target) ON oid = source`

// references returns those of the connection's database. They are cached until the next DDL.
func (f *follower) references() *references {
	s, database := f.session, f.client.Login.Database
	if cached, ok := s.references.Load(database); ok {
		return cached.(*references)
	}
	r := &references{tables: map[string]string{}, code: map[string][]string{}, effects: map[string][]string{}}
	rows, err := s.inspector.query(database, referencesQuery)
	if err != nil {
		s.warn("the tables behind views and routines are unknown, so a race or a commit may be missing: " + err.Error())
		return r
	}
	for _, row := range rows {
		name, text := strings.ToLower(string(row[1])), string(row[2])
		switch string(row[0]) {
		case "table":
			r.tables[name] = text
		case "code":
			r.code[name] = append(r.code[name], text)
		default:
			r.effects[name] = append(r.effects[name], text)
		}
	}
	s.references.Store(database, r)
	return r
}

var (
	plainWord  = regexp.MustCompile(`[\pL_][\pL\d_]*`)
	quotedWord = regexp.MustCompile(`"[^"]+"`)
)

// reachableWords returns the sorted words of the texts, and of all that the edges lead to from those words.
func reachableWords(texts []string, edges ...map[string][]string) []string {
	seen := map[string]bool{}
	for texts = slices.Clone(texts); len(texts) > 0; texts = texts[1:] {
		text := strings.ToLower(texts[0])
		// The whole text may be a name without its quotes.
		for _, word := range slices.Concat([]string{text}, plainWord.FindAllString(text, -1), quotedWord.FindAllString(text, -1)) {
			word = strings.Trim(word, `"`)
			if seen[word] {
				continue
			}
			seen[word] = true
			for _, from := range edges {
				texts = append(texts, from[word]...)
			}
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// hiddenTables returns the tables behind a statement's views and routines, and reports whether those
// use advisory locks. Only sessions with holds look them up.
func (f *follower) hiddenTables(s *pgproxy.Statement) (tables []string, advisory bool) {
	if !f.session.holds || !s.IsData() {
		return nil, false
	}
	r := f.references()
	var code []string
	if s.Is(0, "execute") { // its text does not name the tables of its query
		code = slices.Clone(s.Tables)
	}
	for _, name := range slices.Concat(s.Tables, s.Calls) {
		code = append(code, r.code[strings.ToLower(name)]...)
	}
	for _, word := range reachableWords(code, r.code) {
		if name, isTable := r.tables[word]; isTable {
			tables = append(tables, name)
		}
		advisory = advisory || strings.HasPrefix(word, "pg_") && strings.Contains(word, "advisory")
	}
	return tables, advisory
}

// bodiesOf returns the code that a DO or CALL runs directly.
func (r *references) bodiesOf(s *sqlscan.Statement) (bodies []string) {
	if s.Is(0, "call") {
		return r.calledAt(s, 0)
	}
	for i, t := range s.Tokens {
		if s.IsString(i) {
			bodies = append(bodies, t.Text)
		}
	}
	return bodies
}

// calledAt returns the bodies of the procedures that the CALL at token i may run.
func (r *references) calledAt(s *sqlscan.Statement, i int) []string {
	return r.code[strings.ToLower(s.Name(s.Find(i, "(")-1))]
}

// commitsEarly reports whether a DO or CALL may commit and then continue.
func (r *references) commitsEarly(s *sqlscan.Statement) bool {
	bodies := slices.Clone(r.bodiesOf(s))
	outermost := len(bodies)
	for n := 0; n < len(bodies); n++ {
		body := sqlscan.Scan(bodies[n])
		if body.Incomplete && strings.Contains(strings.ToLower(body.Text), "commit") { // another language
			return true
		}
		for i := range body.Tokens {
			// After a final COMMIT; END, the state is that of the statement's own commit.
			isLast := n < outermost && body.Is(i+2, "end") && i+4 >= len(body.Tokens)
			if body.Is(i, "commit", "spi_commit") && body.Is(i+1, ";", "and", "(") && !isLast {
				return true
			}
			if !body.Is(i, "call") {
				continue
			}
			for _, called := range r.calledAt(body, i) {
				if !slices.Contains(bodies[outermost:], called) {
					bodies = append(bodies, called)
				}
			}
		}
	}
	return false
}
