package ddl

import (
	"errors"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Statement is the context of one DDL statement, or of one step of a job.
type Statement struct {
	// Catalog reads descriptors, including those that the statement has saved or previewed.
	Catalog *lookup.Catalog
	Session *lookup.Session
	Writer  Writer
	Runner  Runner
	Cascade Cascade
	// Regions are the regions in which the cluster has nodes, in order.
	Regions []string

	// Task and Txn are for rows and index entries. Descriptors go through Writer.
	Task  env.Task
	Txn   *kv.TxnHandle
	Sizes Sizes
	// Env and DB are nil if the node uses no descriptor leases. No statement is a job then.
	Env env.Process
	DB  *kv.DB

	// Job is the job that the statement starts or continues. If it is nil, the statement does all
	// its work in Txn.
	Job *records.Job
	// Retried is set if an earlier attempt of the transaction met a conflict.
	Retried bool
	// Attempts counts the earlier attempts of the job's step.
	Attempts int

	// Dropping has the routines and types whose dependents are being dropped. It breaks cycles.
	Dropping []catalog.ID
	// CascadeCopies is set if the index or constraint that is being dropped from partitions has CASCADE.
	CascadeCopies bool
}

// Writer collects the changes of a statement. Package schema implements it, and decides when they
// are stored and which leases must end first.
type Writer interface {
	// NewID returns an ID that no descriptor has had.
	NewID() (catalog.ID, error)
	// IsNew reports whether the transaction has created a descriptor.
	IsNew(id catalog.ID) bool
	// Modify returns a copy of a descriptor with its next version, for Save.
	Modify(id catalog.ID) (*records.Object, error)
	// Save makes a descriptor visible to the transaction now, and to others after the commit.
	Save(o *records.Object) error

	// SaveRole creates or replaces a role.
	SaveRole(r *catalog.Role) error
	// DeleteRole removes a role.
	DeleteRole(name string)

	// SetCounter buffers the counter of a sequence until WriteCounters or the end of the statement.
	SetCounter(sequence catalog.ID, value int64)
	// WriteCounters writes the buffered counters, so that nextval sees them.
	WriteCounters() error

	// Discard schedules the deletion of spans that are unreachable after the commit.
	Discard(spans ...keys.Span)
	// SplitAt schedules a range split for after the commit.
	SplitAt(k keys.Key)

	// CheckNoOlderLease returns *records.InUse if a node may still lease an older catalog version.
	CheckNoOlderLease(version int64) error
	// RequireNoLeases lets the job's step commit only while no node holds a descriptor lease.
	RequireNoLeases()
	// RecordBackfill reports to the session that the job starts its first pass over a table's rows.
	RecordBackfill(table catalog.ID)
}

// Cascade has the only calls that go against the order of imports. SQL objects depend on each other
// in cycles: dropping a type can drop a column, that a view, and that another type.
type Cascade interface {
	// DropTable drops a table, view or sequence. with lists those that the statement drops too.
	DropTable(t *catalog.Table, cascade bool, with []*catalog.Table) error
	// DropColumn drops a column of t, which the caller saves.
	DropColumn(t *catalog.Table, command *tree.DropColumn) error
	// DropIndex drops t.Indexes[at]. The caller saves t.
	DropIndex(t *catalog.Table, at int, cascade bool) error
	// DropRoutine drops a routine, unless it has been dropped already.
	DropRoutine(id catalog.ID, cascade bool) error
	// Propagate brings the descendants of a saved table up to date with it.
	Propagate(table catalog.ID) error
}

// SettingsRunner is a Runner with session variables.
type SettingsRunner interface {
	// ApplySettings sets variables until the transaction ends.
	ApplySettings(list [][2]string) error
	// CheckDefault returns the canonical name of the variable that s sets or resets, and the value,
	// if a new session can apply it.
	CheckDefault(s *tree.Set) (catalog.Field, error)
}

// Runner runs statements in the transaction of a schema change: to validate, to compute and to copy rows. The
// transaction sees what was written before each of them.
type Runner interface {
	// Run runs a statement as root and hands out the rows it gives.
	Run(sql string, fn func(b *types.Batch) error) error
	// Prepare fails if a statement's names and types do not fit.
	Prepare(sql string) error
	// Describe tells the columns of a query, and which descriptors it uses.
	Describe(q *tree.Select) (names []string, cols []*types.Type, uses []catalog.ID, err error)
	// Settings returns the session variables that decide what expressions mean.
	Settings() (eval *scalar.Settings, nullsLast bool)
	// Notice passes a notice on to the client.
	Notice(format string, args ...any)
	// Within has what Run reads of a table's primary index end at a span of keys; an empty one undoes that.
	Within(table catalog.ID, s keys.Span)
	// RunAs is like Run, with the privileges and policies of a user.
	RunAs(user, sql string, fn func(b *types.Batch) error) error
}

// RunnerAs returns a Runner whose Run has the privileges and policies of a user.
func RunnerAs(r Runner, user string) Runner { return userRunner{r, user} }

type userRunner struct {
	Runner
	user string
}

func (r userRunner) Run(sql string, fn func(b *types.Batch) error) error {
	return r.RunAs(r.user, sql, fn)
}

// ErrWhole means that a statement cannot be a job. The session runs it again as one transaction.
var ErrWhole = errors.New("the change is made in one transaction")
