package graph

import "strings"

// Names lists the names of all that can be found, from worst to mildest within each
// group; those of cycles also stand with -session or -realtime behind them.
func Names() []string {
	return []string{"G0", "G1c", "G-single", "G-nonadjacent", "G2-item", lostUpdate,
		abortedRead, intermediateRead, dirtyUpdate, internal, futureRead, incompatible, duplicates, garbage, lostWrite, abortedWrite}
}

// What stands behind the name of a cycle that needs an edge of time.
const (
	realTimeSuffix = "-realtime"
	sessionSuffix  = "-session"
)

// Timed tells whether a name is of a cycle that needs real time or a session: without
// those the transactions in it have a serial order.
func Timed(name string) bool {
	return strings.HasSuffix(name, realTimeSuffix) || strings.HasSuffix(name, sessionSuffix)
}

// Doc says in one sentence what a name means; "" for one that is not known.
func Doc(name string) string {
	base, timed := strings.CutSuffix(name, realTimeSuffix)
	session := false
	if !timed {
		base, session = strings.CutSuffix(name, sessionSuffix)
	}
	doc := ""
	switch base {
	case "G0":
		doc = "a cycle of ww dependencies: each transaction overwrote the previous one (a dirty write)"
	case "G1c":
		doc = "a cycle of ww and wr dependencies: each transaction read or overwrote a write of the previous one (circular information flow)"
	case "G-single":
		doc = "a cycle with one anti-dependency: a transaction saw part of another's effects and missed another part (read skew)"
	case "G-nonadjacent":
		doc = "a cycle with several anti-dependencies, none adjacent: snapshot isolation forbids it too"
	case "G2-item":
		doc = "a cycle with adjacent anti-dependencies: two transactions in a row each missed a write of the next (write skew)"
	case lostUpdate:
		doc = "a transaction read a key and wrote it, overwriting an update that was committed in between"
	case abortedRead:
		doc = "a transaction read a write of a failed transaction (an aborted read)"
	case intermediateRead:
		doc = "a transaction read a value that its writer overwrote before committing (an intermediate read)"
	case dirtyUpdate:
		doc = "a committed transaction built on a write of a failed transaction"
	case internal:
		doc = "a transaction contradicts its own earlier reads or writes"
	case futureRead:
		doc = "a transaction read its own later write"
	case incompatible:
		doc = "two reads of one key disagree on the order of its versions"
	case duplicates:
		doc = "one write took effect twice"
	case garbage:
		doc = "a read returned a value that no transaction wrote"
	case lostWrite:
		doc = "a write of a committed transaction was never applied"
	case abortedWrite:
		doc = "the store applied a write of a transaction that failed"
	default:
		return ""
	}
	switch {
	case timed:
		doc += "; the cycle includes a real-time edge, from a response to a later request"
	case session:
		doc += "; the cycle includes session order"
	}
	return doc
}
