package queries

import (
	"slices"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
)

// predicate checks that SELECT, UPDATE and DELETE select the same rows with one condition.
func (s *Suite) predicate() Comparison {
	t := s.table()
	list := strings.TrimSuffix(strings.TrimPrefix(s.gen.Dump(t).SQL, "SELECT "), " FROM "+t.FullName())
	set := s.gen.Rewrite(t)
	return Comparison{Writes: true, parts: []string{s.gen.Selection(t, 2)}, check: func(r *run, parts []string) {
		target, where := t.FullName()+" AS x", " WHERE "+parts[0]
		selected := r.try("SELECT " + list + " FROM " + target + where)
		r.rolledBack(func() {
			updated := r.try("UPDATE " + target + " SET " + set + where + " RETURNING " + list)
			if smith.ConstraintError(updated.Code) {
				r.fail(succeeds(updated), "an UPDATE that changes no value violates a constraint: %s", updated.Message)
			}
			r.same(selected, updated, false, "SELECT against UPDATE")
		})
		r.rolledBack(func() {
			r.same(selected, r.try("DELETE FROM "+target+where+" RETURNING "+list), false, "SELECT against DELETE")
		})
	}}
}

// writes compares the result and the effect of a write with all optimizer rules and with some.
func (s *Suite) writes() Comparison {
	t := s.table()
	rows, dump, off := t.Rows, s.gen.Dump(t).SQL, []setting{s.rulesOff()}
	write := s.gen.DMLOn(t)
	t.Rows = rows // the write is rolled back
	return Comparison{Writes: true, parts: []string{write.SQL}, check: func(r *run, parts []string) {
		apply := func() (result, table namedAnswer) {
			r.rolledBack(func() {
				if result = r.try(parts[0]); result.Code == "" {
					table = r.try(dump)
				}
			})
			return result, table
		}
		a, tableA := apply()
		var b, tableB namedAnswer
		r.with(off, func() { b, tableB = apply() })
		if r.agree(a, b, false, "RETURNING with all rules against some"); !r.inconclusive {
			r.same(tableA, tableB, false, "the table after a write with all rules against some")
		}
	}}
}

// effects runs a write and keeps it. RETURNING shows the rows before they are encoded, so comparing
// them with the table does not depend on the code that stores them. Then it audits the table.
func (s *Suite) effects() Comparison {
	t, g := s.table(), s.gen
	if !s.inMemory { // a script with volatile values could not be reduced
		g = g.Nondeterministic()
	}
	dump, audit := g.Dump(t).SQL, s.gen.Audit(t)
	cascades := slices.ContainsFunc(t.ForeignKeys, func(f *smith.ForeignKey) bool { return f.Parent == t })
	return Comparison{Writes: true, keeps: true, parts: []string{g.Write(t).SQL}, check: func(r *run, parts []string) {
		before := r.try(dump)
		returned := r.exec(parts[0])
		if returned.Code != "" {
			r.inconclusive = true
			return
		}
		r.written = parts[0]
		if after := r.try(dump); !r.inconclusive && !cascades {
			r.checkEffect(parts[0], before, returned, after)
		}
		r.assert(audit)
	}}
}

// checkEffect checks that a write changed the rows that it returned, and no others.
func (r *run) checkEffect(sql string, old, result, current namedAnswer) {
	before, returned, after := lines(old.Rows, false), lines(result.Rows, false), lines(current.Rows, false)
	verb, _, _ := strings.Cut(sql, " ")
	if verb == "DELETE" {
		r.sameLines(old.name+" = "+result.name+" + "+current.name, before, slices.Sorted(slices.Values(slices.Concat(returned, after))), "the rows before a DELETE against the deleted and remaining ones")
		return
	}
	untouched, lost := repro.Subtract(after, returned)
	replaced, changed := repro.Subtract(before, untouched)
	switch {
	case len(lost) > 0:
		r.fail(result.name+" in "+current.name, "the table lacks rows that a write returned: %q", lost)
	case len(changed) > 0:
		r.fail(current.name+" - "+result.name+" in "+old.name, "a write stored rows that it did not return: %q", changed)
	}
	var assertion string
	switch {
	case verb == "UPDATE" && len(replaced) != len(returned):
		assertion = "count(" + old.name + ") = count(" + current.name + ")"
	case len(replaced) > len(returned):
		assertion = "count(" + old.name + ") <= count(" + current.name + ")"
	case verb == "INSERT" && !strings.Contains(sql, " DO UPDATE ") && len(replaced) > 0:
		assertion = old.name + " + " + result.name + " = " + current.name
	default:
		return
	}
	r.fail(assertion, "a write replaced the wrong number of rows: it returned %d and removed %q", len(returned), replaced)
}

// Audits returns one comparison per table, which checks its indexes and constraints.
func (s *Suite) Audits() []Comparison {
	return lists.Map(s.gen.Schema.BaseTables(), func(t *smith.Table) Comparison {
		audit := s.gen.Audit(t)
		return Comparison{Oracle: "audit", Excuses: s.Excuses, suite: s, check: func(r *run, _ []string) { r.assert(audit) }}
	})
}

func (r *run) assert(assertions []smith.Assertion) {
	for _, a := range assertions {
		mark := len(r.asked)
		got := r.try(a.SQL)
		rows := lines(got.Rows, false)
		if r.depends = repro.OnConstraints; a.Reference != "" {
			r.depends = repro.OnNothing
		}
		switch {
		case a.Reference != "":
			r.same(got, r.try(a.Reference), false, a.Subject+" against the primary index")
		case a.Distinct:
			r.sameLines(got.name+" = distinct("+got.name+")", rows, slices.Compact(slices.Clone(rows)), "duplicates in the "+a.Subject)
		case len(rows) > 0:
			r.fail(got.name+" = empty", "a row violates a %s: %s", a.Subject, rows[0])
		}
		r.asked = r.asked[:mark] // a finding lists only the assertion that failed
	}
}
