package driver

import (
	"fmt"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// Definition describes a workload to the registry in package workloads.
type Definition struct {
	// Name is the workload's name in scenarios, and Doc describes it in one line.
	Name, Doc string
	// Transactional is set if the clients run transactions.
	Transactional bool
	// SQL is set if the clients must implement the interface SQL.
	SQL bool
	// ChangesSchema is set if the clients change the schema or lock tables during faults. Those
	// statements wait longer for a lost node than others do.
	ChangesSchema bool
	// Reads lists the keys and tables of [workload] that it uses, space-separated. A scenario that sets
	// another one gets a warning.
	Reads string
	// Inputs returns the files that it reads besides those that the scenario names. It may be nil.
	Inputs func() ([]string, error)
	// New creates the workload for one run. It fails if the parameters do not suit it.
	New func(b *Base) (Workload, error)
}

// Parts of Definition.Reads, for the keys that shared code uses.
const (
	ReadsHotKeys  = " keys hot hot-percent "     // HotOr
	ReadsTxn      = " think txn.commit-wait "    // Transactional
	ReadsPriority = " txn.low txn.high "         // DrawPriority
	ReadsLocks    = " txn.shared txn.exclusive " // DrawLock
	// ReadsPlan is for DrawPlan.
	ReadsPlan = ReadsTxn + ReadsPriority + "txn.past txn.read-only txn.ops txn.nested txn.long txn.pause txn.fixed txn.vanish txn.away txn.patient "
)

// NewBase returns the shared state of one run of the named workload. Parameters that are zero
// get their defaults.
func NewBase(name string, p Params) *Base {
	return &Base{Params: p.fill(), WorkloadName: name, Succeeded: map[string]int{}, StatementsByCommit: map[history.Timestamp][]string{}}
}

// Name implements Workload.
func (b *Base) Name() string { return b.WorkloadName }

// Splits is the default for Workload.Splits: one range for each slot.
func (b *Base) Splits() [][]byte { return SplitsOf(b.Slots) }

// Setup is the default for a Workload or Script that needs no initial data.
func (*Base) Setup(env.Task, *Client) error { return nil }

// Sweep is the default for a Script that has no keys to read at the end.
func (*Base) Sweep(int) []Step { return nil }

// Scripted returns a Definition.New for a workload whose transactions come from a Script.
func Scripted[S Script](newScript func(b *Base) S) func(b *Base) (Workload, error) {
	return func(b *Base) (Workload, error) {
		s := newScript(b)
		b.wanted = s.Wants()
		return &Transactional{Base: b, Script: s}, nil
	}
}

// RequireKeys wraps a Definition.New so that it refuses fewer than n keys. The noun says what a
// key stands for in the workload.
func RequireKeys(n int, noun string, create func(b *Base) (Workload, error)) func(b *Base) (Workload, error) {
	return func(b *Base) (Workload, error) {
		if b.Keys < n {
			return nil, fmt.Errorf("keys = %d: the workload %q needs at least %d %s", b.Keys, b.WorkloadName, n, noun)
		}
		return create(b)
	}
}
