package recorded

import (
	"cmp"
	"math/big"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/plant"
)

// Options say what is known of a history beside its operations.
type Options struct {
	// Partial: the history comes from another tool, so its keys may have been loaded before the test.
	Partial bool
	// Incomplete: the history is known to lack operations (-partial true). No model reports a
	// violation that a missing operation could explain. It implies Partial.
	Incomplete bool
	// Initial is the value of every key before the first write, in EDN; empty means absent (-initial).
	Initial string
	// Total is the sum of a bank's accounts (-total). If it is nil, the first read of all accounts sets it.
	Total *big.Rat
	// Duplicates permits a read of a set to have an element twice (-duplicates).
	Duplicates bool
	// Waive names the topics that may stay unjudged (-waive).
	Waive checker.Waivers
	// NoRealTime: transactions need a serial order alone, which may run against real
	// time and sessions.
	NoRealTime bool
	// Consistency names the consistency models that transactions must satisfy, as Elle
	// calls them (-consistency and -consistency-models); none means the default.
	Consistency Names
	// Anomalies names anomalies to forbid: in addition to the models of Consistency, or, if there
	// are none, as the only ones. A name after a minus sign is allowed (-anomalies).
	Anomalies Names
	// Skewed: clocks of the database were out of bounds. Then reads may be stale.
	Skewed bool
	// Steps bounds the search for an order of the operations on one key, for each 1,000 of them;
	// 0 means DefaultSteps.
	Steps int
	// MinReadBack, if HasMinReadBack is set, is the percentage of acknowledged writes that must be read
	// back for a pass (-min-read-back). Zero also accepts failed final reads.
	MinReadBack    float64
	HasMinReadBack bool

	named bool // the user chose the models of Consistency
	own   bool // the history is one of ours: sessions are those of ownSession
	// extra are the anomalies that are forbidden in addition to the models of Consistency.
	extra   Names
	initial *history.Value // parsed
	// loaded has the values that single keys are assumed to start with.
	loaded map[string]history.Value
	// missingIncrements lifts the upper bound on the reads of a counter.
	missingIncrements bool
	// sessionsOnly is set if the times of the history give only the order within each session.
	sessionsOnly bool
}

// DefaultMinReadBack is the default of Options.MinReadBack.
const DefaultMinReadBack = plant.DefaultMinReadBack

func (o *Options) minReadBack() float64 {
	if o.HasMinReadBack {
		return o.MinReadBack
	}
	return DefaultMinReadBack
}

// initialValue returns the initial value of each key, or nil if keys start absent.
func (o *Options) initialValue() func(key string) history.Value {
	switch {
	case o.initial != nil:
		return func(string) history.Value { return *o.initial }
	case len(o.loaded) > 0:
		return func(key string) history.Value { return cmp.Or(o.loaded[key], history.NoKey()) }
	}
	return nil
}

// Names are names with commas between them.
type Names string

// And adds names behind those that there are.
func (n Names) And(more ...string) Names {
	return Names(strings.Join(append(n.List(), more...), ","))
}

// List is nil if there are none.
func (n Names) List() []string {
	if n == "" {
		return nil
	}
	return strings.Split(string(n), ",")
}

// DefaultSteps decides all histories of the public test suites with a margin, and
// ends within some seconds.
const DefaultSteps = 5_000_000
