package alwaysjudge

import (
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/sim"
	"simulacrum/simtest/run"
)

// Check is the name of the verdict on invariants.
const Check = "always"

// Evaluations sums up the evaluations of one invariant in a run.
type Evaluations struct {
	BrokenAt   *sim.Time // nil if it has always held
	Err        error     // why it could not be evaluated, or nil
	Constant   bool      // its result depends on no table
	AlwaysTrue bool      // see SelectsOnlyTrue
	NoRows     bool      // it computes a condition for each row, and has never returned one
	Written    int       // the commits after the set-up that wrote its tables
	Changed    int       // at least so many of them changed a value that it reads
	Unchanged  []string  // see Reads.Sum
	Faulted    bool      // the run had a fault
	// Declined and Discarded are the results of Inserts.Reached, if its tables have always been empty.
	Declined, Discarded int
	// Gap describes the commits after which it was not evaluated, or is "". GapRemedy is optional.
	Gap, GapRemedy string
}

// The remedies for an invariant on data that the run has left alone.
const (
	addWrites    = "add statements that write to them in the same database, or remove it. To record errors in a table, always send INSERT ... SELECT ... WHERE"
	changeValues = "check that the statements find these rows and assign other values"
)

// IsUntouched reports whether an invariant is untested only because no commit has changed what it reads.
// Go tests share their configuration, so such an invariant may be that of another test.
func IsUntouched(e run.Evidence) bool { return e.Remedy == addWrites || e.Remedy == changeValues }

// NullHint explains an invariant whose result has a NULL.
const NullHint = "An aggregate of no rows is NULL. If the table may be empty here, add HAVING count(*) > 0, or load it in the set-up."

// Evidence returns whether the run could have broken the invariant, and whether that was evaluated
// throughout.
func (e Evaluations) Evidence() run.Evidence {
	const unchanged = "no commit changed the tables that it reads, apart from any set-up"
	stayedEmpty := !e.NoRows && e.Changed == 0 && e.Gap == ""
	neverChanged := "no commit changed a value that it reads"
	if len(e.Unchanged) > 0 {
		neverChanged = "no commit changed what it reads of " + strings.Join(e.Unchanged, ", ")
	}
	var out run.Evidence
	switch {
	case e.BrokenAt != nil:
		out = run.Met("broken at " + e.BrokenAt.String())
	case e.Err != nil:
		out = run.Evidence{Status: run.StatusUnknown, Text: e.Err.Error(), Remedy: "correct the query"}
	case e.Constant:
		out = run.Unmet("its result depends on no table", "query the tables that the clients write")
	case e.AlwaysTrue:
		out = run.Unmet("it can only return true or no row, and both pass", "select the condition itself, instead of testing it in WHERE")
	case stayedEmpty && e.Declined > 0:
		out = run.Met("its table stayed empty, although the clients reached the condition of an insert")
	case stayedEmpty && e.Discarded > 0: // it warns, since the inserts may fail by mistake
		text := "its table stayed empty, because " + checker.Plural(e.Discarded, "insert") + " failed or rolled back"
		out = run.Evidence{Status: run.StatusPartlyMet, Text: text, Remedy: "check that this is intended"}
	case e.Written == 0 && e.Faulted: // a fault may have stopped the writers
		out = run.NotThisRun(unchanged, addWrites)
	case e.Written == 0:
		out = run.Unmet(unchanged, addWrites)
	case e.NoRows: // whether a row qualifies may depend on the seed
		out = run.NotThisRun("it never returned a row, so its condition was never computed", "correct its WHERE clause, or write SELECT false if any row is a violation")
	case e.Changed == 0: // another seed may draw other rows or branches
		out = run.NotThisRun(neverChanged, changeValues)
	case e.Gap != "": // a migration may cause this on purpose
		out = run.Evidence{Status: run.StatusPartlyMet, Text: e.Gap, Remedy: e.GapRemedy}
	case len(e.Unchanged) > 0:
		out = run.Evidence{Status: run.StatusPartlyMet, Text: neverChanged}
	default:
		out = run.Met("held after at least " + checker.Plural(e.Changed, "commit") + " that changed values that it reads")
	}
	out.Check = Check
	return out
}

// SelectsOnlyTrue reports whether each result of a query is the constant true, which no data can break.
func SelectsOnlyTrue(query string) bool {
	all, err := parser.Parse(query)
	if err != nil || len(all) != 1 {
		return false
	}
	root, isQuery := all[0].Tree.(*tree.Select)
	if !isQuery {
		return false
	}
	core, isPlain := root.Body.(*tree.SelectCore)
	return isPlain && len(core.Items) > 0 && !slices.ContainsFunc(core.Items, func(item tree.SelectItem) bool {
		literal, isLiteral := item.X.(*tree.BoolLit)
		return !isLiteral || !literal.Value
	})
}
