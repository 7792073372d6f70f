package exec

import (
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Context is what the operators of one statement share.
type Context struct {
	Task   env.Task
	Env    env.Env // whose work, memory and disk the statement uses
	Eval   *scalar.Context
	Txn    *kv.TxnHandle
	Budget *Budget
	// LockTimeout is how long to wait for any one lock; 0: as long as it takes.
	LockTimeout time.Duration
	// Virtual computes the rows of a table that is not stored, with all its columns.
	Virtual func(t *catalog.Table) ([][]types.Datum, error)
	// VirtualColumns replaces Virtual, unless it is nil. It receives the positions of the columns that
	// are read, and may leave the others NULL.
	VirtualColumns func(t *catalog.Table, columns []int) ([][]types.Datum, error)
	// VirtualIndexes finds rows of such tables by a key. It may be nil.
	VirtualIndexes VirtualIndexes
	// Within has scans of a table's primary index end at a span.
	Within Within
	Divided
	// Measure collects what EXPLAIN ANALYZE shows; nil: nothing is measured.
	Measure map[plan.Node]*Measured
	// Deferred collects the violations of deferred constraints; nil: all are checked at once.
	Deferred *DeferredChecks
	// Triggers runs trigger functions. It may be nil if no table has triggers.
	Triggers TriggerHost
	// SharedQueue is set if the plan is one of several that make up a statement, as in COPY. The
	// caller then fires the AFTER triggers.
	SharedQueue *TriggerQueue
	// Sizes overrides the knobs of Env unless it is zero.
	Sizes Sizes
	// SpillBytes overrides Sizes.SpillBytes unless it is 0.
	SpillBytes int64
	// TempFS holds the spill files if there is no Env. Without either, operators cannot spill.
	TempFS vfs.FS
	// Caller is the statement that has called the routine to which this one belongs, or nil.
	Caller *Context
	// Demand is how many more rows the consumer is sure to read, or 0 if it reads all. No more than
	// that are locked at a time.
	Demand int64
	// ProbeReads makes scans wait for uncommitted rows; see plan.UniqueCheck.
	ProbeReads bool

	txnSnapshot   hlc.Timestamp   // set before readLatest first leaves it
	noWait        bool            // locks and writes fail instead of waiting; see rowLoop.runBatch
	probeArbiters bool            // see newLockRows
	inWith        int             // how many WITH queries are being computed
	writtenInWith map[rowKey]bool // see changedInWith

	virtualScans map[*plan.VirtualScan]*virtualScan // the operator that was built last for each node

	verifiers map[plan.Node]func(*plan.Base) plan.Verifier // of the running plan

	resultBytes int64     // see RetainResult
	mutations   []*mutate // that have started and not finished
	buffers     map[plan.BufferID]*spool
	subs        map[*plan.Subplan]*kept
	subBytes    int64
	dependents  map[plan.BufferID][]*kept // subquery results by the buffers that they read
	filling     []*kept                   // subquery results that are being computed, the innermost last
	lasting     []*spool                  // buffers that checks read after the statement's own operators
	files       int                       // names of spill files are numbered
	charged     int                       // rows since other tasks were let in

	repeated   int // parts of the plan are being built again and again: keep what is compiled
	programs   map[program]*scalar.Program
	hasRead    map[plan.Node]bool // see pageSizes
	commitWith *plan.Mutate       // its last write commits the transaction

	uses        []plan.Version  // of the plans that have started
	writing     bool            // a plan that writes rows is running
	modified    map[rowKey]bool // see checkUnmodified
	modifiedLog []rowKey        // the keys of modified, oldest first
	ranNested   bool            // a routine may have changed the rows that the statement wrote
	ownQueue    TriggerQueue
}

// Within is a part of the primary index of a table.
type Within struct {
	Table catalog.ID // 0: none
	Span  keys.Span
}

// cut leaves out what lies outside of the part.
func (w *Within) cut(n *plan.Scan, spans []keys.Span) ([]keys.Span, error) {
	if w.Table != n.Table.ID || len(w.Span.EndKey) == 0 {
		return spans, nil
	}
	if n.Index.ID != n.Table.Primary().ID {
		return nil, sqlstate.New(sqlstate.Internal, "a part of table %q is read by index %q", n.Table.Name, n.Index.Name)
	}
	var out []keys.Span
	for _, s := range spans {
		if s, ok := s.Intersect(w.Span); ok {
			out = append(out, s)
		}
	}
	return out, nil
}

// Measured is what one node of a plan did.
type Measured struct {
	Rows    int64
	Batches int64
	Spilled int64          // bytes written to files
	Nanos   int64          // by the node's monotonic clock, with the nodes below
	Parts   []MeasuredPart // of a Gather
}

// Budget is the memory that a statement may hold, in bytes.
type Budget struct {
	Limit int64
	used  int64
	most  int64
}

// Used returns the amount that is held now. It is 0 after a statement, even a failed one.
func (b *Budget) Used() int64 { return b.used }

// rowsAtOnce is how many rows pass through operators before other tasks of the node are let in: about a millisecond of work.
const rowsAtOnce = 10_000

// grow accounts n more bytes and reports whether the budget allows them. They are accounted in any case; the caller
// makes room or fails.
func (c *Context) grow(n int64) bool {
	c.Budget.used += n
	c.Budget.most = max(c.Budget.most, c.Budget.used)
	if c.Env != nil {
		c.Env.Memory(n)
	}
	return c.Budget.used <= c.Budget.Limit
}

// exceedsAlone reports whether an operator that cannot spill holds more than the whole budget. It must
// not fail earlier, because an input that can spill first uses up all that is free.
func (c *Context) exceedsAlone(held int64) bool { return held > c.Budget.Limit }

// overdraft is the least amount by which operators that have stopped taking on new keys, but
// cannot spill what they hold, may exceed the budget. It covers the batch that crossed the limit.
const overdraft = 4 << 20

// overdrawn reports whether an operator that holds the given bytes and cannot spill them must fail.
func (c *Context) overdrawn(held int64) bool {
	return held-c.Budget.Limit > max(c.Budget.Limit, overdraft)
}

func (c *Context) shrink(n int64) {
	c.Budget.used -= n
	if c.Env != nil {
		c.Env.Memory(-n)
	}
}

// worked charges rows, and lets other tasks in from time to time.
func (c *Context) worked(rows int) error {
	if c.Task == nil {
		return nil
	}
	if err := c.Task.Err(); err != nil {
		return err
	}
	if c.Wanted != nil {
		if err := c.Wanted(); err != nil {
			return err
		}
	}
	c.Env.Charge(env.ClassRow, int64(rows))
	c.charged += rows
	if c.charged < rowsAtOnce {
		return nil
	}
	c.charged = 0
	return c.Task.Sleep(0)
}

func errMemory(what string, budget int64) error {
	return sqlstate.New(sqlstate.OutOfMemory, "%s needs more memory than a statement may use (%.6g MiB)", what, float64(budget)/(1<<20)).
		WithHint("Raise work_mem, or ask for fewer rows.")
}

func errCascades(constraint string) error {
	return sqlstate.New(sqlstate.ProgramLimitExceeded, "foreign keys cascade through more than %d statements, the last by constraint %q", mostCascades, constraint)
}
