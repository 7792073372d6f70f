package kv

import (
	"cmp"
	"errors"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/sim/env"
)

// WithTxns is a handle like db whose transactions are begun by s.
func (db *DB) WithTxns(s TxnStarter) *DB {
	with := *db
	with.txns = s
	return &with
}

// Txn runs fn as one transaction and commits it, unless fn has. fn is run again, from
// its beginning, whenever the transaction must be: it must have no effects but those
// of tx, and must pass on the errors it gets, wrapped if it likes. Any other error
// of fn, or of the commit, rolls back and is returned. One that is Ambiguous says
// that the commit may have happened.
func (db *DB) Txn(t env.Task, fn func(tx *TxnHandle) error) error {
	return db.TxnWith(t, TxnOptions{}, fn)
}

// TxnWith is Txn of a transaction with options.
func (db *DB) TxnWith(t env.Task, o TxnOptions, fn func(tx *TxnHandle) error) error {
	tx, err := db.Begin(t, o)
	if err != nil {
		return err
	}
	for {
		err := fn(tx)
		if err == nil {
			err = tx.Commit(t)
		}
		if err == nil {
			return nil
		}
		var e *Error
		if !errors.As(err, &e) || !e.Retryable() || tx.ended || tx.fixed || tx.Restart(t) != nil {
			tx.Rollback(t)
			return err
		}
		if terr := t.Err(); terr != nil {
			tx.Rollback(t)
			timeout := Errorf(Timeout, "%v", terr)
			timeout.Cause = e
			return timeout
		}
	}
}

// Begin begins a transaction that the caller ends, by Commit or Rollback, and
// restarts when that is due. Txn does all this.
func (db *DB) Begin(t env.Task, o TxnOptions) (*TxnHandle, error) {
	if db.txns == nil {
		return nil, Errorf(BadRequest, "the handle has no transactions")
	}
	s, err := db.txns.Begin(t, o)
	if err != nil {
		return nil, err
	}
	tx := &TxnHandle{db: db, sender: s}
	if !db.at.IsEmpty() {
		if err := tx.FixTimestamp(t, db.at); err != nil {
			return nil, err
		}
	}
	return tx, nil
}

// TxnHandle is a transaction in conversation. Its errors are of type *Error. It is for
// one task.
type TxnHandle struct {
	db       *DB
	sender   TxnSender
	deadline hlc.Timestamp
	policy   WaitPolicy
	patient  bool // see Header.Patient
	record   bool // see Header.RecordFirst
	fixed    bool // the client chose the timestamp: no attempt can do better
	restarts int  // the calls of Restart
	ended    bool
	aborted  bool                   // Rollback has ended it
	along    *companion             // sent with the next batch; nil: none
	lastRead bool                   // the next batch ends the transaction
	before   func() error           // see BeforeCommit
	onCommit func(t env.Task) error // see OnCommit
	seen     int32                  // see Snapshot; 0: reads see what the latest Step lets them
	snapshot hlc.Timestamp          // see Snapshot; set only at weak levels
}

// companion is a read that goes along with a batch, and what judges its answer.
type companion struct {
	request Request
	check   func(Response) error
}

// Txn is the transaction as it stands. It must not be changed.
func (tx *TxnHandle) Txn() *Txn { return tx.sender.Txn() }

// Room is how many bytes ranges let one batch write; 0: that is not known.
func (tx *TxnHandle) Room() int64 { return tx.db.room }

// ReadTimestamp is that of the snapshot that is read. It may move up until the end,
// unless it is fixed.
func (tx *TxnHandle) ReadTimestamp() hlc.Timestamp {
	return cmp.Or(tx.snapshot, tx.sender.Txn().ReadTS)
}

// CommitTimestamp is that of the commit, once it has succeeded.
func (tx *TxnHandle) CommitTimestamp() hlc.Timestamp {
	txn := tx.sender.Txn()
	if !txn.IsLocking() {
		return txn.ReadTS
	}
	return txn.WriteTS
}

// SetDeadline has the commit fail unless its timestamp lies below ts. An earlier
// deadline stays. It holds for this attempt.
func (tx *TxnHandle) SetDeadline(ts hlc.Timestamp) {
	if tx.deadline.IsEmpty() || ts.Less(tx.deadline) {
		tx.deadline = ts
	}
}

// OnCommit has f called just before each attempt to commit, whichever method commits. It may read, and set the deadline, which is
// as late as possible there; its error is that of the commit.
func (tx *TxnHandle) OnCommit(f func(t env.Task) error) { tx.onCommit = f }

// SetPriority changes the priority from the next batch on. A transaction that has taken a lock can only raise it.
func (tx *TxnHandle) SetPriority(priority int32) { tx.sender.SetPriority(priority) }

