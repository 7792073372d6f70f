package serial

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlclient"
)

// Case returns a mismatch in the form that package repro reduces. ok is false if the mismatch is
// about the outcome of a commit, which no single session can repeat.
func (l *Log) Case(m *Mismatch, ref *Reference) (c repro.Case, ok bool) {
	if m.Want == nil && m.Got.Code != CodeInternal {
		return c, false
	}
	p := &probe{statement: *m.Statement, ref: ref, onReference: map[string]string{}}
	if m.Txn.Historical {
		p.statement.SQL = p.statement.referenceSQL()
	}
	// The dialect applies to all statements, and ValueVariables to those of one transaction. The other
	// settings only affect plans.
	committed, own := []string{"SET extra_float_digits = 1"}, []string(nil)
	for _, set := range m.Txn.Settings {
		if switchSettings(nil, []string{set}) != nil {
			continue
		}
		if strings.HasPrefix(set, "SET dialect") {
			committed = append(committed, set)
		} else {
			own = append(own, set)
		}
		p.onReference[set] = ""
	}
	var current []string
	for _, x := range l.preceding(m.Txn) {
		if script := p.record(x, nil); script != nil {
			committed, current = slices.Concat(committed, switchSettings(current, x.Settings), script), x.Settings
		}
	}
	committed = append(committed, switchSettings(current, m.Txn.Settings)...)
	earlier := p.record(m.Txn, m.Statement)
	c.Setups = [][]string{slices.Concat(committed, own, earlier), slices.Concat(committed, own, []string{"BEGIN"}, earlier)}
	p.onReference["BEGIN"] = ""
	c.Probe, c.Kind = p, failureKind(m.Got, m.Want)
	return c, true
}

// preceding returns the transactions that took effect before x, in serial order. Splits, relocations
// and statistics have no timestamp, so each is placed before the first later transaction.
func (l *Log) preceding(x *Txn) []*Txn {
	order := schedule(l.Txns)
	n := slices.IndexFunc(order, func(e entry) bool { return e.Txn == x })
	if n < 0 {
		_, n = concurrentEntries(order, x)
	}
	txns := lists.Map(order[:n], func(e entry) *Txn { return e.Txn })
	for _, other := range l.Txns {
		if other.Implicit && other.Commit.IsZero() && other.Returned < x.Invoked && other.Steps[0].Physical && other.Steps[0].Result != nil {
			i := slices.IndexFunc(txns, func(later *Txn) bool { return later.Invoked > other.Returned })
			if i < 0 {
				i = len(txns)
			}
			txns = slices.Insert(txns, i, other)
		}
	}
	return txns
}

// probe compares the result of a statement with that on the reference. It implements repro.Probe.
type probe struct {
	statement Statement
	ref       *Reference
	// onReference maps statements of the setup to the reference's text, or to "" if it skips them.
	// It runs all others as they are.
	onReference map[string]string
}

// record returns the statements of x before end that changed rows, the schema or its layout.
func (p *probe) record(x *Txn, end *Statement) (script []string) {
	for i := range x.Steps {
		s := &x.Steps[i]
		if &s.Statement == end || end != nil && x.Job == nil && (s.Result == nil || s.Result.Code == CodeInternal) {
			break
		}
		failed := s.Result != nil && s.Result.Failed() && x.Job == nil
		changesLayout := s.Physical && slices.Contains([]string{"ALTER", "ANALYZE", "CREATE"}, strings.Fields(s.SQL)[0])
		if failed || s.Undone || !changesLayout && (s.Physical || !s.Writes) {
			continue
		}
		if script = append(script, s.SQL); s.Physical {
			p.onReference[s.SQL] = ""
		} else if s.Reference != "" {
			p.onReference[s.SQL] = s.Reference
		}
	}
	return script
}

// failureKind is the same for two mismatches with the same pair of SQLSTATEs.
func failureKind(got, want *Result) string {
	if got.Code == CodeInternal || want.Code == CodeInternal {
		return CodeInternal
	}
	return got.Code + " against " + want.Code
}

// Run implements repro.Probe.
func (p *probe) Run(s repro.Session, setup []string) *repro.Failure {
	got := new(s.Exec(p.statement.SQL))
	f := &repro.Failure{Steps: []repro.Step{{SQL: p.statement.SQL, Name: "got"}}}
	if got.Code == CodeInternal {
		f.Kind, f.Why = CodeInternal, got.String()
		return f
	}
	want := p.expected(setup)
	if want == nil || want.Code == CodeInternal || planDependent(nil, &p.statement, want) || planDependent(nil, &p.statement, got) {
		return nil
	}
	problem := difference(&p.statement, got, want)
	switch {
	case problem == "":
		return nil
	case got.Failed() || want.Failed():
		f.Assertion = "code(got) = " + strconv.Quote(cmp.Or(want.Code, repro.Success))
		f.Codes = slices.DeleteFunc([]string{got.Code, want.Code}, func(code string) bool { return code == "" })
	case p.statement.Writes && got.Changed != want.Changed:
		f.Assertion = fmt.Sprint("affected(got) = ", want.Changed)
	case len(want.Rows) > sqlclient.MaxPrintedRows && len(got.Rows) != len(want.Rows):
		f.Assertion = fmt.Sprint("count(got) = ", len(want.Rows))
	default:
		f.Assertion = "got = " + repro.Literal(want.Lines())
		if unordered := (Statement{}); difference(&unordered, got, want) == "" {
			f.Assertion += " ordered"
		}
	}
	f.Kind, f.Why = failureKind(got, want), "the statement "+problem+" ("+p.ref.Name+")"
	return f
}

// expected returns the reference's result after the setup, or nil if the setup fails there.
func (p *probe) expected(setup []string) *Result {
	if p.statement.Physical {
		return &Result{}
	}
	setup = lists.Map(setup, func(sql string) string {
		if text, ok := p.onReference[sql]; ok {
			return text
		}
		return sql
	})
	return runScript(p.ref, slices.Concat([]string{p.ref.Plain}, setup, []string{p.statement.referenceSQL()}), true)
}

// Simplify implements repro.Probe.
func (p *probe) Simplify(accept func(repro.Probe) (accepted, more bool)) {
	s := p.statement
	if s.referenceSQL() != s.SQL || s.Change != nil || s.Physical {
		return
	}
	smith.ReduceText(s.SQL, func(sql string) (bool, bool) {
		smaller := *p
		smaller.statement.SQL, smaller.statement.Reference = sql, ""
		// The reducer removes ORDER BY only from the end of a query.
		order := strings.LastIndex(s.SQL, " ORDER BY ")
		smaller.statement.Ordered = s.Ordered && order >= 0 && strings.HasSuffix(sql, s.SQL[order:])
		return accept(&smaller)
	})
}
