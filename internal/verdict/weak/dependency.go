package weak

import "fmt"

type kind uint8

const (
	ww kind = iota
	wr
	rw
	sessionOrder
	commitOrder
	ownWrite // a transaction missed its own write
)

var kindNames = [...]string{"ww", "wr", "rw", "session", "order", "internal"}

// dependency is a reason why one transaction precedes another.
type dependency struct {
	from, to *txn
	kind     kind
	key      *key
	// version is what an rw dependency's reader read; nil is the initial version.
	version *write
}

// antiDependency returns the dependency from a reader to a writer whose write it missed.
func antiDependency(reader *txn, r *read, writer *txn) dependency {
	return dependency{from: reader, to: writer, kind: rw, key: r.key, version: r.from}
}

// pair states that one transaction commits before another.
type pair struct{ first, second *txn }

// assumption returns the order of commits that the dependency relies on, if any.
func (d *dependency) assumption() (p pair, ok bool) {
	switch {
	case d.kind == ww, d.kind == commitOrder:
		return pair{d.from, d.to}, true
	case d.kind == rw && d.version != nil:
		return pair{d.version.txn, d.to}, true
	}
	return pair{}, false
}

func (t *txn) String() string { return fmt.Sprint("T", t.op.ID) }

func (d *dependency) text() string {
	switch d.kind {
	case ww:
		return fmt.Sprintf("%s wrote %s after %s", d.to, d.key.name, d.from)
	case wr:
		return fmt.Sprintf("%s read the write of %s to %s", d.to, d.from, d.key.name)
	case rw:
		version := "the initial version"
		if d.version != nil {
			version = "the earlier version of " + d.version.txn.String()
		}
		return fmt.Sprintf("%s missed the write of %s to %s and read %s", d.from, d.to, d.key.name, version)
	case sessionOrder:
		return fmt.Sprintf("client %s ran %s before %s", d.from.op.Client, d.from, d.to)
	case commitOrder:
		return fmt.Sprintf("%s committed before %s", d.from, d.to)
	}
	return fmt.Sprintf("%s read %s after writing it, and missed its own write", d.from, d.key.name)
}

// violation is a cycle of dependencies that a model forbids.
type violation struct {
	name  string
	cycle []dependency
	// cases are the assumptions of the cycle that the history alone does not imply, and proofs
	// the dependencies that imply the others.
	cases  []pair
	proofs [][]dependency
}

// newViolation joins adjacent dependencies on one key. The shorter cycle assumes less about the
// order of versions, so it rules out more orders.
func newViolation(name string, cycle ...dependency) *violation {
	v := &violation{name: name}
	for _, d := range cycle {
		n := len(v.cycle)
		switch {
		case d.kind == commitOrder && d.from == d.to:
		case n > 0 && d.kind == ww && v.cycle[n-1].kind == ww && v.cycle[n-1].key == d.key:
			v.cycle[n-1].to = d.to
		default:
			v.cycle = append(v.cycle, d)
		}
	}
	return v
}
