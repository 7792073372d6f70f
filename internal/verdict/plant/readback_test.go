package plant

import (
	"strings"
	"testing"

	"simulacrum/checker"
)

func TestCountReadBack(t *testing.T) {
	const noRead, notReturned, tooLate = "no successful read", "do not return", "overwritten"
	for _, c := range []struct {
		history          string
		readBack, unread int
		why              string
	}{
		// Only the workload's acknowledged writes count.
		{"setup: w x 1; info: w x 2; fail: w x 3; w x 4; r x = 4", 1, 0, ""},

		// A register's write needs a later read that is not older, within ten overwrites.
		{"w x 1; w x 2; r x = 2; w x 3", 2, 1, noRead},
		{"w x 1; w x 2; r x = 1", 1, 1, notReturned},
		{"w x 1; b 12-14: r x = 1", 0, 1, noRead},
		{"w x 1; r x = 9", 0, 1, notReturned},
		{"w x 1; w x 2, r x = 2", 0, 2, noRead},
		{strings.Repeat("w x 1; ", maxOverwrites+2) + "r x = 1", maxOverwrites + 1, 1, tooLate},
		{"inc x 1; inc x 1; r x = 2", 2, 0, ""},

		// An element must be returned to another operation. The commonest reason is reported.
		{"add x 1; add x 2; r x = [2]; r x = []", 1, 1, notReturned},
		{"add x 1; add x 2; add x 3; r x = [1]; r x = [2 3]", 2, 1, notReturned},
		{"add x 1; r x = []; add x 2; add x 3", 0, 3, noRead},
		{"add x 1; add x 2; r x = {a:1 b:2}", 2, 0, ""},
		{"append x 1, r x = [1]", 0, 1, noRead},
		{"b 10-30: r x = [1]; 12-20: append x 1, r x = [1]", 1, 0, ""},
		{"append x 1; append x 2; deq x = 1; deq x = 2", 2, 0, ""},
	} {
		s := &checker.Sensitivity{}
		NewIndex(parse(c.history), Options{}).CountReadBack([]checker.Verdict{{Valid: checker.OK}, {Valid: checker.OK, Sensitivity: s}})
		if s.ReadBack != c.readBack || s.Unread != c.unread || !strings.Contains(s.WhyUnread, c.why) {
			t.Errorf("%q: %d read back, %d unread (%s); want %d, %d (%s)", c.history, s.ReadBack, s.Unread, s.WhyUnread, c.readBack, c.unread, c.why)
		}
	}
}

// A pass becomes unknown below the floor. A few unread writes are tolerated, unless the floor is raised.
func TestRequireReadBack(t *testing.T) {
	for _, c := range []struct {
		readBack, unread int
		percent          float64
		before, want     checker.Valid
	}{
		{10, 10, DefaultMinReadBack, checker.OK, checker.OK},
		{9, 10, DefaultMinReadBack, checker.OK, checker.Unknown},
		{9, 10, DefaultMinReadBack, checker.Violation, checker.Violation},
		{0, fewUnread, DefaultMinReadBack, checker.OK, checker.OK},
		{0, fewUnread + 1, DefaultMinReadBack, checker.OK, checker.Unknown},
		{99, 1, 100, checker.OK, checker.Unknown},
	} {
		vs := []checker.Verdict{{Valid: checker.OK}, {Valid: c.before, Sensitivity: &checker.Sensitivity{ReadBack: c.readBack, Unread: c.unread}}}
		RequireReadBack(vs, c.percent, "-floor")
		if vs[0].Valid != checker.OK || vs[1].Valid != c.want {
			t.Errorf("%+v: %v", c, vs)
		}
	}
}
