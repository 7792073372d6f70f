package crashfs

import (
	"bytes"
	"math"
	"slices"
	"sort"

	"simulacrum/internal/base/fsmodel"
	"simulacrum/sim/disk"
)

// FileSystem is a model of what a power loss leaves.
type FileSystem = fsmodel.FileSystem

// The file systems. Each has all states of the ones before it.
const (
	Any   = fsmodel.Any
	Ext4  = fsmodel.Ext4
	POSIX = fsmodel.POSIX
)

// Piece identifies an atomic part of an operation. Pieces are numbered in the order of the history.
type Piece int32

type pieceKind uint8

const (
	sectorPiece   pieceKind = iota
	growthPiece             // the size after a write to a sector
	metadataPiece           // a truncation or a change of names
)

type piece struct {
	from, to  int64 // the offsets of a sector or growth
	op        int32
	durableAt [POSIX + 1]int32 // the first point at which it cannot be lost
	kind      pieceKind
	allocates bool // its operation is the first to write the page
	abandoned bool // during the analysis: a failed sync has marked the page clean
}

func (p *piece) page() int64 { return p.from / disk.PageSize }

func (p *piece) changesMetadata() bool { return p.kind != sectorPiece || p.allocates }

// OpOf returns the index of a piece's operation.
func (h *History) OpOf(id Piece) int { return int(h.pieces[id].op) }

// firstPiece returns the number of pieces before a point.
func (h *History) firstPiece(point int) Piece {
	h.ensurePieces()
	return Piece(sort.Search(len(h.pieces), func(i int) bool { return int(h.pieces[i].op) >= point }))
}

// analysis splits operations into pieces, and finds the sync that makes each durable.
type analysis struct {
	*History
	live       *Tree
	pending    [POSIX + 1][]Piece
	syncFailed bool
}

// ensurePieces runs the analysis unless it has run.
func (h *History) ensurePieces() {
	if h.pieces != nil {
		return
	}
	a := &analysis{History: h, live: h.base.clone()}
	for i := range h.Ops {
		op := &h.Ops[i]
		switch {
		case len(op.data) > 0:
			a.split(i)
		case op.Changes():
			a.zeroTail(i)
			a.add(piece{op: int32(i), kind: metadataPiece})
		case op.Kind == Sync && op.Err == nil:
			a.settle(Any, i, func(*piece, *Op) bool { return true })
			a.sync(Ext4, i)
			a.sync(POSIX, i)
		case op.abandonsData():
			a.syncFailed = true
		}
		if a.syncFailed {
			a.updateAbandoned(op)
		}
		a.live.apply(op)
	}
}

func (a *analysis) add(p piece) {
	for fs := range a.pending {
		p.durableAt[fs] = math.MaxInt32
		a.pending[fs] = append(a.pending[fs], Piece(len(a.pieces)))
	}
	a.pieces = append(a.pieces, p)
}

// split adds the pieces of a write. It omits the sectors that do not change, and the growth inside
// a run of zero pages, since programs write many of both.
func (a *analysis) split(i int) {
	op := &a.Ops[i]
	file := a.live.nodes[op.inode]
	changes := func(from, to int64) bool {
		return !bytes.HasPrefix(file.bytesFrom(from), op.bytes(from, to))
	}
	for start := op.offset; start < op.end(); start = nextMultiple(start, disk.PageSize) {
		end := min(op.end(), nextMultiple(start, disk.PageSize))
		if start > op.offset && end < op.end() && !changes(start, end) {
			continue
		}
		allocates := file.pages[start/disk.PageSize] == nil
		for from := start; from < end; from = nextMultiple(from, disk.SectorSize) {
			p := piece{from: from, to: min(end, nextMultiple(from, disk.SectorSize)), op: int32(i), allocates: allocates}
			if changes(p.from, p.to) {
				a.add(p)
			}
			if p.to > file.size {
				p.kind = growthPiece
				a.add(p)
			}
		}
	}
}

