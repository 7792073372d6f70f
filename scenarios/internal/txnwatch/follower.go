package txnwatch

import (
	"simulacrum/checker/history"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/app/race"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/internal/verdict/observed"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// ExternalClient is a connection of a program outside the simulation.
type ExternalClient interface {
	// RequestTime returns a time that is no later than the sending of the current request.
	RequestTime() sim.Time
	// InterruptCommit is called before a commit, and with done after it. It reports whether to cut
	// the connection, or else returns the error to force on the commit.
	InterruptCommit(done bool, statements []conn.Statement) (cut bool, err error)
	// Counted reports whether LogCommit is to be called.
	Counted() bool
	// LogCommit receives a completed commit. lost is set if a fault replaces its response.
	LogCommit(x *Txn, statements []conn.Statement, lost bool)
}

var _ conn.Scheduler = (*Follower)(nil)

// Follower follows one connection. It implements conn.Follower.
type Follower struct {
	recorder        *Recorder
	client, gateway string
	external        ExternalClient // nil for a simulated client, which learns each outcome at once
	txn             *Txn           // the open one
	locks           *excuse.Txn    // of the open one, or nil
	unanswered      []*Txn
	answers         []answer
	commitErr       error    // forced on the commit that was reported last
	readAt          sim.Time // when the last read without a transaction began
	inBlock         bool     // at its last statement; otherwise the gateway retries by itself
	upgraded        bool     // its last statement
	readEvent       uint64
	readLevel       observed.Level
	statement       runningStatement
	races           *race.Connection // see tracked
}

// answer is a message on its way to the client, with the transactions whose outcome it reports.
type answer struct {
	message int64
	txns    []*Txn
}

// Begin implements conn.Follower.
func (f *Follower) Begin() kv.TxnObserver {
	observer := f.beginAt(f.recorder.Sim.Now(), f.recorder.Sim.Events())
	if observer == nil || f.recorder.Excuses == nil {
		return observer
	}
	f.locks = f.recorder.Excuses.Begin()
	return &lockObserver{TxnObserver: observer, conn: f, locks: f.locks}
}

// beginAt opens a transaction that its gateway began at the given time and event. An external
// client's transaction begins at the time of its request.
func (f *Follower) beginAt(begin sim.Time, event uint64) kv.TxnObserver {
	p := f.recorder
	if p.until > 0 || p.over {
		return nil
	}
	if f.external != nil {
		begin = min(begin, f.external.RequestTime()) // after a point read, RequestTime may belong to a later request
	}
	f.txn = &Txn{recorder: p, conn: f, call: event}
	f.txn.Txn = observed.Txn{Client: f.client, Gateway: f.gateway, Begin: int64(begin), End: history.Never}
	p.open[f.txn] = true
	if f.tracked() {
		f.races.Begin(&f.txn.Txn)
	}
	return f.txn
}

// BeforeRead implements conn.ReadTimer. A read may return any value that was current after this
// moment, so the time of its response must not count as its beginning.
func (f *Follower) BeforeRead() {
	f.readAt = f.recorder.Sim.Now()
	f.readEvent = f.recorder.Sim.Events()
}

// AcceptsLevels implements conn.LevelReader. A search for races needs the snapshots of a transaction,
// unless the statement was upgraded to SERIALIZABLE and so reads at its commit timestamp.
func (f *Follower) AcceptsLevels() bool { return f.races == nil || f.upgraded }

// SetReadLevel implements conn.LevelReader.
func (f *Follower) SetReadLevel(level kv.Isolation) { f.readLevel = levelOf(level) }

// Read implements conn.Follower. It records a whole transaction at the level of SetReadLevel.
func (f *Follower) Read(key keys.Key, r *kv.GetResponse, at hlc.Timestamp, statements []conn.Statement) {
	if f.beginAt(f.readAt, f.readEvent) == nil {
		return
	}
	f.txn.TS = history.Timestamp{Wall: at.Wall, Logical: at.Logical}
	f.txn.Level = f.readLevel
	if f.tracked() {
		f.races.NoteBatch()
	}
	f.txn.read(&kv.BatchRequest{}, &kv.GetRequest{Key: key}, r)
	f.End(statements)
}

// Commit implements conn.Follower.
func (f *Follower) Commit(done bool, statements []conn.Statement) (cut bool) {
	if x := f.txn; x != nil && !done {
		x.committing = true
		x.Text = statementList(statements)
		x.foundRows = f.external != nil && x.hasRows()
	}
	if f.external != nil {
		cut, f.commitErr = f.external.InterruptCommit(done, statements)
	}
	// A commit that is interrupted before it is sent cannot take effect.
	if (cut || f.commitErr != nil) && !done && f.txn != nil {
		f.txn.committing = false
	}
	// If counting began within the transaction, the statements of its first writes are unknown.
	if x := f.txn; done && x != nil && x.counted() && len(x.writers) == len(x.Writes) {
		f.external.LogCommit(x, statements, cut || f.commitErr != nil)
	}
	return cut
}

// End implements conn.Follower.
func (f *Follower) End(statements []conn.Statement) {
	x := f.txn
	f.txn = nil
	f.locks.End(int64(f.recorder.Sim.Now()))
	f.locks = nil
	if x == nil || !f.recorder.open[x] {
		return
	}
	x.Text = statementList(statements)
	f.recorder.end(x)
	if f.tracked() {
		f.races.End()
	}
	if f.external == nil {
		x.answered()
		return
	}
	// For an external client the transaction lasts until the response reaches it: see Received.
	f.unanswered = append(f.unanswered, x)
}

// Answer implements conn.Follower.
func (f *Follower) Answer(n int64) {
	f.answers = append(f.answers, answer{n, f.unanswered})
	f.unanswered, f.statement.began = nil, 0 // a suspended portal may continue next
}

// Received records that an external client has been sent its n-th message. It reports whether all
// its requests are answered.
func (f *Follower) Received(n int64) (all bool) {
	for len(f.answers) > 0 && f.answers[0].message <= n {
		for _, x := range f.answers[0].txns {
			x.answered()
		}
		f.answers = f.answers[1:]
		all = true
	}
	return all
}

// TrackRaces makes the connection a part of the search, if there is one.
func (f *Follower) TrackRaces() {
	if s := f.recorder.Races; s.Active() && f.races == nil {
		f.races = s.Connect(f.client)
	}
}

// tracked reports whether the connection is a part of the search.
func (f *Follower) tracked() bool {
	if !f.recorder.Races.Active() || f.recorder.until > 0 || f.recorder.over {
		f.races = nil
	}
	return f.races != nil
}

// StartStatement implements conn.Scheduler.
func (f *Follower) StartStatement(t env.Task, s conn.Statement, session conn.SessionInfo) (err error) {
	f.inBlock, f.upgraded = session.InBlock, session.Upgraded
	if f.tracked() {
		err = f.recorder.Races.BeforeStatement(t, f.races, s, session)
	}
	f.statement = runningStatement{number: f.statement.number + 1, text: s.Text}
	if s.IsDML() {
		f.statement.began = f.recorder.Sim.Now()
		f.recorder.Upgraded = f.recorder.Upgraded || session.Upgraded
	}
	return err
}

// StartCommit implements conn.Scheduler.
func (f *Follower) StartCommit(t env.Task) error {
	f.statement.began = 0
	if f.tracked() {
		return f.recorder.Races.BeforeCommit(t, f.races)
	}
	return nil
}

// BeforeResponse is called before an external client is sent messages, and may hold them back.
func (f *Follower) BeforeResponse(t env.Task, r race.Response) error {
	if f.tracked() {
		return f.recorder.Races.BeforeResponse(t, f.races, r)
	}
	return nil
}

// BeginRequest notifies the race search that the following statements form one request.
func (f *Follower) BeginRequest(client string) {
	f.TrackRaces()
	if f.tracked() {
		f.races.BeginRequest(client)
	}
}

// ForcedError returns the error that the external client has forced on the last commit, or nil.
func (f *Follower) ForcedError() error { return f.commitErr }

// FoundRows reports whether the committing transaction of an external client has rows to write.
func (f *Follower) FoundRows() bool { return f.txn != nil && f.txn.foundRows }
