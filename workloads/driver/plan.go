package driver

import (
	"errors"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/sim/env"
)

// MoveKind is what one move of a transaction does.
type MoveKind uint8

const (
	MoveRead MoveKind = iota
	MoveWrite
	MoveCAS
	MoveInitPut
	MoveDelete
	MoveDeleteRange
	MoveScan
	MoveReverse
	MoveLimited
	MoveAdd
	MoveIncrement
	MoveNested // a savepoint with moves of its own
)

var moveNames = [...]string{"read", "write", "cas", "init-put", "delete", "delete-range", "scan", "reverse scan", "limited scan", "add", "increment", "savepoint"}

// String names a move as counts do.
func (k MoveKind) String() string { return moveNames[k] }

// Move is one step of a transaction as it is drawn.
type Move struct {
	Kind       MoveKind
	At         int // which key of the script
	To         int // of a stretch: the last one
	Delta      int64
	Lock       Lock
	Replicated bool // the lock is replicated
	inner      []Move
	Undone     bool // roll back to the savepoint
}

// Plan is what one transaction does, drawn before it begins: a client that must
// begin anew does the same again.
type Plan struct {
	Kind     string
	Moves    []Move
	Options  TxnOptions
	Pause    time.Duration // between moves on average; 0: none
	FixAt    int           // before this move the timestamp is fixed; -1: it is not
	VanishAt int           // before this move the client stops talking; -1: it does not
	away     time.Duration
	goesOn   bool // after having been away
}

// Kinds of transactions, as counts name them.
const (
	KindReadWrite = "read-write transaction"
	KindReadOnly  = "read-only transaction"
	KindPast      = "transaction in the past"
	KindLong      = "long transaction"
	KindAlone     = "operation outside of transactions"
	KindShared    = "shared lock"
	KindExclusive = "exclusive lock"
	KindUndone    = "savepoint rolled back"
	KindAtOnce    = "commit with the last write"
	KindLow       = "transaction of low priority"
	KindHigh      = "transaction of high priority"
	KindFixed     = "transaction with a fixed timestamp"
)

// owedTries is how many courses a client draws in search of one that does something
// which no transaction of the run has done yet.
const owedTries = 12

// DrawPlan draws a plan; moves come from next, whose arguments say whether the transaction
// may write, and which moves it makes before. Every second client or so looks for a course with something that is still
// owed to the run: short runs through many faults would else often lack a rare kind, and
// say nothing.
func (b *Base) DrawPlan(c *Client, next func(readOnly bool, before []Move) Move) Plan {
	p := b.drawOne(c, next)
	if c.Rand.IntN(2) == 0 {
		return p
	}
	owed := b.owed()
	for n := 0; n < owedTries && len(owed) > 0 && !slices.ContainsFunc(owed, func(kind string) bool { return p.does(kind) }); n++ {
		p = b.drawOne(c, next)
	}
	return p
}

// owed are the kinds that committed transactions must do in this run, and have not.
func (b *Base) owed() []string {
	return slices.DeleteFunc(slices.Clone(b.wanted), func(kind string) bool { return b.Succeeded[kind] > 0 })
}

// does reports that the course, if it commits, does something of the kind.
func (p *Plan) does(kind string) bool {
	return p.Kind == kind || kind == KindLong && p.Pause > 0 || kind == KindLow && p.Options.Priority == LowPriority ||
		kind == KindHigh && p.Options.Priority == HighPriority || kind == KindFixed && p.FixAt >= 0 || slices.ContainsFunc(p.Moves, func(m Move) bool { return m.does(kind) })
}

// does reports whether the move, or one within it, counts as the kind.
func (m *Move) does(kind string) bool {
	return slices.Contains(m.kinds(), kind) || slices.ContainsFunc(m.inner, func(m Move) bool { return m.does(kind) })
}

// kinds returns the counts that the move adds to if it succeeds.
func (m *Move) kinds() []string {
	switch {
	case m.Kind == MoveNested && m.Undone:
		return []string{KindUndone}
	case m.Lock == SharedLock:
		return []string{KindShared, m.Kind.String()}
	case m.Lock == ExclusiveLock:
		return []string{KindExclusive, m.Kind.String()}
	}
	return []string{m.Kind.String()}
}

func (b *Base) drawOne(c *Client, next func(readOnly bool, before []Move) Move) Plan {
	x, r := &b.Txn, c.Rand
	p := Plan{Kind: KindReadWrite, FixAt: -1, VanishAt: -1}
	switch n := r.IntN(100); {
	case n < x.Past && len(c.PastTimestamps) > 0:
		p.Kind, p.Options.At = KindPast, Timestamp(c.PastTimestamps[r.IntN(len(c.PastTimestamps))])
	case n < x.Past+x.ReadOnly:
		p.Kind = KindReadOnly
	}
	p.Options.Name = p.Kind
	readOnly := p.Kind != KindReadWrite
	for range 1 + r.IntN(x.Ops) {
		p.Moves = append(p.Moves, next(readOnly, p.Moves))
	}
	if !readOnly && r.IntN(100) < x.Nested {
		p.Moves = nest(c, p.Moves, func(before []Move) Move { return next(false, before) }, 0)
	}
	if r.IntN(100) < x.Long {
		p.Pause = x.Pause
	}
	if !readOnly && x.Fixed > 0 && r.IntN(100) < x.Fixed {
		p.FixAt = r.IntN(len(p.Moves))
	}
	p.Options.Priority = b.DrawPriority(c)
	if r.IntN(1000) < x.Vanish {
		p.VanishAt, p.away, p.goesOn = r.IntN(len(p.Moves)), Exponential(r, x.Away), r.IntN(2) == 0
	}
	p.Options.Patient = x.Patient > 0 && r.IntN(100) < x.Patient
	return p
}

