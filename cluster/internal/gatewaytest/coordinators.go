package gatewaytest

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/sim/env"
)

// The kinds of violations of coordinators.
const (
	needlessRestart = "a transaction without a conflict has failed"
	missedConflict  = "a transaction has committed above a write to its read set"
	forgottenLock   = "the end of a transaction omits one of its locks"
	wrongOrder      = "a transaction can miss what an acknowledged one has read or written"
)

const (
	// maxOffset is many times the latency, so that a few requests fit between two clocks' readings.
	maxOffset = 50 * latency
	// ampleBytes is a budget for spans that no transaction exceeds.
	ampleBytes = 1 << 20
	// maxCalls keeps the spans of a transaction below the number at which different indexes may be joined.
	maxCalls = 12
)

// skewedProcess is a process whose wall clock is ahead.
type skewedProcess struct {
	env.Process
	offset time.Duration
}

func (p skewedProcess) Wall() int64 { return p.Process.Wall() + int64(p.offset) }

// coordinatorTest is a history of transactions that run one after another.
type coordinatorTest struct {
	*history
	clocks            []*hlc.Clock // of the nodes, of which the first is the timestamp oracle
	indexes           [][]keys.Key // some keys of each of a few parts of the key space
	oracleFailureRate int
	// These are the highest timestamps of acknowledged transactions: of all, of those with MixedLevels,
	// and of those with CommitWait.
	acknowledged, published, awaited hlc.Timestamp
}

// CheckCoordinators runs one history of transactions, and returns its first violation.
func CheckCoordinators(seed uint64) error {
	x := newCoordinatorTest(seed)
	return x.run(x.main)
}

func newCoordinatorTest(seed uint64) *coordinatorTest {
	h := newHistory(seed)
	x := &coordinatorTest{history: h, oracleFailureRate: oneOf(h, 0, 50)}
	for _, name := range []string{"txn.refresh_span_bytes", "txn.lock_span_bytes", "txn.in_flight_bytes"} {
		h.knobs[name] = oneOf[int64](h, 1, 32, ampleBytes)
	}
	for _, name := range []string{"txn.pipelining", "txn.parallel_commit"} {
		h.knobs[name] = oneOf[int64](h, 0, 1, 1)
	}
	for range 3 {
		offset := oneOf(h, 0, maxOffset/2, maxOffset-1)
		x.clocks = append(x.clocks, hlc.NewClock(skewedProcess{h.sim.World(), offset}, maxOffset))
	}
	prefixes := []keys.Key{
		keys.System, keys.IndexPrefix(1, 1), keys.IndexPrefix(keys.FirstUserTable, 1), keys.IndexPrefix(keys.FirstUserTable, 2),
		keys.IndexPrefix(keys.FirstUserTable+1, 1), keys.ClientStart,
	}
	for range 1 + h.rng.IntN(4) {
		var index []keys.Key
		prefix := oneOf(h, prefixes...)
		for _, name := range []byte("abcde") {
			index = append(index, append(prefix.Clone(), name))
		}
		x.indexes = append(x.indexes, index)
	}
	return x
}

func (x *coordinatorTest) main(t env.Task) {
	for n := 2 + x.rng.IntN(6); n > 0 && x.err == nil; n-- {
		x.begin(t).run()
	}
}

// transaction is the first attempt of a transaction, with what its client has seen.
type transaction struct {
	*coordinatorTest
	task    env.Task
	store   *txnStore
	db      *kv.DB
	tx      *kv.TxnHandle
	options kv.TxnOptions
	// writesRecordFirst is set if the transaction must survive a lease transfer.
	writesRecordFirst bool
	reads             []read
}

type read struct {
	span keys.Span
	ts   hlc.Timestamp
}

