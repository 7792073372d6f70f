package records

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

// Job is a change of the schema that takes several transactions. Each moves the record with what it does, so any node can go on
// from there.
type Job struct {
	ID   int64
	Kind string // as SHOW JOBS names it
	Text string // the statement
	User string
	// Settings are the session variables on which the meaning of the statement's expressions depends.
	Settings [][2]string `json:",omitempty"`
	Tables   []catalog.ID
	Status   JobStatus
	Created  int64 // microseconds since 1970 UTC
	Ended    int64 // 0: not yet

	// Holder is the incarnation of the node that works on it. No other may change the record, except to take over or to ask for something.
	Holder string
	// Back says that the job takes away what it has made, or what it is to drop.
	Back bool
	// Filled says that the rows that were there before it are in its indexes, and have values in its columns.
	Filled bool
	// Resume is the key in the table's primary index at which filling resumes; nil: the beginning. A job
	// with two passes gives it the prefix of another index (see package steps).
	Resume keys.Key
	Rows   int64 // the number of rows that the job, or its current pass, has been through
	// MaxRows limits the rows of a backfill step after conflicts, or is 0.
	MaxRows int  `json:",omitempty"`
	Valid   bool // its constraints hold for all rows
	// AddsForeignKey is set if the job adds a foreign key, and perhaps an index for it.
	AddsForeignKey bool `json:",omitempty"`
	// Emptied says that no row has a value any more in the columns that go.
	Emptied bool
	Empties bool // that is under way
	// Garbage is what is still to be deleted, and Dropped the descriptors that go after it.
	Garbage []keys.Span
	Dropped []catalog.ID

	Replace *Replacement // of parts of the table by what it fills; nil: none
	Name    string       // of the new primary key

	Failure *JobFailure // why it goes back, or went

	storedAsJSON bool // the record that was read has the form of version 1
}

// Fills reports whether the next step will most likely read and write rows alone.
func (j *Job) Fills() bool {
	return j.Kind == GarbageJob && len(j.Garbage) > 0 || !j.Back && !j.Filled || j.Back && j.Empties && !j.Emptied
}

// Progress returns what a job that has not ended does, for people; "": there is nothing to say.
func (j *Job) Progress() string {
	switch {
	case j.Status.Ended():
		return ""
	case j.Kind == GarbageJob && j.Holder == "":
		return "waits for the GC TTL"
	case j.Kind == MigrationJob && j.Filled:
		return "waits for all nodes to activate the version"
	case j.Rows > 0:
		return fmt.Sprintf("has been through %d rows", j.Rows)
	}
	return ""
}

// JobStatus is how far a job is.
type JobStatus string

// The states of jobs. The first three may change.
const (
	JobRunning   JobStatus = "running"
	JobReverting JobStatus = "reverting"
	JobPaused    JobStatus = "paused"
	JobSucceeded JobStatus = "succeeded"
	JobFailed    JobStatus = "failed"
	JobCanceled  JobStatus = "canceled"
)

// Ended reports whether nothing changes any more.
func (s JobStatus) Ended() bool { return s == JobSucceeded || s == JobFailed || s == JobCanceled }

// JobFailure is the error that clients are told.
type JobFailure struct {
	Code                                       sqlstate.Code
	Message, Detail, Hint, Table, Column, Name string
}

// Err returns the error of a job that has ended without success, or nil.
func (j *Job) Err() error {
	f := j.Failure
	if f == nil || j.Status == JobSucceeded {
		return nil
	}
	err := sqlstate.New(f.Code, "%s", f.Message)
	err.Detail = f.Detail
	err.Hint = f.Hint
	err.Table = f.Table
	err.Column = f.Column
	err.Constraint = f.Name
	return err
}

// Fail records an error, and makes the job revert its changes.
func (j *Job) Fail(err error) {
	e := sqlstate.As(err)
	j.Failure = &JobFailure{Code: e.Code, Message: e.Message, Detail: e.Detail, Hint: e.Hint, Table: e.Table, Column: e.Column, Name: e.Constraint}
	j.Back = true
	j.Status = JobReverting
}

const JobTable catalog.ID = 8

// beatsIndex of JobTable has a row for each job that has not ended.
const beatsIndex = 2

// JobRecords returns the span that holds the records of all jobs. DecodeJob reads them.
func JobRecords() keys.Span { return RecordSpan(JobTable) }