// DrawPriority draws the priority of a transaction.
func (b *Base) DrawPriority(c *Client) Priority {
	x := &b.Txn
	if x.Low+x.High == 0 {
		return NormalPriority
	}
	return []Priority{LowPriority, HighPriority, NormalPriority}[sampling.Weighted(c.Rand, x.Low, x.High, 100-x.Low-x.High)]
}

// RevisitKey sometimes returns the key index of an earlier move whose kind may accepts, so that a
// transaction uses a key twice. Otherwise it returns -1.
func (b *Base) RevisitKey(c *Client, before []Move, may func(MoveKind) bool) int {
	if b.Txn.Again == 0 || c.Rand.IntN(100) >= b.Txn.Again {
		return -1
	}
	moves := slices.DeleteFunc(slices.Clone(before), func(m Move) bool { return !may(m.Kind) })
	if len(moves) == 0 {
		return -1
	}
	return moves[c.Rand.IntN(len(moves))].At
}

// nest puts a savepoint somewhere, with moves of its own and perhaps another
// savepoint within.
func nest(c *Client, moves []Move, next func(before []Move) Move, depth int) []Move {
	at := c.Rand.IntN(len(moves) + 1)
	m := Move{Kind: MoveNested, Undone: c.Rand.IntN(2) == 0}
	for range 1 + c.Rand.IntN(3) {
		m.inner = append(m.inner, next(append(moves[:at:at], m.inner...)))
	}
	if depth < 2 && c.Rand.IntN(2) == 0 {
		m.inner = nest(c, m.inner, next, depth+1)
	}
	return slices.Concat(moves[:at], []Move{m}, moves[at:])
}

// RunPlan runs a plan as one transaction. It calls exec for each move, and last, if not nil, before
// the commit. Half of the transactions send their last write together with the commit.
func (b *Base) RunPlan(t env.Task, c *Client, p Plan, exec func(x *Transaction, m Move) error, last func(x *Transaction) error) Outcome {
	atOnce := c.Rand.IntN(2) == 0
	return b.Transact(t, c, p.Options, func(x *Transaction) error {
		// Without a time-out, retries would outlast the run, and a client that is rolled back for
		// its absence would be absent again for ever.
		patientRetry := p.Options.Patient && x.attempts > 1
		if patientRetry && c.Done() {
			return ErrRollback
		}
		for i, m := range p.Moves {
			if i == p.VanishAt && !patientRetry {
				left := c.Now()
				err := x.Pause(t, p.away)
				x.Op.Breaks = append(x.Op.Breaks, history.Break{From: left, To: c.Now()})
				if c.Away != nil {
					c.Away(left, c.Now())
				}
				if err != nil {
					return err
				}
				if !p.goesOn {
					return ErrRollback
				}
			}
			if i == p.FixAt {
				if err := x.fix(t); err != nil {
					return err
				}
			}
			if i > 0 && p.Pause > 0 {
				pause := Exponential(c.Rand, p.Pause)
				if patientRetry { // the longest of many pauses would exceed the gateway's limit again and again
					pause = min(pause, p.Pause)
				}
				if err := x.think(t, pause); err != nil {
					return err
				}
			}
			// What last would do after a write to a register is nothing.
			x.last = atOnce && i == len(p.Moves)-1 && (last == nil || m.Kind == MoveWrite || m.Kind == MoveCAS || m.Kind == MoveInitPut) && m.Kind != MoveNested
			if err := x.move(t, m, exec); err != nil {
				return err
			}
		}
		x.Count(p.Kind)
		if x.paused {
			x.Count(KindLong)
		}
		switch p.Options.Priority {
		case LowPriority:
			x.Count(KindLow)
		case HighPriority:
			x.Count(KindHigh)
		}
		if p.Kind != KindReadWrite || last == nil {
			return nil
		}
		return last(x)
	})
}

// move runs and counts a move, or all moves within a savepoint.
func (x *Transaction) move(t env.Task, m Move, exec func(x *Transaction, m Move) error) error {
	if m.Kind != MoveNested {
		err := exec(x, m)
		if _, ok := errors.AsType[*ConditionError](err); ok {
			return nil // the transaction continues without the move
		}
		if err == nil {
			x.kinds = append(x.kinds, m.kinds()...)
		}
		return err
	}
	s, err := x.savepoint(t)
	if err != nil {
		return err
	}
	for _, inner := range m.inner {
		if err := x.move(t, inner, exec); err != nil {
			return err
		}
	}
	if m.Undone {
		return x.rollback(t, s)
	}
	x.Count(MoveNested.String())
	return nil
}

// DrawLock draws what a read locks. A transaction that only reads locks nothing.
func (b *Base) DrawLock(c *Client, readOnly bool) (Lock, bool) {
	n, safe := c.Rand.IntN(100), c.Rand.IntN(2) == 0
	switch {
	case readOnly:
	case n < b.Txn.Shared:
		return SharedLock, safe
	case n < b.Txn.Shared+b.Txn.Exclusive:
		return ExclusiveLock, safe
	}
	return NoLock, false
}

// Locked is a step that locks what it reads.
func (m Move) Locked(s Step) Step {
	s.Op.Lock, s.Op.LockReplicated = m.Lock, m.Lock != NoLock && m.Replicated
	return s
}