// SetWaitPolicy says what further requests do about the locks of others.
func (tx *TxnHandle) SetWaitPolicy(p WaitPolicy) { tx.policy = p }

// BePatient has all further batches wait for locks as Header.Patient says.
func (tx *TxnHandle) BePatient() { tx.patient = true }

// WriteRecordFirst sets Header.RecordFirst in all further batches.
func (tx *TxnHandle) WriteRecordFirst() { tx.record = true }

// FixTimestamp has the transaction read and commit at ts or not at all, and not be
// retried: nothing may have been sent yet, and ts may be ahead of the gateway's clock by the
// maximum offset at most (TimestampTooFarAhead). An empty ts means the present read
// timestamp, at any time, for this attempt.
func (tx *TxnHandle) FixTimestamp(t env.Task, ts hlc.Timestamp) error {
	if err := tx.sender.FixTimestamp(t, ts); err != nil {
		return err
	}
	tx.fixed = tx.fixed || !ts.IsEmpty()
	return nil
}

// Step has reads see what the transaction has written by now, and nothing that it writes
// later, until the next Step: a statement that reads what it writes might never end. See
// Stepper. Without a first Step reads see everything. It is an error where the transaction is
// coordinated elsewhere.
func (tx *TxnHandle) Step() error {
	s, ok := tx.sender.(Stepper)
	if !ok {
		return Errorf(BadRequest, "steps are for transactions that are coordinated on the same node")
	}
	s.Step()
	return nil
}

// Snapshot is a Step, and returns a handle of the same transaction for reads alone, which see nothing that is written later: the rows
// of a cursor are those of the moment at which it was opened. It holds for this attempt. At a weak
// level, call EnsureSnapshot first.
func (tx *TxnHandle) Snapshot() (*TxnHandle, error) {
	s, ok := tx.sender.(Snapshotter)
	if !ok {
		return nil, Errorf(BadRequest, "snapshots are for transactions that are coordinated on the same node")
	}
	snap := *tx
	snap.seen = s.Snapshot()
	if tx.Txn().Isolation.Weak() {
		snap.snapshot = tx.ReadTimestamp()
	}
	tx.along = nil
	return &snap, nil
}

// SaveStep returns a function that makes reads see again what they see now. It lets a statement go
// on after other statements have run inside it, each with a Step of its own. Call restore
// at most once.
func (tx *TxnHandle) SaveStep() (restore func(), err error) {
	s, ok := tx.sender.(interface{ SaveStep() func() })
	if !ok {
		return nil, Errorf(BadRequest, "steps are for transactions that are coordinated on the same node")
	}
	return s.SaveStep(), nil
}

// Savepoint names the present moment, for RollbackTo.
func (tx *TxnHandle) Savepoint(t env.Task) (Savepoint, error) {
	s, err := tx.sender.Savepoint(t)
	if err != nil {
		return Savepoint{}, err
	}
	return s, nil
}

// Release declares that the transaction will not roll back to s, so that intents can drop the values that
// only s needs. Call it at most once for a savepoint. It is optional.
func (tx *TxnHandle) Release(s Savepoint) {
	if r, ok := tx.sender.(interface{ Release(Savepoint) }); ok {
		r.Release(s)
	}
}

// RollbackTo undoes the writes since the savepoint, which stays.
func (tx *TxnHandle) RollbackTo(t env.Task, s Savepoint) error {
	if err := tx.sender.RollbackTo(t, s); err != nil {
		return err
	}
	return nil
}

// Batch sends requests that are evaluated together, if they are of one range, and in
// order as far as they concern the same keys.
func (tx *TxnHandle) Batch(t env.Task, h Header, requests ...Request) (*BatchResponse, error) {
	*tx.db.nextID++
	h.ID = *tx.db.nextID
	if h.WaitPolicy == WaitBlock {
		h.WaitPolicy = tx.policy
	}
	h.Patient, h.RecordFirst = h.Patient || tx.patient, h.RecordFirst || tx.record
	var s *sent
	if tx.along != nil || tx.lastRead {
		var err error
		if s, err = tx.more(t, requests); err != nil {
			return nil, err
		}
		requests = s.requests
	}
	if tx.seen != 0 {
		h.Timestamp = tx.snapshot
		for i, r := range requests {
			requests[i] = WithSequence(r, tx.seen)
		}
	}
	ba := &BatchRequest{Header: h, Requests: requests}
	br := tx.sender.Send(t, ba)
	if br.Err != nil {
		return nil, br.Err
	}
	if err := CheckResponse(ba, br); err != nil {
		return nil, err
	}
	if s != nil {
		tx.ended = tx.ended || s.ends
		return s.answer(br)
	}
	return br, nil
}

