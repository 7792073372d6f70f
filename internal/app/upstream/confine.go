package upstream

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/sqlscan"
)

var databaseCommand = regexp.MustCompile(`(?i)(?:create|alter|drop)\s+database|on\s+database`)

// These patterns apply to statements without their comments and literals, and to the bodies of routines.
var (
	// lastingEffect matches what would keep a copy from being dropped.
	lastingEffect = regexp.MustCompile(`(?i)\b(?:(?:prepare\s+transaction|(?:commit|rollback)\s+prepared|create\s+subscription)\b|pg_(?:create|copy|drop)_\w*replication_slot)`)
	// serverCommand matches the start of a statement on objects outside its database.
	serverCommand = regexp.MustCompile(`(?i)(?:^|[;'$]|\b(?:begin|then|else|loop)\b)\s*((?:create|alter|drop|comment\s+on)\s+(?:role|user|group|tablespace|system)|(?:reassign|drop)\s+owned|(?:create|alter)\s+server)\b`)
	serverGrant   = regexp.MustCompile(`(?i)\b(?:grant|revoke)\s[^;]*?\s(?:to|from)\s`)
	grantObject   = regexp.MustCompile(`(?i)\son\s+(tablespace\s|parameter\s)?`)
	serverCall    = regexp.MustCompile(`(?i)\b(dblink(?:_connect\w*|_exec)?|lo_export|pg_file_\w+|pg_promote|pg_replication_origin_create)\s*\(`)
	// databaseInBody matches a statement whose database cannot be replaced.
	databaseInBody = regexp.MustCompile(`(?i)(?:\b(?:alter|comment\s+on)|\b(?:grant|revoke)\s[^;]*\son)\s+database\b[^;]*`)
)

// confine returns the text that keeps a statement within the copy, or refuses the statement.
func (c *Copy) confine(s *sqlscan.Statement, upgrade bool) (string, error) {
	if s.Is(0, ";") { // the server skips empty statements, also in Parse
		return c.confine(sqlscan.Scan(s.Text[s.Tokens[0].End:]), upgrade)
	}
	local := c.server.stopLocal != nil
	if what := reachesOutside(s, local); what != "" {
		return "", c.refuse(strings.Join(strings.Fields(what), " "))
	}
	if local && s.Is(0, "create") && s.Is(1, "role", "user", "group") {
		c.server.mu.Lock()
		c.server.roles[s.Name(2)] = cmp.Or(c.server.roles[s.Name(2)], c.number)
		c.server.mu.Unlock()
	}
	signals := c.confineSignals(s)
	return s.Replace(func(i int) string {
		switch token := s.Tokens[i]; {
		case namesDatabase(s, i):
			return " " + c.resolve(token.Text).String() + " "
		case token.Kind == parser.StringToken && comparesDatname(s, i):
			return "'" + c.resolve(token.Text).String() + "'"
		case upgrade && s.Is(i-2, "isolation") && s.Is(i-1, "level"):
			return "SERIALIZABLE"
		case upgrade && s.Is(i-3, "isolation") && s.Is(i-2, "level") && !s.Is(i-1, "serializable"):
			return " " // the second word of the level
		}
		return signals[i]
	}), nil
}

func comparesDatname(s *sqlscan.Statement, i int) bool {
	return s.Is(i-1, "=", "<>", "!=") && s.Name(i-2) == "datname"
}

// confineParams replaces the names of databases among a statement's parameters, and reports whether
// there were any.
func (c *Copy) confineParams(s *sqlscan.Statement, params [][]byte) (changed bool) {
	for i, t := range s.Tokens {
		if t.Kind != parser.ParamToken || !comparesDatname(s, i) {
			continue
		}
		if n, _ := strconv.Atoi(t.Text); n > 0 && n <= len(params) && params[n-1] != nil {
			params[n-1] = []byte(c.resolve(string(params[n-1])).String())
			changed = true
		}
	}
	return changed
}

var signalCall = regexp.MustCompile(`(?i)\bpg_(terminate|cancel)_backend\b`)

// confineSignals returns replacements for the tokens around the process ID in each call that signals a
// session. The ID of a session outside the copy becomes NULL, for which the function does nothing.
func (c *Copy) confineSignals(s *sqlscan.Statement) map[int]string {
	if !s.IsData() && !s.Is(0, "prepare") || !slices.ContainsFunc(s.Calls, signalCall.MatchString) {
		return nil
	}
	replacements := map[int]string{}
	for i := range s.Tokens {
		if !s.Is(i, "(") || !signalCall.MatchString(s.Name(i-1)) {
			continue
		}
		end := i + 1
		for depth := 0; end < len(s.Tokens) && (depth > 0 || !s.Is(end, ",", ")")); end++ {
			if s.Is(end, "(", "[") {
				depth++
			} else if s.Is(end, ")", "]") {
				depth--
			}
		}
		replacements[i] = "((SELECT pid_in_copy FROM (SELECT pid AS pid_in_copy FROM pg_catalog.pg_stat_activity WHERE starts_with(datname, '" +
			c.resolve("").prefix() + "')) sessions_in_copy WHERE pid_in_copy = ("
		replacements[end] = "))" + s.Word(end)
	}
	return replacements
}