// JobKey returns the key of a job's record.
func JobKey(id int64) keys.Key { return SystemKey(JobTable, catalog.ID(id)) }

// BeatKey returns the key of a job's heartbeat.
func BeatKey(id int64) keys.Key {
	k, _ := row.EncodeKey(keys.IndexPrefix(uint64(JobTable), beatsIndex), nil, types.Int(id), false)
	return k
}

// Heartbeat records the time until which a job's holder is considered alive.
type Heartbeat struct {
	ID      int64
	Holder  string
	Expires hlc.Timestamp
}

// BeatEvery is how often the holder of a job says that it is alive. Another node takes over when it has not for BeatsLast.
const (
	BeatEvery = 3 * time.Second
	BeatsLast = 10 * time.Second
)

// Beat writes the heartbeat of a job's holder.
func Beat(t env.Task, db *kv.DB, clock *hlc.Clock, id int64, holder string) error {
	b, err := json.Marshal(&Heartbeat{id, holder, clock.Now().Add(BeatsLast)})
	if err == nil {
		_, err = db.Put(t, BeatKey(id), b)
	}
	return err
}

// Unfinished lists the jobs whose holders are silent, or whose time has come, and says in how long the next may be among them; 0: there
// are no others.
func Unfinished(t env.Task, db *kv.DB, clock *hlc.Clock) (silent []int64, next time.Duration, err error) {
	prefix := keys.IndexPrefix(uint64(JobTable), beatsIndex)
	rows, err := db.Scan(t, prefix, prefix.PrefixEnd(), 0)
	if err != nil {
		return nil, 0, err
	}
	now := clock.Present()
	for _, r := range rows {
		var b Heartbeat
		if err := json.Unmarshal(r.Value, &b); err != nil {
			return nil, 0, err
		}
		if in := time.Duration(b.Expires.Wall - now.Wall); b.Expires.Less(now) {
			silent = append(silent, b.ID)
		} else if next == 0 || in < next {
			// 0 would mean that there is no such job.
			next = max(in, 1)
		}
	}
	return silent, next, nil
}

// ReadJob returns the record of a job, or nil if there is none.
func ReadJob(t env.Task, tx *kv.TxnHandle, id int64) (*Job, error) {
	v, err := tx.Get(t, JobKey(id))
	if err != nil || !v.Exists {
		return nil, err
	}
	return DecodeJob(v.Bytes)
}

// Jobs reads the records of all jobs, by ID.
func Jobs(t env.Task, tx *kv.TxnHandle) ([]*Job, error) {
	span := JobRecords()
	rows, err := tx.Scan(t, span.Key, span.EndKey, 0)
	if err != nil {
		return nil, err
	}
	var all []*Job
	for _, r := range rows {
		j, err := DecodeJob(r.Value)
		if err != nil {
			return nil, err
		}
		all = append(all, j)
	}
	return all, nil
}

// JobWrites returns the requests that store the record, and that remove the heartbeat of an ended or paused job. The record keeps
// its form, because Take and Ask do not read the cluster version.
func JobWrites(j *Job) ([]kv.Request, error) {
	form := EncodeRecord
	if j.storedAsJSON {
		form = Encode
	}
	b, err := form(j)
	all := []kv.Request{&kv.PutRequest{Key: JobKey(j.ID), Value: b}}
	if j.Status.Ended() || j.Status == JobPaused {
		all = append(all, &kv.DeleteRequest{Key: BeatKey(j.ID)})
	}
	return all, err
}

// HoldJob sets the holder of a job, and returns the requests that store its record and a heartbeat.
// Another node may adopt the job after until.
func HoldJob(j *Job, until hlc.Timestamp, holder string) ([]kv.Request, error) {
	j.Holder = holder
	b, err := json.Marshal(&Heartbeat{j.ID, holder, until})
	if err != nil {
		return nil, err
	}
	all, err := JobWrites(j)
	return append(all, &kv.PutRequest{Key: BeatKey(j.ID), Value: b}), err
}

// send sends the result of HoldJob or JobWrites.
func send(t env.Task, tx *kv.TxnHandle, all []kv.Request, err error) error {
	if err == nil {
		_, err = tx.Batch(t, kv.Header{}, all...)
	}
	return err
}

