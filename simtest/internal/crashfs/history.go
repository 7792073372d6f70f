package crashfs

import (
	"fmt"
	"slices"

	"simulacrum/internal/base/fsmodel"
	"simulacrum/sim/disk"
)

// Kind is the type of an operation.
type Kind string

// The kinds of operations.
const (
	Create   Kind = "create"
	Mkdir    Kind = "mkdir"
	Link     Kind = "link"
	Rename   Kind = "rename"
	Remove   Kind = "remove"
	Write    Kind = "write"
	Store    Kind = "store" // to a shared mapping, at some time since the previous operation
	Truncate Kind = "truncate"
	Sync     Kind = "sync"
	Chmod    Kind = "chmod"
	Chtimes  Kind = "chtimes"
	Mark     Kind = "mark" // a text of the caller, without effect
	restart  Kind = "restart"

	// These calls, and the others that package guest passes to FailCall, are recorded only if they fail.
	Open  Kind = "open"
	Close Kind = "close"
)

// Op is a recorded operation.
type Op struct {
	Kind  Kind
	Path  string   // relative to the root if it is below it
	Text  string   // of a Mark
	Stack []string // innermost frame first
	Err   error    // an injected failure
	// Continued is set if no crash can separate the operation from the next.
	Continued bool

	inode      inode
	changes    []nameChange
	from       string // the old name of a Rename or Link
	data       []byte
	offset     int64 // for Truncate, the new size
	sync       fsmodel.Sync
	oldSize    int64
	covers     int // the number of operations before a Sync was called
	attributes disk.Attributes
	time       int64
}

// entryName identifies an entry of a directory.
type entryName struct {
	dir  inode
	base string
}

// nameChange assigns an inode to a name, or removes the name if the inode is untracked.
type nameChange struct {
	entryName
	to inode
}

func (o *Op) end() int64 { return o.offset + int64(len(o.data)) }

// Size returns roughly how many bytes of memory the operation takes.
func (o *Op) Size() int {
	const fields = 400
	return fields + len(o.data) + len(o.Text)
}

// Size returns roughly how many bytes of memory the operations take.
func (h *History) Size() (bytes int) {
	for i := range h.Ops {
		bytes += h.Ops[i].Size()
	}
	return bytes
}

// Written returns the range of the file that the operation has written, which may be empty.
func (o *Op) Written() (from, to int64) { return o.offset, o.end() }

// Changes reports whether the operation changes a content, a size or a name.
func (o *Op) Changes() bool { return len(o.data) > 0 || o.ChangesNames() || o.truncates() }

// bytes returns what a write or truncation puts into a range of one page.
func (o *Op) bytes(from, to int64) []byte {
	if o.Kind == Truncate {
		return zeroPage[:to-from]
	}
	return o.data[from-o.offset : to-o.offset]
}

func (o *Op) truncates() bool { return o.Kind == Truncate && o.Err == nil }

// Shortens reports whether the operation is a truncation that removes data.
func (o *Op) Shortens() bool { return o.truncates() && o.offset < o.oldSize }

// abandonsData reports whether the operation has failed to write dirty pages, which then count as clean.
func (o *Op) abandonsData() bool { return o.Err != nil && (o.Kind == Sync || o.Kind == Close) }

// ChangesNames reports whether the operation changes a directory.
func (o *Op) ChangesNames() bool { return len(o.changes) > 0 }

// String describes the operation and its error.
func (o *Op) String() string {
	text := fmt.Sprintf("%s %s", o.Kind, o.Path)
	switch o.Kind {
	case Rename, Link:
		text = fmt.Sprintf("%s %s to %s", o.Kind, o.from, o.Path)
	case Write:
		text += fmt.Sprintf(", %d bytes at %d", len(o.data), o.offset)
	case Store:
		text = fmt.Sprintf("store to mapped %s, %d bytes at %d, before the call", o.Path, len(o.data), o.offset)
	case Truncate:
		text += fmt.Sprintf(" to %d bytes", o.offset)
	case Sync:
		if o.sync.Length > 0 {
			text += fmt.Sprintf(", only %d bytes at %d", o.sync.Length, o.sync.Offset)
		}
	}
	if o.Err != nil {
		text += fmt.Sprintf(" FAILS (%v)", o.Err)
	}
	return text
}

