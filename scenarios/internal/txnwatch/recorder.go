package txnwatch

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster/fixture"
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/schema"
	"simulacrum/db/store"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/internal/verdict/observed"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
)

// Config is what a Recorder needs of its run.
type Config struct {
	Sim      *sim.Sim
	Fixture  *fixture.Fixture        // the initial rows; may be nil
	Races    *racesearch.Search      // may be nil
	PrintKey func(key string) string // for the verdict
	// TableOf returns the descriptor that a gateway has for the table of a key, or nil.
	TableOf func(gateway string, key keys.Key) *catalog.Table
	// Excuses, if not nil, receives all requests for locks, and a claim for each that is refused.
	Excuses *excuse.Ledger
}

// Recorder keeps the reads and writes of transactions until the run is judged.
type Recorder struct {
	Config
	ended []*Txn
	open  map[*Txn]bool     // looked up only, but for finish
	names map[string]string // one copy of each key
	size  int64             // rows, writes and transactions that are kept
	// until is when recording stopped at a limit or a violation, or 0.
	until  sim.Time
	window historyWindow
	over   bool // see Stop

	primaryIndexes map[string]bool // by prefix; see isRowKey
	// Upgraded is set once a transaction was upgraded, and Weak once one ran below SERIALIZABLE.
	Upgraded, Weak bool
	Restarts       int // transactions that ended with a serialization failure
}

// maxRecorded bounds what is kept: some gigabytes.
const maxRecorded = 30_000_000

// firstKey is where users' tables begin.
var firstKey = keys.TablePrefix(uint64(schema.FirstID))

// New returns an empty Recorder.
func New(c Config) *Recorder {
	return &Recorder{Config: c, open: map[*Txn]bool{}, names: map[string]string{}, primaryIndexes: map[string]bool{}, window: historyWindow{limit: historyBytes}}
}

// Follow returns the follower of a new connection. external is nil for a simulated client.
func (p *Recorder) Follow(gateway, client string, external ExternalClient) *Follower {
	return &Follower{recorder: p, gateway: gateway, client: client, external: external}
}

// Stop ignores the transactions that begin from now on, which are the run's own checks.
func (p *Recorder) Stop() { p.over = true }

// Finish ends the open transactions, and returns all that were recorded.
func (p *Recorder) Finish() []*Txn {
	p.finish()
	return p.ended
}

// statementList delays the printing of statements until a report needs them.
type statementList []conn.Statement

// String implements fmt.Stringer.
func (s statementList) String() string {
	all := make([]string, len(s))
	for i := range s {
		all[i] = s[i].String()
	}
	return strings.Join(all, "; ")
}

// maxInternedRows is the largest scan whose keys are interned. The keys of a large table would cost
// more in the map, in memory and in cache misses, than a few copies do.
const maxInternedRows = 1000

// name returns the interned copy of a key.
func (p *Recorder) name(k keys.Key) string {
	if s, ok := p.names[string(k)]; ok {
		return s
	}
	s := string(k)
	p.names[s] = s
	return s
}

// end records a transaction that has ended, or whose gateway is gone.
func (p *Recorder) end(x *Txn) {
	delete(p.open, x)
	// The unanswered batch of a commit may have been applied.
	if x.committing && x.sent != nil {
		x.writes(x.sent, 0)
	}
	x.sent, x.own, x.seqs, x.held, x.writers = nil, nil, nil, nil, nil
	x.readValues = nil
	if x.TS.IsZero() && !x.committing {
		x.Failed, x.Reads, x.Writes = true, nil, nil
		if x.restarting && x.conn.inBlock {
			p.Restarts++
		}
	}
	p.window.add(x)
	p.ended = append(p.ended, x)
	p.size++
	if p.size > maxRecorded && p.until == 0 {
		p.until = p.Sim.Now()
		p.finish()
	}
}

// committing returns the open transactions that may have committed, or that have committed but have
// not said so yet, in the order in which they began.
func (p *Recorder) committing() []*Txn {
	var all []*Txn
	for x := range p.open {
		all = append(all, x)
	}
	slices.SortFunc(all, func(a, b *Txn) int {
		return cmp.Or(cmp.Compare(a.Begin, b.Begin), strings.Compare(a.Client, b.Client))
	})
	return slices.DeleteFunc(all, func(x *Txn) bool { return !x.committing && x.TS.IsZero() })
}

// finish records the open transactions that may have committed, and drops the others.
func (p *Recorder) finish() {
	left := p.committing()
	clear(p.open)
	for _, x := range left {
		p.end(x)
	}
}

// check judges transactions together with the fixture. It also returns them in the order of the history.
func (p *Recorder) check(all []*Txn, skewed bool) (checker.Verdict, *history.History, []*Txn) {
	slices.SortStableFunc(all, func(a, b *Txn) int { return cmp.Compare(a.Begin, b.Begin) })
	if p.Fixture != nil {
		all = slices.Concat([]*Txn{p.fixtureTxn()}, all)
	}
	txns := make([]observed.Txn, len(all))
	for i, x := range all {
		txns[i] = x.Txn
	}
	v, h := observed.Judge(txns, observed.Options{SkewExceeded: skewed, Name: p.PrintKey})
	return v, h, all
}

// Judge returns the verdict, the transactions as a history, and the events of its operations.
func (p *Recorder) Judge(skewed bool) (checker.Verdict, *history.History, []harness.Moment) {
	p.finish()
	v, h, all := p.check(p.ended, skewed)
	moments := make([]harness.Moment, len(all))
	for i, x := range all {
		moments[i] = harness.Moment{Call: x.call, Answer: x.answer}
	}
	switch w := &p.window; {
	case v.Valid == checker.Violation:
	case p.until > 0:
		v.Summary += ", up to " + p.until.String() + ", when the limit on recorded reads and writes was reached"
	case w.at > 0:
		v.Summary += fmt.Sprintf("; %d earlier ones passed and were discarded, and the reads of %d were too old to check", w.discarded, w.unchecked)
	}
	return v, h, moments
}

// fixtureTxn returns the rows of the fixture as a transaction that committed before the run. Without
// it, their writer would be unknown, and a read that misses one of them would not be a violation.
func (p *Recorder) fixtureTxn() *Txn {
	ts := store.InitialTimestamp()
	x := &Txn{recorder: p, Txn: observed.Txn{Client: "fixture", TS: history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}}}
	for k := range p.Fixture.All() {
		if !k.Less(firstKey) {
			x.Writes = append(x.Writes, observed.Write{Key: p.name(k)})
		}
	}
	return x
}