// namesDatabase reports whether token i is the name of a database that must be replaced.
func namesDatabase(s *sqlscan.Statement, i int) bool {
	if s.Kind != sqlscan.DDL || s.Tokens[i].Kind == parser.OperatorToken {
		return false
	}
	if s.Is(1, "database") {
		position := 2
		if s.Is(2, "if") && s.Is(3, "exists") {
			position = 4
		}
		option := i - 1
		if s.Is(option, "=") {
			option--
		}
		isTemplate := s.Is(0, "create") && option > position && s.Name(option) == "template"
		isBuiltIn := s.Is(i, "default") || s.Tokens[i].Text == "template0" || s.Tokens[i].Text == "template1"
		isNewName := i == 5 && s.Is(3, "rename") // ALTER DATABASE a RENAME TO b
		return i == position || isNewName || isTemplate && !isBuiltIn
	}
	if s.Is(0, "alter") {
		return s.Is(1, "role", "user") && s.Is(i-2, "in") && s.Is(i-1, "database")
	}
	if !s.Is(0, "grant", "revoke", "comment", "security") || s.Is(i, "to", "from") {
		return false
	}
	for s.Is(i-1, ",") {
		i -= 2
	}
	return s.Is(i-2, "on") && s.Is(i-1, "database")
}

// reachesOutside returns the part of a statement that would act outside the copy, or "". On a
// temporary server, only what keeps the copy from being dropped counts.
func reachesOutside(s *sqlscan.Statement, local bool) string {
	isPlainData := s.Kind == sqlscan.Data && !s.Incomplete && !s.Is(0, "copy")
	if isPlainData && !slices.ContainsFunc(s.Calls, isSystemFunction) && !slices.ContainsFunc(s.Targets, isSharedCatalog) {
		return "" // most statements
	}
	texts := []string{withoutLiterals(s)}
	for i, t := range s.Tokens {
		isRoutineBody := s.Is(0, "do") || s.Is(0, "create") && s.Is(i-1, "as")
		if t.Kind == parser.StringToken && isRoutineBody {
			texts = append(texts, sqlComment.ReplaceAllString(t.Text, ""))
		}
	}
	if s.Incomplete { // the server may accept it, as with another encoding
		texts = append(texts, s.Text)
		if what := databaseCommand.FindString(s.Text); what != "" {
			return what
		}
	}
	for i, text := range texts {
		what := lastingEffect.FindString(text)
		if !local {
			what = cmp.Or(what, changesServer(text, i > 0))
		}
		if what != "" {
			return strings.ToUpper(what)
		}
	}
	switch {
	case local:
	case slices.ContainsFunc(s.Targets, isSharedCatalog):
		return "a write to a catalog of the whole server"
	case s.Is(0, "copy") && copyAtServer.MatchString(texts[0]):
		return "COPY to a file or with a program"
	}
	return ""
}

var (
	sqlComment   = regexp.MustCompile(`(?m)(^|\s)--.*|(?s:/\*.*?\*/)`)
	copyAtServer = regexp.MustCompile(` (to|program) \? `)
)

// changesServer returns the part of a statement, or of a routine's body, that changes the whole server.
func changesServer(text string, isBody bool) string {
	for _, pattern := range []*regexp.Regexp{serverCommand, serverCall} {
		if m := pattern.FindStringSubmatch(text); m != nil {
			return m[1]
		}
	}
	if isBody && signalCall.MatchString(text) {
		return signalCall.FindString(text) + " in a routine"
	}
	for _, grant := range serverGrant.FindAllString(text, -1) {
		if object := grantObject.FindStringSubmatch(grant); object == nil || object[1] != "" {
			return "grant or revoke on the server"
		}
	}
	for _, statement := range databaseInBody.FindAllString(strings.ToLower(text), -1) {
		if isBody && (!strings.Contains(statement, "current_database") || strings.Contains(statement, "rename")) {
			return "alter database in a routine"
		}
	}
	return ""
}

// withoutLiterals returns the words of a statement, with "?" for literals and quoted names.
func withoutLiterals(s *sqlscan.Statement) string {
	var b strings.Builder
	for i := range s.Tokens {
		b.WriteString(cmp.Or(s.Word(i), "?") + " ")
	}
	return b.String()
}

func isSystemFunction(name string) bool {
	return strings.HasPrefix(name, "pg_") || strings.HasPrefix(name, "dblink") || strings.HasPrefix(name, "lo_")
}

func isSharedCatalog(table string) bool {
	return strings.HasPrefix(table, "pg_sh") || strings.HasPrefix(table, "pg_auth") ||
		slices.Contains([]string{"pg_database", "pg_db_role_setting", "pg_tablespace", "pg_subscription", "pg_parameter_acl", "pg_replication_origin"}, table)
}

func (c *Copy) refuse(what string) error {
	text := "simulate exec refused " + what + ", which acts outside the copy of the database"
	if c.server.stopLocal == nil {
		text += "; roles and the server's settings may change only with -upstream local"
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.refused, text) {
		c.refused = append(c.refused, text)
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "%s", text)
}

// Refusals returns a sentence on each kind of statement that was refused.
func (c *Copy) Refusals() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.refused)
}