// History is a durable tree and the operations since. A point is a number of operations.
type History struct {
	Ops []Op

	base    *Tree
	queries []Injection // of the last process
	pieces  []piece     // computed on first use, after the recording
}

// NewHistory returns a history without operations.
func NewHistory(durable *Tree) *History { return &History{base: durable} }

// KilledAt returns the history that a new process continues after a kill. Unsynced pieces stay unsynced.
func (h *History) KilledAt(point int) *History {
	return &History{base: h.base, Ops: append(slices.Clip(h.Ops[:point]), Op{Kind: restart})}
}

// State returns the tree at a point without the lost pieces, which must be a result of Lose.
func (h *History) State(point int, lost []Piece) *Tree {
	t := h.base.clone()
	intact := point
	if len(lost) > 0 {
		intact = h.OpOf(lost[0])
	}
	for i := range h.Ops[:intact] {
		t.apply(&h.Ops[i])
	}
	if len(lost) == 0 {
		return t
	}
	for i := intact; i < point; i++ {
		t.applyToInode(&h.Ops[i])
	}
	for id, end := h.firstPiece(intact), h.firstPiece(point); id < end; id++ {
		if len(lost) > 0 && lost[0] == id {
			lost = lost[1:]
			continue
		}
		switch p, op := &h.pieces[id], &h.Ops[h.OpOf(id)]; p.kind {
		case sectorPiece:
			t.nodes[op.inode].write(op.bytes(p.from, p.to), p.from)
		case growthPiece:
			t.nodes[op.inode].size = p.to
		case metadataPiece:
			t.applyMetadata(op)
		}
	}
	for _, n := range t.nodes {
		n.resize(n.size) // sectors may have survived without the size that shows them
	}
	return t
}

// apply applies a whole operation.
func (t *Tree) apply(op *Op) {
	t.applyToInode(op)
	t.applyMetadata(op)
	if n := t.nodes[op.inode]; len(op.data) > 0 {
		n.write(op.data, op.offset)
		n.size = max(n.size, op.end())
	}
}

// applyToInode applies the effects that are never lost: a new inode, permissions and times.
func (t *Tree) applyToInode(op *Op) {
	if op.Err != nil {
		return
	}
	switch op.Kind {
	case Create:
		t.nodes = append(t.nodes, &node{pages: map[int64]*page{}, attributes: op.attributes, modified: op.time})
	case Mkdir:
		t.nodes = append(t.nodes, &node{entries: map[string]inode{}, attributes: op.attributes, modified: op.time})
	case Chmod:
		t.nodes[op.inode].attributes = op.attributes
	case Write, Store, Truncate, Chtimes:
		t.nodes[op.inode].modified = op.time
	}
}

// applyMetadata applies a truncation or a change of names.
func (t *Tree) applyMetadata(op *Op) {
	if op.truncates() {
		t.nodes[op.inode].resize(op.offset)
	}
	for _, c := range op.changes {
		if entries := t.nodes[c.dir].entries; c.to == untracked {
			delete(entries, c.base)
		} else {
			entries[c.base] = c.to
		}
	}
}

// FailedSync returns the first sync or close before a point that failed and would have covered operation i, or nil.
func (h *History) FailedSync(i, point int) *Op {
	for j := i; j < point; j++ {
		if sync := &h.Ops[j]; sync.abandonsData() && i < sync.covers && h.Ops[i].syncedBy(sync.inode) {
			return sync
		}
	}
	return nil
}

// syncedBy reports whether POSIX makes the operation durable by a sync of the inode. A rename
// needs the directory of its new name.
func (o *Op) syncedBy(id inode) bool {
	if o.ChangesNames() {
		return o.changes[len(o.changes)-1].dir == id
	}
	return o.inode == id
}

// SameOps reports whether two histories have the same operations, at whatever times.
func (h *History) SameOps(other *History) bool {
	return slices.EqualFunc(h.Ops, other.Ops, func(a, b Op) bool {
		return a.String() == b.String() && a.Text == b.Text && a.covers == b.covers && slices.Equal(a.data, b.data)
	})
}
