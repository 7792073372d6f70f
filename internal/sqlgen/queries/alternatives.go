package queries

import (
	"math"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/sim/space"
)

// Alternatives is the oracle that runs a statement once for each value of the session variable
// optimizer_alternative, and so executes every candidate plan of every memo group. A wrong plan is
// then found whether or not the optimizer would have chosen it.
type Alternatives struct {
	// Space has the axes operator, index, condition, placeholder and locality. Counter counts the
	// cells that executed plans have filled, and most statements aim at a cell that is still empty.
	Space   *space.Space
	Counter *space.Counter
	// Executed is the number of alternatives whose result was compared.
	Executed int64

	// attempts counts the statements that aimed at each cell, so that a cell that is hard to fill
	// does not take all of them.
	attempts map[[5]string]int64
}

// comparison generates a query that aims at a rare cell, any query, or a write.
func (a *Alternatives) comparison(s *Suite) Comparison {
	var mask uint64 // of the constants that become placeholders
	if s.intN(3) == 0 {
		mask = s.gen.Rand.Uint64()
	}
	var q smith.Statement
	switch n := s.intN(10); {
	case n < 7:
		q, mask = a.aim(s)
	case n < 9:
		q = s.gen.Query()
	default:
		t := s.table()
		rows := t.Rows
		q = s.gen.Write(t)
		t.Rows = rows // the write is rolled back
	}
	unoptimized := rulesOff(s.rules)
	return Comparison{Oracle: "alternatives", Excuses: s.Excuses, suite: s, Writes: q.Writes || locks(q.SQL), parts: []string{q.SQL}, check: func(r *run, parts []string) {
		sql, ordered := parts[0], stillOrdered(q, parts[0])
		execute := func(sql string) (result namedAnswer) {
			if !q.Writes {
				return r.exec(sql)
			}
			r.rolledBack(func() { result = r.exec(sql) })
			return result
		}
		var want namedAnswer
		if r.with([]setting{unoptimized}, func() { want = execute(sql) }); want.Code != "" && !smith.ConstraintError(want.Code) {
			r.inconclusive = true
			return
		}
		r.succeedsAsWritten = true
		compare := func(sql string) { a.compareAll(r, want, ordered, func() namedAnswer { return execute(sql) }) }
		if prepared, arguments := withPlaceholders(sql, mask); len(arguments) > 0 {
			s.withPrepared(r, prepared, func(name string) { compare(executeSQL(name, arguments)) })
		} else {
			compare(sql)
		}
	}}
}

// compareAll compares the result of each alternative with want, until one differs.
func (a *Alternatives) compareAll(r *run, want namedAnswer, ordered bool, execute func() namedAnswer) {
	r.forAlternatives(func(n int) int { return n + 1 }, execute, func(got namedAnswer) {
		if r.agree(want, got, ordered, "the unoptimized plan against an alternative"); got.Code == want.Code {
			a.Executed++
			for _, cell := range got.Accesses {
				a.Counter.Fill(cell...)
			}
		}
	})
}

// forAlternatives executes and judges alternative plans of a statement, until there is a finding.
// It starts with the first, and next returns the number of the following one.
func (r *run) forAlternatives(next func(int) int, execute func() namedAnswer, judge func(namedAnswer)) {
	steps, codes := len(r.asked), len(r.codes)
	for n := 1; r.finding == nil && r.err == nil; n = next(n) {
		r.asked, r.codes = r.asked[:steps], r.codes[:codes] // a finding lists only the alternative that failed
		if r.try(setAlternative+strconv.Itoa(n)).Code != "" {
			return
		}
		got := execute()
		if lacksAlternative(got) {
			break
		}
		judge(got)
	}
	r.try("SET optimizer_alternative = 0")
}

// lacksAlternative reports whether a statement has fewer plans than optimizer_alternative asks for.
func lacksAlternative(a namedAnswer) bool { return strings.HasPrefix(a.Message, "alternative plan ") }

// aimDraws is the number of cells of which aim takes the rarest.
const aimDraws = 24

// aim returns a query for a rare cell that the schema allows, and the mask of its placeholders.
func (a *Alternatives) aim(s *Suite) (smith.Statement, uint64) {
	paths := s.gen.AccessPaths()
	if len(paths) == 0 {
		return s.gen.Query(), 0
	}
	draw := func(axis int) string { return a.Space.Axes[axis].Values[s.intN(len(a.Space.Axes[axis].Values))] }
	var best [5]string
	var path smith.AccessPath
	for fewest, i := int64(math.MaxInt64), 0; i < aimDraws && fewest > 0 || path.Table == nil; i++ {
		p := paths[s.intN(len(paths))]
		cell := [5]string{draw(0), p.Kind, draw(2), draw(3), p.Locality}
		if n := a.Counter.Visits(cell[:]...) + a.attempts[cell]; n < fewest && p.Supports(cell[0]) && a.Space.WhyImpossible(cell[:]...) == "" {
			fewest, best, path = n, cell, p
		}
	}
	if a.attempts == nil {
		a.attempts = map[[5]string]int64{}
	}
	a.attempts[best]++
	q, rng := s.gen.Access(path, best[0], best[2]), s.gen.Rand
	if best[3] == "none" {
		return q, 0
	}
	return q, rng.Uint64() | rng.Uint64()&rng.Uint64()
}
