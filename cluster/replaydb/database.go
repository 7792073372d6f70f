package replaydb

import (
	"encoding/json"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/schema"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/replay"
	"simulacrum/workloads/serial"
)

// Database implements replay.Database for a simulated cluster. The caller installs it as the
// cluster's conn.Observer and passes it every applied command.
type Database struct {
	sim     *sim.Sim
	record  *always.Record
	timeout time.Duration
	// The maps are only looked up.
	followers map[[2]string]*follower // by gateway and stream
	requests  map[int][]commitRequest // by label
	commits   map[keys.TxnID]commit
	sequence  int64
}

var (
	_ replay.Database = (*Database)(nil)
	_ conn.Observer   = (*Database)(nil)
)

// commitRequest is a gateway's attempt to commit a transaction that holds locks.
type commitRequest struct {
	txn      keys.TxnID
	sequence int64
}

type commit struct {
	at      hlc.Timestamp
	applied sim.Time
}

// New returns a Database. The record must be given the same commands as Command. Clients wait
// at most timeout for the answer to a text.
func New(s *sim.Sim, record *always.Record, timeout time.Duration) *Database {
	return &Database{sim: s, record: record, timeout: timeout, followers: map[[2]string]*follower{},
		requests: map[int][]commitRequest{}, commits: map[keys.TxnID]commit{}}
}

// Command notes the transactions that an applied command commits.
func (d *Database) Command(c *replica.Command) {
	for _, x := range c.Commits {
		if _, known := d.commits[x.ID]; !known {
			d.commits[x.ID] = commit{x.At, d.sim.Now()}
		}
	}
}

// Connect implements replay.Database.
func (d *Database) Connect(t env.Task, c *driver.Client, settings [][2]string) (replay.Conn, error) {
	session := c.KV.(*cluster.SQLSession)
	sqlConn, err := session.SQL(t, conn.Options{Settings: withExactFloats(settings)})
	if err != nil {
		return nil, err
	}
	return &connection{conn: sqlConn, env: session.Env(), timeout: d.timeout, format: formatFor(settings),
		follower: d.followers[[2]string{sqlConn.Server(), sqlConn.Name()}]}, nil
}

// Outcome implements replay.Database.
func (d *Database) Outcome(label int) replay.Outcome {
	var out replay.Outcome
	for _, r := range d.requests[label] {
		out.Sequence = r.sequence
		if c, ok := d.commits[r.txn]; ok {
			out.Commit, out.Applied = timestamp(c.at), int64(c.applied)
			break
		}
	}
	return out
}

func timestamp(ts hlc.Timestamp) history.Timestamp {
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

// Jobs implements replay.Database.
func (d *Database) Jobs() map[history.Timestamp]*serial.Job {
	jobs := map[history.Timestamp]*serial.Job{}
	for _, versions := range d.record.Histories(schema.JobRecords()) {
		steps := make([]schema.Job, len(versions))
		for i, v := range versions {
			if err := json.Unmarshal(v.Value, &steps[i]); err != nil {
				panic("replaydb: unreadable job record: " + err.Error())
			}
		}
		if len(steps[0].Tables) > 0 { // garbage collection has none
			jobs[timestamp(versions[0].Timestamp)] = course(steps, versions)
		}
	}
	return jobs
}

// course derives from a job's records when its change became visible and when it ended.
func course(steps []schema.Job, versions []always.Version) *serial.Job {
	j := &serial.Job{}
	// A drop is visible from its first step on, and a type change once it drops the old column.
	if i := slices.IndexFunc(steps, func(s schema.Job) bool {
		return s.Failure == nil && (s.Back || s.Status == schema.JobSucceeded)
	}); i >= 0 {
		j.Visible = timestamp(versions[i].Timestamp)
	}
	last := len(steps) - 1
	if steps[last].Status.Ended() {
		j.End = timestamp(versions[last].Timestamp)
	}
	if err := steps[last].Err(); err != nil {
		j.Failure = failure(err)
	}
	return j
}

// Connected implements conn.Observer.
func (d *Database) Connected(node, client string) conn.Follower {
	f := &follower{db: d, label: replay.NoLabel}
	d.followers[[2]string{node, client}] = f
	return f
}

// follower attributes the commit requests of one connection to the client's current label. A
// client closes its connection when it stops waiting, so a label outlives all of its requests.
type follower struct {
	db    *Database
	label int
}

// Sends implements kv.TxnObserver.
func (f *follower) Sends(ba *kv.BatchRequest, txn *kv.Txn) {
	end := ba.EndTxn()
	if end == nil || !end.Commit || f.label == replay.NoLabel {
		return
	}
	if txn.IsLocking() || slices.ContainsFunc(ba.Requests, func(r kv.Request) bool { return r.Method().Intents() }) {
		f.db.sequence++
		requests := slices.DeleteFunc(f.db.requests[f.label], func(r commitRequest) bool { return r.txn == txn.ID })
		f.db.requests[f.label] = append(requests, commitRequest{txn.ID, f.db.sequence})
	}
}

// Begin implements conn.Follower.
func (f *follower) Begin() kv.TxnObserver { return f }

// The other methods of kv.TxnObserver and conn.Follower have nothing to record.

func (*follower) Answered(*kv.BatchRequest, *kv.BatchResponse, *kv.Txn, int32)    {}
func (*follower) Commit(bool, []conn.Statement) bool                              { return false }
func (*follower) End([]conn.Statement)                                            {}
func (*follower) Read(keys.Key, *kv.GetResponse, hlc.Timestamp, []conn.Statement) {}
func (*follower) Answer(int64)                                                    {}
