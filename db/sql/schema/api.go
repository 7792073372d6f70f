package schema

import (
	"errors"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/databases"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// This file exports the types, constants and functions of the internal packages that other packages need.

type (
	// Session has the session variables on which names and privileges depend.
	Session = lookup.Session
	// Virtual provides the computed tables. Package virtual implements it.
	Virtual = lookup.Virtual
	// Runner runs statements in the transaction of a schema change.
	Runner = ddl.Runner
	// SettingsRunner is a Runner with session variables.
	SettingsRunner = ddl.SettingsRunner
	// CheckRunners run queries in the ways that the kinds of plan.CheckKind require.
	CheckRunners = validate.CheckRunners
	// AvailableExtension describes an extension that CREATE EXTENSION accepts.
	AvailableExtension = databases.AvailableExtension
	// ShownZone is a row of SHOW ZONE CONFIGURATION.
	ShownZone = regions.ShownZone
	// ClusterSetting is a cluster setting that does not have its default.
	ClusterSetting = records.ClusterSetting
	// Job is the record of a schema change that takes several transactions.
	Job = records.Job
	// JobFailure is the stored error of a job.
	JobFailure = records.JobFailure
	// InUse is the error of a step that must wait for older leases: see Cache.Await.
	InUse = records.InUse
)

// The states of a job. The last three are final.
const (
	JobRunning   = records.JobRunning
	JobReverting = records.JobReverting
	JobPaused    = records.JobPaused
	JobSucceeded = records.JobSucceeded
	JobFailed    = records.JobFailed
	JobCanceled  = records.JobCanceled
)

// The names and IDs that every cluster has.
const (
	Root             = records.Root
	Admin            = records.Admin
	System           = records.System // the database
	DefaultDB        = records.DefaultDB
	FirstID          = records.FirstID // of the descriptors that users create
	DefaultExtension = databases.DefaultExtension
)

// BeatEvery is the interval between the heartbeats of a job's holder.
const BeatEvery = records.BeatEvery

var (
	// ErrWhole means that a statement cannot be a job, and must run as one transaction.
	ErrWhole = ddl.ErrWhole
	// ErrAlone means that no node may hold a lease when the change commits: see Cache.Claim.
	ErrAlone = errors.New("the change needs all leases on descriptors to be given back")
	// ErrNotHeld means that another node holds a job, or that it is paused or has ended.
	ErrNotHeld = records.ErrNotHeld
)

// AvailableExtensions returns the extensions that exist, with PostgreSQL 15's versions.
func AvailableExtensions() []AvailableExtension { return databases.AvailableExtensions() }

// JobRecords returns the span that holds the records of all jobs. DecodeJob reads them.
func JobRecords() keys.Span { return records.JobRecords() }

// Beat writes the heartbeat of a job's holder.
func Beat(t env.Task, db *kv.DB, clock *hlc.Clock, id int64, holder string) error {
	return records.Beat(t, db, clock, id, holder)
}

// Unfinished lists the jobs whose holders are silent, or whose time has come, and says in how long the next may be among them; 0: there
// are no others.
func Unfinished(t env.Task, db *kv.DB, clock *hlc.Clock) (silent []int64, next time.Duration, err error) {
	return records.Unfinished(t, db, clock)
}

// ReadJob returns the record of a job, or nil if there is none.
func ReadJob(t env.Task, tx *kv.TxnHandle, id int64) (*Job, error) { return records.ReadJob(t, tx, id) }

// Jobs reads the records of all jobs, by ID.
func Jobs(t env.Task, tx *kv.TxnHandle) ([]*Job, error) { return records.Jobs(t, tx) }

// Take makes a node the holder of a job whose holder is silent.
func Take(t env.Task, tx *kv.TxnHandle, id int64, holder string) error {
	return records.Take(t, tx, id, holder)
}

// Ask cancels, pauses or resumes a job, as verb says. works reports whether node has become its
// holder.
func Ask(t env.Task, tx *kv.TxnHandle, id int64, verb, node string, may func(owner string) bool) (works bool, err error) {
	return records.Ask(t, tx, id, verb, node, may)
}

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return ddl.Knobs() }

// RegionStart returns the key with which the rows of a region begin in an index, or all rows if the
// table has no region of that name.
func RegionStart(t *catalog.Table, x *catalog.Index, region string) keys.Key {
	return regions.RegionStart(t, x, region)
}

// Storable fails if an expression has a part that needs a query around it: a column, a subquery, an aggregate or a window function.
func Storable(x tree.Expr, where string) error { return sqltext.Storable(x, where) }

// PrivilegeNames lists the privileges of a set by name, without those that others include; of all of them it is ALL.
func PrivilegeNames(p catalog.Privileges) []string { return lookup.PrivilegeNames(p) }

// PrivilegesOf returns the set of privileges with the given names, in upper case.
func PrivilegesOf(names []string) (p catalog.Privileges, err error) {
	return lookup.PrivilegesOf(names)
}

// IsCompact reports whether a record has the form of version 2.
func IsCompact(record []byte) bool { return records.IsCompact(record) }

// RecordSpans returns the spans that hold the records of the catalog, in order.
func RecordSpans() (spans []keys.Span) { return records.RecordSpans() }

// RecordJSON returns a record of either form as canonical JSON, for checks. It fails unless this build
// can read all of it.
func RecordJSON(k keys.Key, value []byte) ([]byte, error) { return records.RecordJSON(k, value) }

// DecodeJob decodes a value of JobRecords.
func DecodeJob(value []byte) (*Job, error) { return records.DecodeJob(value) }

// TruncateName returns a name as the PostgreSQL dialect stores it.
func TruncateName(name string) string { return lookup.TruncateName(name) }

// WithoutDatabase returns the query of a view with the database removed from the names of its
// tables, so that a dump can be restored into another database.
func WithoutDatabase(query, database string) string { return sqltext.WithoutDatabase(query, database) }

// RewriteCalls returns a stored text in which rename has replaced the name of each called function.
func RewriteCalls(text string, rename func(name []string) []string) string {
	return sqltext.RewriteCalls(text, rename)
}

// SequenceKey holds the last value that a sequence gave, or the one before its first, as kv.Increment counts.
func SequenceKey(id catalog.ID) keys.Key { return records.SequenceKey(id) }

// Count decodes the value of a counter.
func Count(b []byte) int64 { return records.Count(b) }

// Counter encodes a number as kv.Increment stores it.
func Counter(v int64) []byte { return records.Counter(v) }
