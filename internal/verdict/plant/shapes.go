package plant

// shape is an anomaly of a few transactions, as a pattern on what they request. Write skew, for
// example, needs one transaction that reads x and writes y, and one that reads y and writes x. A
// history with two such transactions has a place for it, whatever they were answered.
type shape struct {
	name string
	// needs describes the roles to the user.
	needs string
	roles []role
	// disjoint is set if no two of the transactions may write the same key.
	disjoint bool
	// conflict is set if a correct system may prevent the anomaly by aborting a transaction. One role
	// may then go to an unsuccessful transaction that overlapped another.
	conflict bool
}

// role is one transaction of a shape.
type role struct {
	// reads and writes have a letter from x to z for each access. Different letters are different keys.
	reads, writes string
	// follows relates the transaction to that of the previous role.
	follows relation
	// sees lists the earlier roles whose writes its reads return, in the order of those writes.
	sees []int
	view view
	// concurrent is set if the transaction must overlap those of all earlier roles.
	concurrent bool
	// aborts makes the transaction fail.
	aborts bool
	// only is a further condition on the transaction, or nil.
	only func(*transaction) bool
}

type relation uint8

const (
	anyTime      relation = iota
	inSession             // it begins after the other has returned, in the same session
	otherSession          // the same, in another session
)

// view selects the reads that return what a role sees, among those of keys with such writes.
type view uint8

const (
	allReads view = iota
	firstRead
	laterReads
)

func sees(roles ...int) []int { return roles }

// variants returns a shape like s for each list of roles.
func (s shape) variants(roles ...[]role) (all []shape) {
	for _, r := range roles {
		s.roles = r
		all = append(all, s)
	}
	return all
}

func dirtyRead() []shape {
	return shape{name: "a read of a failed write", needs: "a read of a key that another transaction writes"}.variants(
		[]role{{writes: "x", aborts: true}, {reads: "x", sees: sees(0)}})
}

func fracturedRead(v view) []shape {
	return shape{name: "a fractured read", needs: "a transaction that writes two keys, and another that reads both"}.variants(
		[]role{{writes: "xy"}, {reads: "xy", sees: sees(0), view: v}},
		[]role{{writes: "x"}, {reads: "xx", sees: sees(0), view: v}})
}

func lostUpdate() []shape {
	return shape{name: "a lost update", needs: "two transactions that read a key and then write it", conflict: true}.variants(
		[]role{{reads: "x", writes: "x"}, {reads: "x", writes: "x"}},
		[]role{{writes: "x"}, {reads: "x", writes: "x"}, {reads: "x", sees: sees(0, 1)}})
}

func forkedReads() []shape {
	return shape{name: "a long fork", needs: "two transactions that read the same two keys, which two others write"}.variants(
		[]role{{writes: "x"}, {reads: "xy", sees: sees(0)}, {writes: "y"}, {reads: "xy", sees: sees(2)}})
}

// writeSkew includes the read-only anomaly of Fekete, O'Neil and O'Neil (2004), and a ring of three.
func writeSkew() []shape {
	const needs = "two transactions that write different keys, each of which reads a key that the other writes"
	return shape{name: "write skew", needs: needs, disjoint: true, conflict: true}.variants(
		[]role{{reads: "x", writes: "y"}, {reads: "y", writes: "x"}},
		[]role{{reads: "x", writes: "y"}, {writes: "x"}, {reads: "xy", sees: sees(1)}},
		[]role{{reads: "x", writes: "y"}, {reads: "y", writes: "z"}, {reads: "z", writes: "x"}})
}

const missingCause = "a read of a write without its cause"

func causeInTransaction() []shape {
	return shape{name: missingCause, needs: "a transaction that reads one written key and writes another, and one that reads both"}.variants(
		[]role{{writes: "x"}, {reads: "x", writes: "y", sees: sees(0)}, {reads: "xy", sees: sees(1)}})
}

func causeInSession() []shape {
	cause, observer := role{writes: "x"}, role{reads: "x", sees: sees(0)}
	return shape{name: missingCause, needs: "a client that reads one written key and then writes another, and a transaction that reads both"}.variants(
		[]role{cause, observer, {writes: "y", follows: inSession}, {reads: "xy", sees: sees(2)}},
		[]role{cause, observer, {writes: "y", follows: inSession}, {reads: "y", sees: sees(2)}, {reads: "x", follows: inSession}},
		[]role{cause, observer, {writes: "x", follows: inSession}, {reads: "x", sees: sees(2)}, {reads: "x", follows: inSession, sees: sees(0)}})
}

func missedOwnWrite() []shape {
	return shape{name: "a read that misses its client's write", needs: "a client that reads a key after it has written it"}.variants(
		[]role{{writes: "x"}, {reads: "x", follows: inSession}})
}

func regressingRead() []shape {
	return shape{name: "a read that goes back in time", needs: "a client that reads a written key twice"}.variants(
		[]role{{writes: "x"}, {reads: "x", sees: sees(0)}, {reads: "x", follows: inSession}})
}

func staleRead() []shape {
	return shape{name: "a stale read", needs: "a read of a key that begins after another client's write to it has returned"}.variants(
		[]role{{writes: "x"}, {reads: "x", follows: otherSession}},
		[]role{{writes: "x"}, {reads: "x", sees: sees(0)}, {reads: "x", follows: otherSession}})
}

// causalReverse needs the real-time order of two transactions that share no key.
func causalReverse() []shape {
	const needs = "two writes in sequence by two clients, and a transaction that reads both keys meanwhile"
	return shape{name: "a causal reverse", needs: needs, disjoint: true}.variants(
		[]role{{writes: "x"}, {writes: "y", follows: otherSession}, {reads: "xy", sees: sees(1), concurrent: true}},
		[]role{{writes: "x"}, {reads: "y", follows: otherSession}, {reads: "x", writes: "y", concurrent: true}})
}

func (r relation) clients() string {
	if r == inSession {
		return "one client"
	}
	return "two clients"
}

func skippedWrite(r relation) []shape {
	return shape{name: reordered, needs: "two writes in sequence by " + r.clients() + ", and a transaction that reads both keys"}.variants(
		[]role{{writes: "x"}, {writes: "y", follows: r}, {reads: "xy", sees: sees(1)}})
}

// swappedWrites shows only in lists, since a register does not reveal the order of its writes.
func swappedWrites(r relation) []shape {
	return shape{name: "a swap of two writes", needs: "two appends to a list in sequence by " + r.clients() + ", and a read of it"}.variants(
		[]role{{writes: "x"}, {writes: "x", follows: r}, {reads: "x", sees: sees(1, 0)}})
}
