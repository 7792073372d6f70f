package differential

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync" //determinism:ok it only delays the parsing of a constant

	"github.com/BurntSushi/toml"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
)

//go:embed differences.toml
var differencesTOML string

// entry recognizes one known difference. differences.toml describes the fields.
type entry struct {
	What            string
	SQL             *pattern
	Uses            []*pattern
	Here, Reference *pattern
	Part            string
	Ignore          *pattern
	SameCount       bool `toml:"same-count"`
	FewerRows       bool `toml:"fewer-rows"`
	SameCharacters  bool `toml:"same-characters"`
	AnyCase         bool `toml:"any-case"`
	AnyRows         bool `toml:"any-rows"`
	LastDigits      bool `toml:"last-digits"`
	JSONBScale      bool `toml:"jsonb-scale"`
	EqualValues     bool `toml:"equal-values"`
	UnorderedWrites bool `toml:"unordered-writes"`
	Tested          bool
	Misordered      comparer
}

// pattern is a regular expression that ignores case. Each of its lines is an alternative.
type pattern struct{ compiled *regexp.Regexp }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *pattern) UnmarshalText(text []byte) (err error) {
	p.compiled, err = regexp.Compile("(?is)" + strings.ReplaceAll(strings.Trim(string(text), "\n"), "\n", "|"))
	return err
}

func (p *pattern) matchesStatement(s *corpus.Statement) bool {
	return p == nil || p.compiled.MatchString(s.SQL)
}

// raisedForSomeRows matches the errors that views, policies, triggers and routines raise for some rows.
var raisedForSomeRows = regexp.MustCompile(`^(24|27|44|P0|42501 new row|42804 column ".*" is not of )`)

// resolutionCodes are the errors for a missing column, function or operator, and for a wrong type.
var resolutionCodes = []string{"42703", "42883", "42804", "42846"}

// runningFunction matches the context of an error in a call, but not in the compilation, of PL/pgSQL.
var runningFunction = regexp.MustCompile(`(?m)^PL/pgSQL function `)

// dependsOnRows reports whether a statement could have avoided its error on other rows. PL/pgSQL
// resolves the names and types of a statement only when a call reaches it.
func dependsOnRows(r *wire.Response) bool {
	isResolvedLate := slices.Contains(resolutionCodes, r.Code) && runningFunction.MatchString(r.Where)
	return isResolvedLate || excuse.RowError(r.Code, r.Message) || raisedForSomeRows.MatchString(outcome(r))
}

// allows reports whether a response has the expected outcome. A nil pattern stands for success.
func (e *entry) allows(expected *pattern, r *wire.Response) bool {
	if expected != nil {
		return expected.compiled.MatchString(outcome(r))
	}
	return r.Code == "" || e.AnyRows && dependsOnRows(r)
}

type entryLists struct{ Unspecified, Postgres []entry }

var listedEntries = sync.OnceValue(func() (all entryLists) {
	meta, err := toml.Decode(differencesTOML, &all)
	if err != nil || len(meta.Undecoded()) > 0 {
		panic(fmt.Sprintf("differences.toml: error %v, unknown keys %v", err, meta.Undecoded()))
	}
	return all
})

// listedName returns the description of the entry that matches a difference, or "".
func listedName(d *Difference, onPostgres bool) string {
	entries := listedEntries().Unspecified
	if onPostgres {
		entries = slices.Concat(listedEntries().Postgres, entries)
	}
	for _, e := range entries {
		if e.matches(d) {
			return e.What
		}
	}
	return ""
}