// zeroTail adds the pieces with which a truncation clears the rest of its last page.
func (a *analysis) zeroTail(i int) {
	op := &a.Ops[i]
	if !op.Shortens() {
		return
	}
	end := min(op.oldSize, fsmodel.ZeroedUpTo(op.offset))
	for from := op.offset; from < end; from = nextMultiple(from, disk.SectorSize) {
		to := min(end, nextMultiple(from, disk.SectorSize))
		if !bytes.HasPrefix(a.live.nodes[op.inode].bytesFrom(from), op.bytes(from, to)) {
			a.add(piece{from: from, to: to, op: int32(i)})
		}
	}
}

// nextMultiple returns the least multiple of unit above n.
func nextMultiple(n, unit int64) int64 { return (n/unit + 1) * unit }

// settle makes the pieces durable that precede a sync and are due. It visits the newest first, so
// that due can collect what they depend on.
func (a *analysis) settle(fs FileSystem, sync int, due func(*piece, *Op) bool) {
	for _, id := range slices.Backward(a.pending[fs]) {
		if p := &a.pieces[id]; int(p.op) < a.Ops[sync].covers && due(p, &a.Ops[p.op]) {
			p.durableAt[fs] = int32(sync + 1)
		}
	}
	a.pending[fs] = slices.DeleteFunc(a.pending[fs], func(id Piece) bool { return a.pieces[id].durableAt[fs] != math.MaxInt32 })
}

// writes reports whether a sync writes a sector or a growth of an operation.
func (o *Op) writes(p *piece, op *Op) bool {
	if p.kind == growthPiece {
		return op.inode == o.inode && o.sync.CoveredSize(p.to) == p.to
	}
	return op.inode == o.inode && o.sync.CoversData(p.from) && !p.abandoned
}

// changeOf returns what a truncation or a change of names does to an inode.
func (o *Op) changeOf(id inode) fsmodel.Change {
	switch {
	case o.ChangesNames() && o.syncedBy(id):
		return fsmodel.EntryChanged
	case o.inode != id:
		return fsmodel.Unrelated
	case o.Kind == Truncate:
		return fsmodel.Resized
	case o.Kind == Create || o.Kind == Mkdir:
		return fsmodel.Created
	}
	return fsmodel.Renamed
}

// sync settles the pieces that the sync at index i covers, and the metadata that they depend on.
func (a *analysis) sync(fs FileSystem, i int) {
	sync := &a.Ops[i]
	call := sync.sync
	call.Directory = a.live.nodes[sync.inode].entries != nil
	needed, removed := map[entryName]bool{}, map[inode]bool{}
	committed := false // a later change of metadata is durable
	a.settle(fs, i, func(p *piece, op *Op) bool {
		if p.kind != metadataPiece {
			written := sync.writes(p, op)
			committed = committed || written && p.changesMetadata()
			return written
		}
		isNeeded := committed && fs.HasJournal() ||
			slices.ContainsFunc(op.changes, func(c nameChange) bool { return needed[c.entryName] || removed[c.dir] })
		if !isNeeded && !fs.Commits(call, op.changeOf(sync.inode)) {
			return false
		}
		committed = true
		for _, c := range op.changes {
			needed[c.entryName] = true
		}
		if op.Kind == Remove {
			removed[op.inode] = true
		}
		return true
	})
}

// updateAbandoned tracks the sectors that later syncs skip, because Linux marks the pages of a failed
// sync clean. A write makes a page dirty again. A restart does not: the new process reads the page
// from the cache.
func (a *analysis) updateAbandoned(op *Op) {
	for _, id := range a.pending[POSIX] {
		switch p := &a.pieces[id]; {
		case p.kind != sectorPiece || a.Ops[p.op].inode != op.inode:
		case op.abandonsData() && int(p.op) < op.covers && op.sync.CoversData(p.from):
			p.abandoned = true
		case op.Shortens() && p.page() >= op.offset/disk.PageSize,
			len(op.data) > 0 && op.offset/disk.PageSize <= p.page() && p.page()*disk.PageSize < op.end():
			p.abandoned = false
		}
	}
}
