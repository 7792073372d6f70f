package sqltest_test

import (
	_ "embed"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/sqlgen/smith"
)

// This file lists the known differences from PostgreSQL, and recognizes them. Where it can, it
// removes the listed cause on PostgreSQL's side and requires the results to be equal.

//go:embed testdata/listed.sql
var listedDifferencesSQL string

// adjustedDatabase is a PostgreSQL database that has the differences of testdata/listed.sql. It is
// brought up to date only when a statement differs.
type adjustedDatabase struct {
	conn    *postgres.Conn
	applied int // how many of the committed statements it has run
}

// runAdjusted runs a statement on the adjusted database and rolls it back.
func (c *comparison) runAdjusted(s smith.Statement) answer {
	a := &c.adjusted
	if a.conn == nil {
		name, err := c.server.Database()
		if err == nil {
			a.conn, err = c.server.Connect(name, "root")
		}
		if err == nil {
			_, err = a.conn.Exec("SET search_path = public, listed, pg_catalog; " + listedDifferencesSQL)
		}
		if err != nil {
			c.t.Fatal(err)
		}
	}
	db := postgresExecutor(a.conn)
	if a.applied == 0 {
		c.mustRun(db, resetPostgres)
	}
	for _, sql := range c.committed[a.applied:] {
		if strings.HasPrefix(sql, "CREATE TYPE") {
			sql += "; CALL listed.order_arrays()"
		}
		// Another plan can make a write fail here. That only makes later answers less likely to match.
		db(sql)
		a.applied++
	}
	defer c.finish(db, s, "ROLLBACK")
	return c.run(db, s)
}

var (
	libmCall          = regexp.MustCompile(`\b(a?(sin|cos|tan|cot)[hd]?|atan2d?|exp|ln|log|log10|cbrt|pow|power)\(|\|\|/| \^ `)
	uncheckedInPG     = regexp.MustCompile(`\bmake_interval\(|\bage\(.*infinity|'294000-.* - | - '294000-`)
	scaledInt4        = regexp.MustCompile(`to_char\('-?\d{7,}'::INT4, '[^']*V`)
	groupingSets      = regexp.MustCompile(`ROLLUP|CUBE|GROUPING SETS`)
	hugeOffset        = regexp.MustCompile(`^time zone displacement out of range(: "-?\d{3,}:\d\d:\d\d"| for type time with time zone)$`)
	spacedLiteral     = regexp.MustCompile(`^invalid input syntax for type (inet|uuid): "(\s.*|.*\s)"$`)
	unevenArray       = regexp.MustCompile(`^malformed array literal: .*([^}]\},\{\{|\}\},\{[^{])`)
	fractionAfterTime = regexp.MustCompile(`'[^']*\d:\d\d[^']* [-+]?\d*\.\d+ ?[a-zA-Z][^']*'::INTERVAL`)
	referencedRow     = regexp.MustCompile(`^update or delete on table .* violates foreign key constraint "(.+?)" on table`)
	buildsJSONObject  = regexp.MustCompile(`jsonb?_|::JSONB`)
)

