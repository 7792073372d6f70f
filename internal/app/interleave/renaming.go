package interleave

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/internal/app/pgproxy"
)

// minUnique is the length from which a value, such as a UUID or a time, occurs nowhere by chance.
const minUnique = 16

// maxUnordered limits the rows of a result that are compared in any order.
const maxUnordered = 200

// renaming maps the generated values of the recording to those of a replay.
type renaming struct {
	unique map[string]string
	// keys are numbers from sequences. The same number may also be an amount, or the key of another table.
	keys map[string][]generatedKey
	// restoring is set while the recording is applied in its own order. Then no other request can
	// have caused a difference, so any long value may be a generated one.
	restoring bool
}

type generatedKey struct{ table, column, value string }

func (n *renaming) forTrial() *renaming {
	return &renaming{unique: maps.Clone(n.unique), keys: maps.Clone(n.keys)}
}

// isUsedAs reports whether a column of a statement is the key, or is named like a reference to it.
func (k generatedKey) isUsedAs(s *step, column string) bool {
	if column == k.column && (k.table == "" || slices.Contains(s.Tables, k.table)) {
		return true
	}
	stem, isReference := strings.CutSuffix(strings.ToLower(column), "id")
	stem = strings.TrimRight(stem, "_y") // entry_id refers to entries
	return isReference && stem != "" && strings.Contains(strings.ToLower(k.table), stem)
}

// apply returns a statement with the values that the application would have sent in this replay.
func (n *renaming) apply(s *step) *step {
	if len(n.unique)+len(n.keys) == 0 || !s.IsData() {
		return s
	}
	return s.withInputs(func(i int, old string) string {
		value := n.unique[old]
		for _, k := range n.keys[old] {
			if k.isUsedAs(s, s.columnOf(i)) {
				value = k.value
			}
		}
		return value
	})
}

// matches reports whether a result is what the application saw, apart from generated values. It adds
// those to the renaming. Of a borrowed statement, it compares only the number of rows.
func (n *renaming) matches(s *step, r result) bool {
	switch {
	case s.Code != "" || r.code != "":
		return s.Code == r.code
	case s.borrowed:
		return s.Tag == r.tag
	case s.Partial && len(r.rows) >= len(s.Rows):
		r.rows = r.rows[:len(s.Rows)]
	case s.Tag != r.tag || len(s.Rows) != len(r.rows):
		return false
	}
	rest := slices.Clone(r.rows)
	for _, want := range s.Rows {
		candidates := rest[:1]
		if len(r.rows) <= maxUnordered && s.Index("order") < 0 {
			candidates = rest
		}
		i := slices.IndexFunc(candidates, func(got [][]byte) bool { return n.matchesRow(s, r.fields, want, got) })
		if i < 0 {
			return false
		}
		copy(rest[1:], rest[:i])
		rest = rest[1:]
	}
	return true
}

func isTime(oid uint32) bool {
	return oid == pgtype.TimestampOID || oid == pgtype.TimestamptzOID || oid == pgtype.IntervalOID
}

// matchesRow is matches for one row. It changes the renaming only if it returns true.
func (n *renaming) matchesRow(s *step, fields []pgconn.FieldDescription, wantRow, gotRow [][]byte) bool {
	if len(wantRow) != len(gotRow) {
		return false
	}
	unique, keys := map[string]string{}, map[string]generatedKey{}
	for i, f := range fields {
		want, got := pgproxy.Text(wantRow[i], f.DataTypeOID, f.Format), pgproxy.Text(gotRow[i], f.DataTypeOID, f.Format)
		isInteger := f.DataTypeOID == pgtype.Int4OID || f.DataTypeOID == pgtype.Int8OID
		inserts := s.Is(0, "insert") && len(s.Targets) > 0
		switch {
		case want == got, n.unique[want] == got && got != "", slices.ContainsFunc(n.keys[want], func(k generatedKey) bool { return k.value == got }):
		case wantRow[i] == nil || gotRow[i] == nil:
			return false
		case isInteger && inserts && (!s.reads() || f.Name == "id"):
			keys[want] = generatedKey{s.Targets[0], f.Name, got}
		case isInteger && len(s.Tables) == 0: // such as nextval
			keys[want] = generatedKey{"", "id", got}
		case slices.Contains(s.Calls, "pg_backend_pid") && want == fmt.Sprint(s.pid): // queues mark claimed jobs with it
			keys[want] = generatedKey{"", f.Name, got}
		case f.DataTypeOID == pgtype.XIDOID || f.Name == "xmin":
			keys[want] = generatedKey{"", "xmin", got}
		case isTime(f.DataTypeOID), len(want) >= minUnique && (n.restoring || inserts || len(s.Tables) == 0):
			unique[want] = got
		case f.DataTypeOID == pgtype.UUIDOID && n.unique[want] == "": // a default that no result has shown yet
			unique[want] = got
		default:
			return false
		}
	}
	maps.Copy(n.unique, unique)
	for want, k := range keys {
		n.keys[want] = append(slices.Clip(n.keys[want]), k)
	}
	return true
}

var uuidPattern = regexp.MustCompile(`^[[:xdigit:]]{8}(-?[[:xdigit:]]{4}){3}-?[[:xdigit:]]{12}$`)

// randomUUID matches the version and the variant of a UUID that differs each time it is generated.
var randomUUID = regexp.MustCompile(`(?i)^\w{8}-?\w{4}-?[1467]\w{3}-?[89ab]`)

// mayDeduplicateBy reports whether a value in the form of a UUID seems to be a digest of the row, on
// which a second execution of the INSERT is meant to conflict.
func (s *step) mayDeduplicateBy(value string) bool {
	return s.isUpsert() && !randomUUID.MatchString(value)
}

// regenerate replaces the UUIDs that a request has generated, for its second execution.
func (n *renaming) regenerate(r *request) {
	for _, old := range r.invented {
		digest := sha256.Sum256([]byte(old))
		n.unique[old] = hex.EncodeToString(digest[:4]) + old[8:]
	}
}