// Along has a read sent together with the next batch, which fails with the error of check if that finds fault with the answer. A batch that
// writes goes by itself, after the read.
func (tx *TxnHandle) Along(r Request, check func(Response) error) {
	tx.along = &companion{r, check}
}

// EndWithRead has the next batch, if it only reads, end the transaction as well: its reader will send nothing more.
func (tx *TxnHandle) EndWithRead() { tx.lastRead = true }

// sent is a batch with what Along and EndWithRead asked for, and which part of its answer is the caller's.
type sent struct {
	requests []Request
	check    func(Response) error // of the first answer; nil: that is the caller's too
	ends     bool
	asked    int
}

func (tx *TxnHandle) more(t env.Task, requests []Request) (*sent, error) {
	along, s := tx.along, &sent{ends: tx.lastRead, asked: len(requests)}
	tx.along, tx.lastRead = nil, false
	writes := false
	for _, r := range requests {
		s.ends = s.ends && r.Method().ReadsOnly()
		writes = writes || r.Method().Intents()
	}
	if along != nil && writes { // a write by itself may take one phase
		br, err := tx.Batch(t, Header{}, along.request)
		if err == nil {
			err = along.check(br.Responses[0])
		}
		if err != nil {
			return nil, err
		}
		along = nil
	}
	s.requests = make([]Request, 0, len(requests)+2)
	if along != nil {
		s.requests, s.check = append(s.requests, along.request), along.check
	}
	s.requests = append(s.requests, requests...)
	if s.ends {
		if tx.onCommit != nil {
			if err := tx.onCommit(t); err != nil {
				return nil, err
			}
		}
		s.requests = append(s.requests, &EndTxnRequest{Commit: true, Deadline: tx.deadline})
	}
	return s, nil
}

// answer is the caller's part of the answer.
func (s *sent) answer(br *BatchResponse) (*BatchResponse, error) {
	c, first := *br, 0
	if s.check != nil {
		if err := s.check(br.Responses[0]); err != nil {
			return nil, err
		}
		first = 1
	}
	c.Responses = br.Responses[first : first+s.asked]
	return &c, nil
}

// Get reads one key.
func (tx *TxnHandle) Get(t env.Task, key keys.Key) (Value, error) {
	return tx.GetLocked(t, key, Locking{})
}

// GetLocked reads one key and locks it, if it has a value.
func (tx *TxnHandle) GetLocked(t env.Task, key keys.Key, lock Locking) (Value, error) {
	br, err := tx.Batch(t, Header{}, &GetRequest{Key: key, Locking: lock})
	if err != nil {
		return Value{}, err
	}
	get := br.Responses[0].(*GetResponse)
	return Value{Bytes: get.Value, Exists: get.Exists, Timestamp: get.Timestamp}, nil
}

func (tx *TxnHandle) send(t env.Task, r Request) error {
	_, err := tx.Batch(t, Header{}, r)
	return err
}

// Put writes one key.
func (tx *TxnHandle) Put(t env.Task, key keys.Key, value []byte) error {
	return tx.send(t, &PutRequest{Key: key, Value: value})
}

// CPut writes one key if it has the expected value.
func (tx *TxnHandle) CPut(t env.Task, key keys.Key, value, expected []byte) error {
	return tx.send(t, &ConditionalPutRequest{Key: key, Value: value, Expected: expected, ExpectedExists: true})
}

// CPutAbsent writes one key if it has no value.
func (tx *TxnHandle) CPutAbsent(t env.Task, key keys.Key, value []byte) error {
	return tx.send(t, &ConditionalPutRequest{Key: key, Value: value})
}

// Inc adds to the number at key, and returns the sum.
func (tx *TxnHandle) Inc(t env.Task, key keys.Key, by int64) (int64, error) {
	br, err := tx.Batch(t, Header{}, &IncrementRequest{Key: key, By: by})
	if err != nil {
		return 0, err
	}
	return br.Responses[0].(*IncrementResponse).Value, nil
}

// Del deletes the value at key, and tells whether there was one.
func (tx *TxnHandle) Del(t env.Task, key keys.Key) (existed bool, err error) {
	br, err := tx.Batch(t, Header{}, &DeleteRequest{Key: key})
	if err != nil {
		return false, err
	}
	return br.Responses[0].(*DeleteResponse).Existed, nil
}

// DelRange deletes all values of [start, end), and tells how many there were. It does so in as many
// batches as it takes, since one command has room for so much only: if it fails, and the
// transaction can go on, some are deleted.
func (tx *TxnHandle) DelRange(t env.Task, start, end keys.Key) (int64, error) {
	deleted := int64(0)
	for rest := (keys.Span{Key: start, EndKey: end}); ; {
		br, err := tx.Batch(t, Header{MaxKeys: tx.db.page}, &DeleteRangeRequest{Key: rest.Key, EndKey: rest.EndKey})
		if err != nil {
			return deleted, err
		}
		deleted += br.Responses[0].(*DeleteRangeResponse).Count
		if rest = ResumeOf(br.Responses[0]); rest.IsPoint() {
			return deleted, nil
		}
	}
}