// listedDifference returns the name of the listed difference that explains two answers, or "".
func (c *comparison) listedDifference(s smith.Statement, ours, theirs answer) string {
	bothSucceed := ours.err == nil && theirs.err == nil
	switch {
	case ours.code() == "22008" && ours.err.Message == "interval out of range" && theirs.err == nil && uncheckedInPG.MatchString(s.SQL):
		return "an interval that overflows is an error"
	case ours.code() == "22003" && theirs.err == nil && scaledInt4.MatchString(s.SQL):
		return "an INT4 that overflows in to_char is an error"
	case ours.err == nil && theirs.code() == "0A000" && strings.HasPrefix(theirs.err.Message, "FULL JOIN is only supported"):
		return "FULL JOIN accepts any condition"
	case ours.code() == "22009" && theirs.err == nil && hugeOffset.MatchString(ours.err.Message):
		return "an offset from UTC of a week or more, or of 16 hours in a TIMETZ, is an error"
	case ours.code() == "0A000" && strings.Contains(ours.err.Message, "back references and lookaround") && theirs.err == nil:
		return "back references and lookaround"
	case ours.code() == "54000" && ours.err.Message == "requested length too large" && (theirs.err == nil || theirs.dataError()):
		// PostgreSQL builds the large value, and can then fail on the rest of the input.
		return "the limit on the size of a value"
	case ours.err == nil && theirs.code() == "22P02" && spacedLiteral.MatchString(theirs.err.Message):
		return "spaces around a literal of INET or UUID"
	case ours.code() == "22P02" && theirs.err == nil && unevenArray.MatchString(ours.err.Message):
		return "an array literal with elements at different depths is an error"
	case ours.invalidDate() && theirs.invalidDate():
		return "the SQLSTATE for an invalid date or time"
	case failsOnArrayKey(theirs) && ours.code() != "XX000":
		return "foreign keys on arrays whose type has a modifier"
	case bothSucceed && fractionAfterTime.MatchString(s.SQL):
		return "a fraction after the time in an interval"
	case bothSucceed && libmCall.MatchString(s.SQL) && equalCells(ours, theirs, adjacentFloats):
		return "last digit of float functions"
	case bothSucceed && buildsJSONObject.MatchString(s.SQL) && equalCells(ours, theirs, c.equalJSON):
		return "order of the keys of a JSONB object"
	}
	switch {
	case strings.Contains(s.SQL, "'EST5EDT'") && ours.equal(c.runWithLinkedZone(s)):
		return "EST5EDT is America/New_York"
	case (theirs.code() == "42P21" || theirs.code() == "42P22") && verdict(s, ours, c.runWithoutFieldSelections(s)) != "differ":
		return "collations of NAME and of the fields of anonymous rows do not conflict"
	case ours.err == nil && theirs.code() == "23503" && ours.equal(c.runWithLateCheck(s, theirs.err.Message)):
		return "foreign keys are checked after all cascades"
	case bothSucceed && buildsJSONObject.MatchString(s.SQL) && c.equalButForKeyOrder(ours, c.runAdjusted(s)):
		return "order of the keys of a JSONB object, together with another listed difference"
	case !ours.equal(c.runAdjusted(s)):
		if groupingSets.MatchString(s.SQL) && ours.equal(c.runWithoutPullUp(s)) {
			return "grouping keys that are the same column stay separate"
		}
		if groupingSets.MatchString(s.SQL) && s.Ordered && ours.equal(c.runWithOpaqueFilters(s)) {
			return "grouping sets are ordered also by keys that WHERE fixes"
		}
		return ""
	case libmCall.MatchString(s.SQL):
		return "last digit of float functions"
	case strings.Contains(s.SQL, "width_bucket("):
		return "width_bucket does not overflow"
	}
	return `order of NaN, of NULL within arrays or of "char"; collation of NAME`
}

func (c *comparison) runWithLinkedZone(s smith.Statement) answer {
	s.SQL = strings.ReplaceAll(s.SQL, "'EST5EDT'", "'America/New_York'")
	return c.runAdjusted(s)
}

func (a answer) invalidDate() bool {
	return slices.Contains([]string{"22007", "22008", "22009"}, a.code())
}

// failsOnArrayKey reports whether PostgreSQL could not build its own check of a foreign key.
func failsOnArrayKey(a answer) bool {
	return a.code() == "42883" && strings.HasPrefix(a.err.Message, "operator does not exist: anyarray pg_catalog.=")
}

// runWithLateCheck runs a write on PostgreSQL without the foreign key that an error names, and then
// validates that key.
func (c *comparison) runWithLateCheck(s smith.Statement, message string) answer {
	name := referencedRow.FindStringSubmatch(message)
	if name == nil {
		return answer{err: sqlstate.New(sqlstate.ForeignKeyViolation, "%s", message)}
	}
	key := c.theirs("SELECT conrelid::REGCLASS, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = " + tree.QuoteText(name[1])).rows[0]
	c.mustRun(c.theirs, "BEGIN; ALTER TABLE "+key[0]+" DROP CONSTRAINT "+tree.Quote(name[1]))
	defer c.mustRun(c.theirs, "ROLLBACK")
	a := c.run(c.theirs, s)
	if added := c.theirs("ALTER TABLE " + key[0] + " ADD " + key[1]); added.err != nil {
		return added
	}
	return a
}

