package replaydb

import (
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/schema"
	"simulacrum/db/store"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/replay"
)

// Database implements replay.Database for a simulated cluster. The caller installs it as the
// cluster's conn.Observer and passes it every applied command.
type Database struct {
	sim     *sim.Sim
	record  *always.Record
	timeout time.Duration
	// The maps are only looked up.
	followers  map[[2]string]*follower // by gateway and stream
	requests   map[int][]commitRequest // by label
	commits    map[keys.TxnID]commit
	jobRecords map[string]*schema.Job // by their encoding
	sequence   int64
	final      *always.Archive               // built by the first audit
	hold       func(t env.Task, step string) // see HoldJobs
	backfill   env.Task                      // of the job whose present step rewrites rows, or nil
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
		requests: map[int][]commitRequest{}, commits: map[keys.TxnID]commit{}, jobRecords: map[string]*schema.Job{}}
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
		c, committed := d.commits[r.txn]
		switch {
		case !out.Commit.IsZero():
			out.Repeated = out.Repeated || committed
		case committed:
			out.Sequence, out.Commit, out.Applied = r.sequence, timestamp(c.at), int64(c.applied)
		default:
			out.Sequence = r.sequence
		}
	}
	return out
}

// GCTTL implements replay.Database.
func (*Database) GCTTL(c *driver.Client) time.Duration {
	return store.TTL(c.KV.(*cluster.SQLSession).Env())
}

// Online implements replay.Database.
func (*Database) Online(c *driver.Client) bool { return lease.Online(c.KV.(*cluster.SQLSession).Env()) }

func (d *Database) archive() *always.Archive {
	if d.final == nil {
		d.final = d.record.Archive()
	}
	return d.final
}

// InventedConflict implements replay.Database.
func (d *Database) InventedConflict(message string) bool {
	_, text, found := strings.Cut(message, " has a version at ")
	if end := strings.IndexAny(text, "; "); end >= 0 {
		text = text[:end]
	}
	at, err := hlc.Parse(text)
	return found && err == nil && !d.archive().HasVersionAt(at)
}

func timestamp(ts hlc.Timestamp) history.Timestamp {
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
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