// ErrNotHeld says that another node works on a job, or that it is paused or has ended.
var ErrNotHeld = errors.New("the job is not this node's to work on")

// Take makes a node the holder of a job whose holder is silent.
func Take(t env.Task, tx *kv.TxnHandle, id int64, holder string) error {
	var b Heartbeat
	found, err := getJSON(t, tx, BeatKey(id), &b)
	if err != nil {
		return err
	}
	if !found || tx.ReadTimestamp().Less(b.Expires) {
		return ErrNotHeld
	}
	j, err := ReadJob(t, tx, id)
	if err != nil {
		return err
	}
	if j == nil || j.Status.Ended() || j.Status == JobPaused { // a sign of life came after the end
		_, err := tx.Del(t, BeatKey(id))
		return err
	}
	all, err := HoldJob(j, tx.ReadTimestamp().Add(BeatsLast), holder)
	return send(t, tx, all, err)
}

// Ask cancels, pauses or resumes a job, as verb says. works reports whether node has become its
// holder.
func Ask(t env.Task, tx *kv.TxnHandle, id int64, verb, node string, may func(owner string) bool) (works bool, err error) {
	j, err := ReadJob(t, tx, id)
	switch {
	case err != nil:
		return false, err
	case j == nil:
		return false, sqlstate.New(sqlstate.UndefinedObject, "job with ID %d does not exist", id)
	case !may(j.User):
		return false, sqlstate.New(sqlstate.InsufficientPrivilege, "only the owner of job %d and members of admin may control it", id)
	case j.Status.Ended(), verb != "RESUME" && (j.Kind == GarbageJob || j.Back), verb == "RESUME" && j.Status != JobPaused, verb == "PAUSE" && j.Status == JobPaused:
		return false, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "job with status %s cannot be %s", j.Status, past[verb])
	}
	// No node works on a paused job, so this one has to resume or revert it.
	works = j.Status == JobPaused
	switch verb {
	case "PAUSE":
		j.Status = JobPaused
	case "RESUME":
		j.Status = JobRunning
	case "CANCEL":
		j.Fail(sqlstate.New(sqlstate.QueryCanceled, "job canceled by user"))
	}
	if works {
		all, err := HoldJob(j, tx.ReadTimestamp().Add(BeatsLast), node)
		return true, send(t, tx, all, err)
	}
	all, err := JobWrites(j)
	return false, send(t, tx, all, err)
}

var past = map[string]string{"PAUSE": "paused", "RESUME": "resumed", "CANCEL": "canceled"}

// InUse says that a step has to wait until no lease on a version of the catalog below Version is left: see Cache.Await.
type InUse struct{ Version int64 }

// Error implements error.
func (e *InUse) Error() string { return "descriptors of an older version may be in use" }

// GarbageJob is the kind of jobs that remove what was dropped. They begin when the GC TTL has passed: until then the rows can be read as of
// the time before.
const GarbageJob = "SCHEMA CHANGE GC"

// MigrationJob is the kind of the jobs that finalize a cluster version.
const MigrationJob = "MIGRATION"

// MigratesTo returns the release that the job finalizes, or 0 if it is not a migration.
func (j *Job) MigratesTo() version.Version {
	if j.Kind != MigrationJob {
		return 0
	}
	return version.OfRelease(int(j.ID))
}

// Replacement is what a job puts in the place of something else when it has been filled: indexes with another primary key, or a column of
// another type with its indexes. Writers maintain both until then. The change from one to the other is a single transaction without leases,
// so that no node has to maintain what it does not know how to compute.
type Replacement struct {
	Indexes []ReplacedIndex
	Column  catalog.ColumnID // the new one; 0: none
	Of      catalog.ColumnID // that it replaces
	// NotNull is set if column Of was NOT NULL when the job started. The conversion then gives no NULL.
	NotNull bool `json:",omitempty"`
	// Locality is that of the table from then on; nil: it stays.
	Locality *catalog.Locality `json:",omitempty"`
}

// ReplacedIndex is an index and the one that it replaces; 0: none.
type ReplacedIndex struct{ New, Old catalog.IndexID }

// Now returns the read timestamp of tx in microseconds, the unit of the times in records.
func Now(tx *kv.TxnHandle) int64 { return tx.ReadTimestamp().Wall / 1000 }
