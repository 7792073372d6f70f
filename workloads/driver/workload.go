package driver

import (
	"math/rand/v2"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/sim/space"
)

// Workload is one run's worth of work for all clients. It holds state that the
// clients share outside of the database (which values are taken), so each run
// makes its own, and it is used from one simulation alone.
type Workload interface {
	// Name is what scenarios call it.
	Name() string
	// Splits are the keys at which the cluster should split its ranges beforehand:
	// no batch of the workload crosses one.
	Splits() [][]byte
	// Setup writes what must be there before the clients begin. One client does it,
	// before the first fault.
	Setup(t env.Task, c *Client) error
	// Run is the loop of one client. It returns when c.Done says so, or its task
	// ends with the client's process; a later incarnation calls Run again.
	Run(t env.Task, c *Client)
	// Final writes to and reads from all that the workload has, after everything
	// healed. It tries until it succeeds or the task's deadline passes. Some client
	// of each region does it.
	Final(t env.Task, c *Client) Final
	// Check judges the history of the whole run.
	Check(h *history.History, ctx Context) []checker.Verdict
	// Registers are the options under which Check judges registers; without Keys if
	// the workload has none.
	Registers(ctx Context) checker.Options
	// Universe lists the keys as histories call them, sorted.
	Universe() []string
}

// Authenticating is a Workload for a cluster that requires passwords from PostgreSQL clients.
type Authenticating interface{ RequiresPasswords() }

// Client is one incarnation of a client and its means.
type Client struct {
	KV
	Recorder *history.Recorder
	Rand     *rand.Rand
	// Now is true virtual time since the run began, in nanoseconds: the clock of
	// histories, which no process can read.
	Now func() int64
	// Events returns the number of the event that is being executed. It may be nil.
	Events func() uint64
	// Done says that the client should stop after its present operation.
	Done func() bool
	// Region is the number of the client's region among Regions, from 0. Without Regions it is not known.
	Region, Regions int

	// Purpose is recorded with each operation that the client begins.
	Purpose history.Purpose

	// Spaces counts the cells that the client fills. It may be nil.
	Spaces *space.Set
	// Excuses receives the errors that the client tolerates. It may be nil.
	Excuses *excuse.Ledger
	// Seed is that of the run. It lets consecutive seeds take different parts of a space.
	Seed uint64
	// Progress, if not nil, restarts the time limit of Workload.Final, or before that the one for
	// reaching a Quota. A workload calls it when a finite backlog that it waits for has shrunk.
	Progress func()
	// Away, if not nil, is called with each time in which the client chooses to keep others waiting.
	Away func(from, to int64)
	// PausedInRetry, if not nil, records a pause between two statements of a retried transaction.
	PausedInRetry func(from, to int64)

	// Bursts shape the client's pauses: see Pause.
	Bursts Bursts

	PastTimestamps []history.Timestamp // of its last operations, the newest last
	pacer          pacer
}

// Invoke records the start of an operation at the client's gateway.
func (c *Client) Invoke(actions ...history.Action) *history.Op {
	op := c.Recorder.Invoke(c.Name(), c.Gateway(), c.Now(), actions...)
	op.Purpose = c.Purpose
	return op
}

// NoteEvent stores the number of the present event, unless one is stored already. A check that
// names no operation uses it to say where it first saw a violation.
func (c *Client) NoteEvent(first *uint64) {
	if *first == 0 && c.Events != nil {
		*first = c.Events()
	}
}

// txns is the endpoint as workloads of transactions need it: one without is a
// mistake of whoever put the run together.
func (c *Client) txns() Txns { return c.KV.(Txns) }

// Final is how the end of a run went.
type Final struct {
	// Slots counts the parts of the key space, Served those that answered a write
	// and a read of everything in them.
	Slots, Served int
	// Longest is for how long a part had to be asked until it had answered, Slowest which.
	Longest time.Duration
	Slowest string
	// Missing names the first part that did not answer, and LastError says why.
	Missing, LastError string
}

// Context is what a Check knows beside the history.
type Context struct {
	// Skewed: clocks came further apart than max_offset.
	Skewed bool
	// Versions are those that the database applied, or nil if nobody collected them.
	Versions []checker.Version
	// Excuses counts the differences that checks tolerate. It may be nil.
	Excuses *excuse.Ledger
}