// begin starts a transaction with drawn options, on a drawn gateway and leaseholder.
func (x *coordinatorTest) begin(t env.Task) *transaction {
	gateway, leaseholder := x.rng.IntN(len(x.clocks)), x.rng.IntN(len(x.clocks))
	c := &transaction{coordinatorTest: x, task: t}
	c.store = &txnStore{history: x.history, clock: x.clocks[leaseholder], oracle: x.clocks[0], oracleFailureRate: x.oracleFailureRate}
	below := kv.SenderFunc(func(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse { return c.store.send(t, x.clocks[gateway], ba) })
	c.db = kv.NewDB(below, 1).WithTxns(kvclient.NewTxns(x.sim.World(), x.clocks[gateway], below, kv.NodeID(gateway+1)))
	c.options = kv.TxnOptions{
		Isolation:   oneOf(x.history, kv.Serializable, kv.Serializable, kv.RepeatableRead, kv.ReadCommitted),
		MixedLevels: x.chance(50), WriteLatest: x.chance(50), CommitWait: x.chance(10), AwaitRollback: x.chance(50),
	}
	tx, err := c.db.Begin(t, c.options)
	if err != nil {
		panic(err) // the options are valid, and Begin sends nothing
	}
	c.tx, c.writesRecordFirst = tx, c.options.Isolation.Weak()
	if x.chance(50) {
		tx.WriteRecordFirst()
		c.writesRecordFirst = true
	}
	x.log("n%d begins %+v, with the leaseholder n%d", gateway+1, c.options, leaseholder+1)
	return c
}

func (x *coordinatorTest) drawKey() keys.Key {
	return oneOf(x.history, oneOf(x.history, x.indexes...)...)
}

// run makes drawn calls, between which other clients act, and commits.
func (c *transaction) run() {
	defer c.tx.Rollback(c.task)
	calls := drawMix(c.history, func() error { return c.read(c.tx) }, c.write, c.readAtLeaf, c.nextStatement)
	events := drawMix(c.history, func() {}, func() { c.store.write(c.drawKey()) }, c.store.push, c.store.transferLease)
	var err error
	for n := oneOf(c.history, 1, 2, maxCalls/2, maxCalls); n > 0 && err == nil; n-- {
		err = oneOf(c.history, calls...)()
		oneOf(c.history, events...)()
	}
	if err == nil {
		err = c.tx.Commit(c.task)
	}
	if err == nil {
		c.checkCommit()
	} else if !c.hasCause(kv.AsError(err)) {
		c.fail(needlessRestart, "%v", err)
	}
}

// read reads through the root or a leaf, and checks the timestamp against earlier transactions.
func (c *transaction) read(tx *kv.TxnHandle) error {
	q := c.drawRead(oneOf(c.history, c.indexes...))
	br, err := tx.Batch(c.task, kv.Header{}, q)
	if err != nil {
		return err
	}
	c.reads = append(c.reads, read{q.Span(), br.Timestamp})
	// A serializable read would notice versions up to its uncertainty limit. A weak one has no such interval.
	notices, mustNotice := tx.Txn().GlobalLimit, c.acknowledged
	if c.options.Isolation.Weak() {
		notices, mustNotice = br.Timestamp, c.published
	}
	if notices.Less(mustNotice) {
		c.fail(wrongOrder, "it notices versions up to %s, want %s", notices, mustNotice)
	}
	if br.Timestamp.Less(c.awaited) {
		c.fail(wrongOrder, "it reads at %s, after a commit has waited for %s", br.Timestamp, c.awaited)
	}
	return nil
}

func (c *transaction) readAtLeaf() error {
	state, err := c.tx.Leaf(c.task)
	if err != nil {
		return err
	}
	leaf, reads, err := c.db.Leaf(state)
	if err != nil {
		return err
	}
	err = c.read(leaf)
	c.tx.Join(state, reads())
	return err
}

// write writes a key that no other client has written, since the store does not model such conflicts.
func (c *transaction) write() error {
	k := c.drawKey()
	if slices.ContainsFunc(c.store.versions, func(v version) bool { return v.key.Equal(k) }) {
		return nil
	}
	_, err := c.tx.Batch(c.task, kv.Header{}, &kv.DeleteRequest{Key: k, Blind: true})
	return err
}

func (c *transaction) nextStatement() error {
	c.tx.NextStatement()
	return c.tx.EnsureSnapshot(c.task)
}

// checkCommit checks the reads of an acknowledged transaction, and records what later ones must notice.
func (c *transaction) checkCommit() {
	var highest hlc.Timestamp
	if len(c.store.locked) > 0 {
		highest = c.tx.CommitTimestamp()
	}
	for _, r := range c.reads {
		highest = highest.Forward(r.ts)
	}
	c.log("it is acknowledged at %s", highest)
	for _, r := range c.reads {
		if err := c.store.refresh(r.span, r.ts, highest); err != nil && !c.options.Isolation.Weak() {
			c.fail(missedConflict, "it read %s at %s: %v", r.span, r.ts, err)
		}
	}
	c.acknowledged = c.acknowledged.Forward(highest)
	if c.tx.Txn().MixedLevels {
		c.published = c.published.Forward(highest)
	}
	if c.options.CommitWait {
		c.awaited = c.awaited.Forward(highest)
	}
}

// hasCause reports whether what other clients have done justifies an error.
func (c *transaction) hasCause(err *kv.Error) bool {
	switch err.Kind {
	case kv.TransactionAborted:
		return !c.writesRecordFirst && !c.store.leaseStart.IsEmpty()
	case kv.TransactionRetry:
		return !c.options.Isolation.Weak() && slices.ContainsFunc(c.store.versions, c.mayConflict)
	}
	return false
}

// mayConflict reports whether a version may fail a refresh. Beyond its budget, a coordinator may join
// the spans that it has read within one index of a user. All transactions share the system's keys and
// the catalog, so those must stay apart.
func (c *transaction) mayConflict(v version) bool {
	isUserKey := func(k keys.Key) bool { return !k.Less(keys.TablePrefix(keys.FirstUserTable)) }
	var readBelow, readAbove bool
	for _, r := range c.reads {
		if r.span.ContainsKey(v.key) {
			return true
		}
		if isUserKey(r.span.Key) && keys.IndexOf(r.span.Key).Equal(keys.IndexOf(v.key)) {
			readBelow = readBelow || r.span.Key.Less(v.key)
			readAbove = readAbove || v.key.Less(r.span.Key)
		}
	}
	return readBelow && readAbove && c.knobs["txn.refresh_span_bytes"] < ampleBytes
}
