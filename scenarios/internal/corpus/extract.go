package corpus

import (
	"regexp"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
)

// Script holds the statements of one file in their order.
type Script struct {
	Name       string
	Statements []*Statement
	// Postgres is set if the script is written for PostgreSQL's dialect.
	Postgres bool
}

// add appends the valid statements of a text, and returns them.
func (s *Script) add(text string) []*Statement {
	start := len(s.Statements)
	complete, rest := parser.Split(text)
	for _, sql := range append(complete, rest) {
		example := Parse(sql)
		if example == nil || !example.IsContained() && s.Name != concurrentScript {
			continue
		}
		if _, data, ok := strings.Cut(sql, "STDIN /*"); ok {
			data, _, _ = strings.Cut(data, "*/")
			example.Input = strings.NewReplacer(" ", "\t", "|", "\n").Replace(strings.TrimSpace(data))
		}
		s.Statements = append(s.Statements, example)
	}
	return slices.Clone(s.Statements[start:])
}

// extract returns the statements of a test file, whose format it detects.
func extract(name, text string) *Script {
	s := &Script{Name: name, Postgres: strings.HasSuffix(name, ".sql") || strings.Contains(name, "postgres") || strings.Contains(text, "dialect = postgresql")}
	switch {
	case strings.HasPrefix(name, "regress/"):
		s.addPsqlScript(text)
	case strings.Contains(text, "\n----\n"):
		s.addRecords(text)
	default:
		s.addLines(text)
	}
	return s
}

var (
	// exhausts matches the results of statements that run until they reach a limit.
	exhausts     = regexp.MustCompile(`error.*\b(57014|54000|54001|53200)\b`)
	sessionLabel = regexp.MustCompile(`^\w: `)
	comment      = regexp.MustCompile(`(?m)^#.*\n`)
)

// addRecords reads the formats of datadriven and sqllogictest: a directive, SQL, and a result.
func (s *Script) addRecords(text string) {
	for record := range strings.SplitSeq(comment.ReplaceAllString(text, ""), "\n\n") {
		input, result, _ := strings.Cut(strings.TrimSpace(record), "\n----")
		directive, sql, _ := strings.Cut(input, "\n")
		if exhausts.MatchString(result) {
			continue
		}
		added := s.add(sql)
		if len(added) > 0 {
			added[len(added)-1].fails = strings.Contains(directive, " error") || strings.Contains(result, "\nerror")
		}
	}
}

// addLines reads statements or expressions, one on each line, with results after "=>" or "!=". Several
// statements on a line are one query.
func (s *Script) addLines(text string) {
	var added []*Statement
	for line := range strings.Lines(text) {
		deviates := strings.HasPrefix(line, "  != ")
		if deviates || strings.HasPrefix(line, "  => ") {
			for i, example := range added {
				example.Deviates = deviates
				example.fails = i == len(added)-1 && strings.Contains(line, " error ")
			}
			if exhausts.MatchString(line) {
				s.dropEndless(len(added))
			} else if strings.Contains(line, " error ") {
				s.rollBack(len(added))
			}
			continue
		}
		line = sessionLabel.ReplaceAllString(line, "")
		end := strings.LastIndex(line, " => ")
		if end < 0 || strings.HasSuffix(s.Name, ".sql") {
			added = s.add(line)
			continue
		}
		added = s.add(line[:end])
		if len(added) == 0 {
			added = s.add("SELECT " + line[:end])
		}
		for _, example := range added {
			example.fails = strings.HasPrefix(line[end:], " => error")
		}
	}
}

// rollBack puts the last n statements, which are those of a query that fails, into a transaction. The
// test sends them as one, so the error may need that, and later examples expect no effect of them.
func (s *Script) rollBack(n int) {
	start := len(s.Statements) - n
	if n > 1 && !slices.ContainsFunc(s.Statements[start:], (*Statement).ControlsTransaction) {
		for _, example := range s.Statements[start:] {
			example.rolledBack = true
		}
		s.Statements = slices.Insert(s.Statements, start, Parse("BEGIN"))
		s.add("ROLLBACK")
	}
}

// dropEndless removes the last n statements, which run until they reach a limit. If they follow a
// trigger, it removes that too, since it would make other writes endless.
func (s *Script) dropEndless(n int) {
	end := len(s.Statements) - n
	if end > 0 && s.Statements[end-1].Mentions("trigger") {
		end--
	}
	s.Statements = s.Statements[:end]
}

// addPsqlScript reads a script with psql's commands and the data of COPY.
func (s *Script) addPsqlScript(text string) {
	pending := ""
	for line := range strings.Lines(text) {
		switch {
		case line == "\\.\n" && len(s.Statements) > 0:
			s.Statements[len(s.Statements)-1].Input = pending
			pending = ""
		case strings.HasPrefix(line, `\`), strings.HasPrefix(line, "--"):
		default:
			pending += line
			if !strings.Contains(line, ";") {
				continue
			}
			if _, rest := parser.Split(pending); rest == "" {
				s.add(pending)
				pending = ""
			}
		}
	}
}