func (e *entry) matches(d *Difference) bool {
	if !e.allows(e.Here, d.Got) || !e.allows(e.Reference, d.Want) || !e.SQL.matchesStatement(d.Statement) {
		return false
	}
	sameCount := d.Got.Tag == d.Want.Tag && len(d.Got.Rows) == len(d.Want.Rows)
	if e.Part != "" && e.Part != d.Part || e.Tested && !d.Deviates || e.SameCount && !sameCount {
		return false
	}
	if e.FewerRows && !hasFewerRows(d.Got, d.Want) {
		return false
	}
	if e.UnorderedWrites && !hasUnorderedWrites(d.Statement) {
		return false
	}
	if e.Misordered != "" && !d.comparesMisordered(e.Misordered) {
		return false
	}
	for _, used := range e.Uses {
		if !used.matchesStatement(d.Statement) && !slices.ContainsFunc(d.Related, used.matchesStatement) {
			return false
		}
	}
	if e.JSONBScale {
		return d.Part == "rows" && slices.Equal(sortedLines(mapValues(d.Got, withoutJSONBScale)), sortedLines(mapValues(d.Want, withoutJSONBScale)))
	}
	if e.EqualValues {
		part := differingPart(d.Statement, mapValues(d.Got, canonicalValue), mapValues(d.Want, canonicalValue))
		return part == "" || part == "names" && d.Part != "names"
	}
	if e.Ignore == nil && !e.SameCharacters && !e.LastDigits && !e.AnyCase {
		return true
	}
	if e.Part == "order" {
		return e.AnyCase && sameOrder(d.Statement, lowerCase(d.Got), lowerCase(d.Want))
	}
	return d.Part == "rows" && slices.Equal(e.normalize(d.Got), e.normalize(d.Want))
}

// hasFewerRows reports whether the tag of got counts fewer rows than that of want, and want has each row of got.
func hasFewerRows(got, want *wire.Response) bool {
	wanted := sortedLines(want)
	isExtra := func(line string) bool { return !slices.Contains(wanted, line) }
	count := func(r *wire.Response) int64 { return pgconn.NewCommandTag(r.Tag).RowsAffected() }
	return count(got) < count(want) && !slices.ContainsFunc(sortedLines(got), isExtra)
}

// normalize returns the lines of a response without what the entry allows to differ.
func (e *entry) normalize(r *wire.Response) []string {
	lines := lists.Map(sortedLines(r), func(line string) string {
		if e.Ignore != nil {
			line = e.Ignore.compiled.ReplaceAllString(line, "")
		}
		if e.AnyCase {
			line = strings.ToLower(line)
		}
		if e.LastDigits {
			line = fraction.ReplaceAllStringFunc(line, roundFraction)
		}
		if e.SameCharacters {
			line = string(slices.Sorted(slices.Values([]byte(line))))
		}
		return line
	})
	slices.Sort(lines)
	return lines
}

// lowerCase returns the columns and rows of a response, with the values in lower case.
func lowerCase(r *wire.Response) *wire.Response {
	lower := func(value []byte) []byte {
		if value == nil {
			return nil
		}
		return bytes.ToLower(value)
	}
	return &wire.Response{Columns: r.Columns, Rows: lists.Map(r.Rows, func(row [][]byte) [][]byte { return lists.Map(row, lower) })}
}

var trailingZeros = regexp.MustCompile(`(\.\d*[1-9])0+\b|\.0+\b`)

// mapValues returns a copy of a response in which convert has replaced each value that is not NULL.
func mapValues(r *wire.Response, convert func(oid uint32, value string) string) *wire.Response {
	mapped := *r
	mapped.Rows = lists.Map(r.Rows, slices.Clone)
	for _, row := range mapped.Rows {
		for i, value := range row {
			if value != nil && i < len(r.OIDs) {
				row[i] = []byte(convert(r.OIDs[i], string(value)))
			}
		}
	}
	return &mapped
}

// withoutJSONBScale returns a value without the trailing zeros of its fractions, if it is JSONB.
func withoutJSONBScale(oid uint32, value string) string {
	if oid != pgtype.JSONBOID {
		return value
	}
	return canonicalValue(oid, value)
}

// canonicalValue returns one text for all the equal forms of a value that package corpus writes.
func canonicalValue(oid uint32, value string) string {
	switch oid {
	case pgtype.NumericOID, pgtype.NumericArrayOID, pgtype.NumrangeOID, pgtype.JSONBOID:
		return trailingZeros.ReplaceAllString(value, "$1")
	case pgtype.Float4OID, pgtype.Float8OID, pgtype.IntervalOID:
		return cmp.Or(map[string]string{"-0": "0", "24:00:00": "1 day", "30 days": "1 mon"}[value], value)
	}
	return value
}

var fraction = regexp.MustCompile(`\d+\.\d+`)

func roundFraction(text string) string {
	x, _ := strconv.ParseFloat(text, 64) // the pattern admits only numbers
	return strconv.FormatFloat(x, 'g', 12, 64)
}
