package sql

import (
	"io"
	"os"
	"regexp"
	"strings"

	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/textfile"
)

// copySink is a sink that takes part in COPY.
type copySink struct {
	sink
	in  io.Reader
	out io.Writer
}

var _ conn.Copier = (*copySink)(nil)

func (s *copySink) CopyIn(int, bool) (io.Reader, error) { return s.in, nil }
func (s *copySink) CopyOut(int, bool) error             { return nil }
func (s *copySink) CopyEnd() error                      { return nil }

func (s *copySink) CopyData(b []byte) error {
	if _, err := s.out.Write(b); err != nil {
		return sqlstate.New(ioError, "could not write COPY data: %v", err)
	}
	return nil
}

const ioError sqlstate.Code = "58030"

// fileReader gives read errors a SQLSTATE, so that they are not taken for internal errors.
type fileReader struct{ io.Reader }

func (r fileReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = sqlstate.New(ioError, "could not read COPY data: %v", err)
	}
	return n, err
}

// parseCopy returns the statement if sql is a COPY from standard input or to standard output.
func parseCopy(sql string) *tree.Copy {
	if !strings.Contains(strings.ToLower(sql), "copy") {
		return nil
	}
	all, err := parser.Parse(sql)
	if err != nil || len(all) != 1 {
		return nil
	}
	if c, ok := all[0].Tree.(*tree.Copy); ok && c.File == "" {
		return c
	}
	return nil
}

// inlineData reads the lines that follow COPY ... FROM STDIN, up to a line with \. or the end of the
// input. They are read before the statement runs, so they are never taken for SQL if it fails.
func (s *shell) inlineData() io.Reader {
	var data strings.Builder
	for {
		line, ok := s.nextLine()
		if !ok || line == `\.` {
			return strings.NewReader(data.String())
		}
		data.WriteString(line + "\n")
	}
}

// copyTarget matches the end of \copy's arguments: direction, file name and options.
var copyTarget = regexp.MustCompile(`(?is)^\s*(from|to)\s+('(?:[^']|'')*'|[^\s;]+)(.*)$`)

// splitCopy splits the arguments of \copy after the table with its columns, or after the query.
func splitCopy(arg string) (source, direction, file, options string, ok bool) {
	depth, quote := 0, rune(0)
	for i, r := range arg {
		switch {
		case quote != 0:
			if r == quote {
				quote = 0
			}
		case r == '\'' || r == '"':
			quote = r
		case r == '(':
			depth++
		case r == ')':
			depth--
		case depth == 0 && i > 0 && (r == ' ' || r == '\t' || arg[i-1] == ')'):
			if m := copyTarget.FindStringSubmatch(arg[i:]); m != nil {
				return arg[:i], strings.ToUpper(m[1]), m[2], m[3], true
			}
		}
	}
	return "", "", "", "", false
}

// copyCommand runs \copy, which is COPY with a file of the client.
func (s *shell) copyCommand(arg string) {
	source, direction, file, options, ok := splitCopy(arg)
	if !ok || strings.EqualFold(file, "program") {
		s.complain(`\copy needs a table or query, FROM or TO, and a file: \copy t FROM 'rows.csv' CSV HEADER`)
		return
	}
	sql := "COPY " + source + " FROM STDIN" + options
	if direction == "TO" {
		sql = "COPY " + source + " TO STDOUT" + options
	}
	if name := strings.TrimPrefix(strings.ToLower(file), "p"); name == "stdin" || name == "stdout" {
		s.run(sql)
		return
	}
	open := os.Open
	if direction == "TO" {
		open = os.Create
	}
	f, err := open(unquote(file))
	if err != nil {
		s.complain("%v", err)
		return
	}
	out := &copySink{sink: sink{done: s.print, notice: s.notice}, out: f}
	if direction == "FROM" {
		out.in = fileReader{textfile.NewReader(f)}
	}
	s.runWith(sql, out)
	if err := f.Close(); err != nil {
		s.complain("%v", err)
	}
}
