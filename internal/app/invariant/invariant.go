package invariant

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/sqlscan"
)

// Result is the value of an invariant at one moment.
type Result struct {
	// Tested is set unless the query computes a condition for each row, and had no rows.
	Tested bool
	// Broken is the first row without values or with one other than true, or "".
	Broken string
}

// Validate returns an error unless a text is one query that only reads.
func Validate(query string) error {
	all := sqlscan.Split(query)
	s := all[0]
	isQuery := s.Kind == sqlscan.Data && !s.Incomplete && !s.Is(0, "copy")
	onlyReads := !s.Writes && !s.Locks
	if len(all) > 1 || !isQuery || !onlyReads {
		return fmt.Errorf("an invariant is one query that only reads, and %q is not", query)
	}
	return nil
}

var selectsFalse = regexp.MustCompile(`(?i)\bselect\s+(distinct\s+)?false\b`)

// Evaluate runs an invariant. A row without columns breaks it, as in SELECT FROM t WHERE ...
func Evaluate(ctx context.Context, c *pgconn.PgConn, query string) (r Result, err error) {
	reader := c.ExecParams(ctx, query, nil, nil, nil, nil)
	for reader.NextRow() {
		r.Tested = true
		row := reader.Values()
		if r.Broken == "" && (len(row) == 0 || slices.ContainsFunc(row, func(v []byte) bool { return string(v) != "t" })) {
			r.Broken = FormatRow(row)
		}
	}
	isOther := func(f pgconn.FieldDescription) bool { return f.DataTypeOID != pgtype.BoolOID }
	fields := reader.FieldDescriptions()
	if len(fields) == 0 || selectsFalse.MatchString(query) || slices.ContainsFunc(fields, isOther) {
		r.Tested = true // it lists violations
	}
	_, err = reader.Close()
	return r, err
}

// FormatRow returns values in the text format as a tuple.
func FormatRow(values [][]byte) string {
	var texts []string
	for _, v := range values {
		texts = append(texts, pgproxy.Text(v, 0, pgtype.TextFormatCode))
	}
	return "(" + strings.Join(texts, ", ") + ")"
}

// LacksSchema reports whether an error means that a table, column or function does not exist, which a
// later migration may change.
func LacksSchema(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains([]string{"42P01", "42703", "42883", "42704", "3F000"}, e.Code)
}