// Scan reads the keys of [start, end) upwards, at most limit of them (0: all).
func (tx *TxnHandle) Scan(t env.Task, start, end keys.Key, limit int64) ([]KeyValue, error) {
	return tx.scan(t, &ScanRequest{Key: start, EndKey: end}, limit)
}

// ScanLocked is Scan, and locks the keys that it finds.
func (tx *TxnHandle) ScanLocked(t env.Task, start, end keys.Key, limit int64, lock Locking) ([]KeyValue, error) {
	return tx.scan(t, &ScanRequest{Key: start, EndKey: end, Locking: lock}, limit)
}

// ReverseScan is Scan downwards from end.
func (tx *TxnHandle) ReverseScan(t env.Task, start, end keys.Key, limit int64) ([]KeyValue, error) {
	return tx.scan(t, &ReverseScanRequest{Key: start, EndKey: end}, limit)
}

func (tx *TxnHandle) scan(t env.Task, r Request, limit int64) ([]KeyValue, error) {
	return scanPages(r, limit, tx.db.page, func(h Header, r Request) (*BatchResponse, error) { return tx.Batch(t, h, r) })
}

// Commit ends the transaction, so that it takes effect. When it returns without
// error the gateway's clock is past the commit timestamp.
func (tx *TxnHandle) Commit(t env.Task) error {
	_, err := tx.CommitWith(t, Header{})
	return err
}

// CommitWith sends requests and the commit in one batch, and returns their responses. If they are
// the transaction's only writes and lie in one range, it commits in one phase. Repeating a
// successful commit has no effect, and a commit after Rollback fails.
func (tx *TxnHandle) CommitWith(t env.Task, h Header, requests ...Request) (*BatchResponse, error) {
	if tx.ended && !tx.aborted && len(requests) == 0 {
		return &BatchResponse{}, nil
	}
	return tx.commit(t, h, nil, requests)
}

// CommitTrigger is Commit with what the commit does to the range that holds the
// transaction's record, which is that of the first key that it wrote.
func (tx *TxnHandle) CommitTrigger(t env.Task, trigger *CommitTrigger) error {
	_, err := tx.commit(t, Header{}, trigger, nil)
	return err
}

// maxDeadlineRenewals is how often one commit asks OnCommit's function for a new deadline.
const maxDeadlineRenewals = 3

func (tx *TxnHandle) commit(t env.Task, h Header, trigger *CommitTrigger, requests []Request) (*BatchResponse, error) {
	ownDeadline := tx.deadline
	if tx.onCommit != nil {
		if err := tx.onCommit(t); err != nil {
			return nil, err
		}
	}
	if tx.before != nil && (len(requests) > 0 || tx.sender.Txn().IsLocking()) {
		if err := tx.before(); err != nil {
			return nil, err
		}
	}
	end := &EndTxnRequest{Commit: true, Deadline: tx.deadline, Trigger: trigger}
	all := append(append(make([]Request, 0, len(requests)+1), requests...), end)
	h.CanRenewDeadline = tx.onCommit != nil && tx.along == nil && len(requests) == 0 && tx.Txn().Isolation.Weak()
	br, err := tx.Batch(t, h, all...)
	// Readers can push a weak transaction past its deadline, and its client does not retry.
	for left := maxDeadlineRenewals; h.CanRenewDeadline && err != nil && AsError(err).RetryReason() == RetryDeadline; left-- {
		tx.deadline, h.CanRenewDeadline = ownDeadline, left > 1
		if err = tx.onCommit(t); err != nil {
			return nil, err
		}
		br, err = tx.Batch(t, h, &EndTxnRequest{Commit: true, Deadline: tx.deadline, Trigger: trigger})
	}
	if err != nil {
		return nil, err
	}
	tx.ended = true
	answers := *br
	answers.Responses = br.Responses[:len(requests)]
	return &answers, nil
}

// BeforeCommit sets a function that is called before each attempt to commit a transaction that writes
// or locks. If it returns an error, the commit is not sent. It may be nil.
func (tx *TxnHandle) BeforeCommit(f func() error) { tx.before = f }

// Rollback aborts the transaction, unless it has ended. Its locks may be removed a little later;
// only a transaction with TxnOptions.AwaitRollback waits until its record is aborted.
func (tx *TxnHandle) Rollback(t env.Task) {
	if tx.ended {
		return
	}
	tx.ended, tx.aborted = true, true
	tx.sender.Send(t, &BatchRequest{Requests: []Request{&EndTxnRequest{}}})
}