// runWithoutFieldSelections replaces each (ROW(a, b)).f1, which loses its collation, with a.
func (c *comparison) runWithoutFieldSelections(s smith.Statement) answer {
	s.SQL = rewriteGroups(s.SQL, func(group string) string {
		if args, ok := strings.CutPrefix(group, "((ROW("); ok && strings.HasSuffix(args, ")).f1)") {
			return "(fst(" + strings.TrimSuffix(args, ").f1)") + ")"
		}
		return group
	})
	return c.runAdjusted(s)
}

// runWithoutPullUp keeps PostgreSQL from simplifying the subqueries, views and keys of a query with
// grouping sets, which makes it confuse two keys that are the same column.
func (c *comparison) runWithoutPullUp(s smith.Statement) answer {
	for _, t := range c.generator.Schema.Tables {
		if t.View != "" {
			s.SQL = strings.NewReplacer(" "+t.FullName()+" AS ", " (SELECT * FROM "+t.FullName()+") AS ",
				"("+t.FullName()+" AS ", "((SELECT * FROM "+t.FullName()+") AS ").Replace(s.SQL)
		}
	}
	s.SQL = rewriteGroups(s.SQL, func(group string) string {
		if strings.HasPrefix(group, "(SELECT ") || strings.HasPrefix(group, "(VALUES ") {
			return "(SELECT * FROM " + group + " AS kept OFFSET 0)"
		}
		return group
	})
	return c.runWithoutFieldSelections(s)
}

// runWithOpaqueFilters hides the equalities of WHERE clauses from PostgreSQL's planner. It does not sort
// by a column that they fix, although grouping sets can make that column NULL.
func (c *comparison) runWithOpaqueFilters(s smith.Statement) answer {
	s.SQL = strings.ReplaceAll(s.SQL, "WHERE (", "WHERE coalesce(")
	return c.runAdjusted(s)
}

// rewriteGroups replaces each part of sql that is in parentheses, from the inside out.
func rewriteGroups(sql string, rewrite func(group string) string) string {
	var out []byte
	var open []int // offsets in out
	quoted := false
	for _, b := range []byte(sql) {
		switch out = append(out, b); {
		case b == '\'':
			quoted = !quoted
		case b == '(' && !quoted:
			open = append(open, len(out)-1)
		case b == ')' && !quoted:
			start := open[len(open)-1]
			out, open = append(out[:start], rewrite(string(out[start:]))...), open[:len(open)-1]
		}
	}
	return string(out)
}

// equalCells reports whether all cells are equal, or accepted by equivalent.
func equalCells(a, b answer, equivalent func(ours, theirs string) bool) bool {
	return slices.EqualFunc(a.rows, b.rows, func(x, y []string) bool {
		return slices.EqualFunc(x, y, func(x, y string) bool { return x == y || equivalent(x, y) })
	})
}

// adjacentFloats reports whether two floats are at most two units in the last place apart.
func adjacentFloats(a, b string) bool {
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	shortest := a == types.FormatText(types.Float(x), nil, nil) && b == types.FormatText(types.Float(y), nil, nil)
	return errX == nil && errY == nil && shortest && x != y && math.Nextafter(math.Nextafter(x, y), y) == y
}

// equalButForKeyOrder reports whether two results differ, and only in the order of JSONB keys.
func (c *comparison) equalButForKeyOrder(ours, theirs answer) bool {
	return theirs.err == nil && !ours.equal(theirs) && equalCells(ours, theirs, c.equalJSON)
}

// equalJSON reports whether PostgreSQL prints our JSONB, or array of JSONB, as it printed its own.
func (c *comparison) equalJSON(ours, theirs string) bool {
	return len(ours) == len(theirs) && slices.ContainsFunc([]string{"JSONB", "JSONB[]"}, func(typ string) bool {
		got := c.theirs("SELECT '" + strings.ReplaceAll(ours, "'", "''") + "'::" + typ)
		return got.err == nil && got.rows[0][0] == theirs
	})
}
