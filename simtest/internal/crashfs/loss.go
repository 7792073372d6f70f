package crashfs

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/base/fsmodel"
	"simulacrum/sim/disk"
)

// Unsynced returns the pieces that a power loss at a point can lose, in order.
func (h *History) Unsynced(fs FileSystem, point int) (pieces []Piece) {
	for id := range h.firstPiece(point) {
		if h.isUnsynced(id, fs, point) {
			pieces = append(pieces, id)
		}
	}
	return pieces
}

func (h *History) isUnsynced(id Piece, fs FileSystem, point int) bool {
	return point < int(h.pieces[id].durableAt[fs])
}

// Lose returns the chosen pieces that are unsynced at a point, and all that the file system cannot
// keep without them, in order.
func (h *History) Lose(fs FileSystem, point int, chosen []Piece) (lost []Piece) {
	if len(chosen) == 0 {
		return nil
	}
	h.ensurePieces()
	units := map[Piece]bool{}
	for _, id := range chosen {
		if h.isUnsynced(id, fs, point) {
			units[h.unit(fs, id)] = true
		}
	}
	if len(units) == 0 {
		return nil
	}
	d := dependencies{fs: fs, files: map[inode]*fileLoss{}, names: map[entryName]bool{}}
	for _, id := range h.Unsynced(fs, point) {
		p, op := &h.pieces[id], &h.Ops[h.OpOf(id)]
		if fs == Any && len(lost) > 0 || units[h.unit(fs, id)] || d.broken(p, op) {
			lost = append(lost, id)
			d.add(p, op)
		}
	}
	return lost
}

// unit returns the first of the pieces that the file system writes atomically with a piece.
func (h *History) unit(fs FileSystem, id Piece) Piece {
	p := &h.pieces[id]
	if fs == Any {
		return h.firstPiece(int(p.op))
	}
	if p.kind == metadataPiece || !p.changesMetadata() {
		return id
	}
	// A new page becomes visible as a whole, when the journal has its extent.
	size := fs.GrowthUnit()
	for i := id; i >= 0 && h.pieces[i].op == p.op && h.pieces[i].from/size == p.from/size; i-- {
		if h.pieces[i].kind == p.kind {
			id = i
		}
	}
	return id
}

// Units returns one piece for each set of unsynced pieces that the file system writes atomically.
func (h *History) Units(fs FileSystem, point int) []Piece {
	return slices.DeleteFunc(h.Unsynced(fs, point), func(id Piece) bool { return h.unit(fs, id) != id })
}

// dependencies holds what has been lost so far.
type dependencies struct {
	fs      FileSystem
	files   map[inode]*fileLoss
	names   map[entryName]bool
	journal bool // some metadata
}

type fileLoss struct {
	sectors, newPages map[int64]bool
	size, entries     bool
	cuts              []int64 // the offsets from which lost truncations have freed the pages
}

func (d *dependencies) file(id inode) *fileLoss {
	if d.files[id] == nil {
		d.files[id] = &fileLoss{sectors: map[int64]bool{}, newPages: map[int64]bool{}}
	}
	return d.files[id]
}

func (d *dependencies) add(p *piece, op *Op) {
	f := d.file(op.inode)
	switch {
	case p.kind == sectorPiece:
		f.sectors[p.from/disk.SectorSize] = true
	case p.kind == growthPiece || op.Kind == Truncate:
		f.size = true
	}
	if p.kind == metadataPiece && op.Shortens() {
		f.cuts = append(f.cuts, fsmodel.ZeroedUpTo(op.offset))
	}
	if p.kind == sectorPiece && p.allocates {
		f.newPages[p.page()] = true
	}
	for _, c := range op.changes {
		d.names[c.entryName] = true
		d.file(c.dir).entries = true
	}
	d.journal = d.journal || p.kind == metadataPiece
}

// broken reports whether a piece depends on one that is lost.
func (d *dependencies) broken(p *piece, op *Op) bool {
	f := d.file(op.inode)
	switch {
	case !d.fs.HasJournal():
	case d.journal && p.changesMetadata(), p.kind == sectorPiece && f.newPages[p.page()]:
		return true
	}
	switch {
	case p.kind == sectorPiece:
		return f.sectors[p.from/disk.SectorSize] || slices.ContainsFunc(f.cuts, func(size int64) bool { return p.to > size })
	case !op.ChangesNames():
		return f.size
	case op.Kind == Remove && f.entries: // only an empty directory can be removed
		return true
	}
	return slices.ContainsFunc(op.changes, func(c nameChange) bool { return d.names[c.entryName] })
}

// Groups returns the sets of unsynced pieces that are often lost together: those of one operation,
// file or page, the sectors of one operation without its size, and all but the last operation.
func (h *History) Groups(fs FileSystem, point int) (groups [][]Piece) {
	type key struct {
		by   string
		a, b int64
	}
	index := map[key]int{}
	unsynced := h.Unsynced(fs, point)
	for _, id := range unsynced {
		p, op := &h.pieces[id], &h.Ops[h.OpOf(id)]
		keys := []key{{"operation", int64(p.op), 0}}
		if !op.ChangesNames() {
			keys = append(keys, key{"file", int64(op.inode), 0})
		}
		if p.kind == sectorPiece {
			keys = append(keys, key{"page", int64(op.inode), p.page()}, key{"sectors", int64(p.op), 0})
		}
		if h.OpOf(id) < h.OpOf(unsynced[len(unsynced)-1]) {
			keys = append(keys, key{by: "earlier"})
		}
		for _, k := range keys {
			if _, ok := index[k]; !ok {
				index[k] = len(groups)
				groups = append(groups, nil)
			}
			groups[index[k]] = append(groups[index[k]], id)
		}
	}
	return slices.CompactFunc(groups, slices.Equal)
}

// DescribeLoss returns which part of operation i is among the lost pieces: "" for none, or "all".
func (h *History) DescribeLoss(i int, lost []Piece) string {
	first, end := h.firstPiece(i), h.firstPiece(i+1)
	from, _ := slices.BinarySearch(lost, first)
	to, _ := slices.BinarySearch(lost, end)
	if from < to && to-from == int(end-first) {
		return "all"
	}
	if from < to && h.pieces[lost[to-1]].kind == metadataPiece {
		return "the new size, but zeros have replaced bytes behind it"
	}
	var ranges [][2]int64
	const toEnd = -1
	for _, id := range lost[from:to] {
		p := &h.pieces[id]
		if op := &h.Ops[i]; p.kind == growthPiece && p.from == op.offset && op.offset >= op.oldSize {
			return "all" // the file ends before the append
		}
		if len(ranges) == 0 || ranges[len(ranges)-1][1] < p.from {
			ranges = append(ranges, [2]int64{p.from, p.to})
		}
		ranges[len(ranges)-1][1] = p.to
		if p.kind == growthPiece { // nothing beyond it is visible
			ranges[len(ranges)-1][1] = toEnd
			break
		}
	}
	var parts []string
	for _, r := range ranges {
		if r[1] == toEnd {
			parts = append(parts, fmt.Sprintf("the end of the file from byte %d", r[0]))
		} else {
			parts = append(parts, fmt.Sprintf("bytes %d-%d", r[0], r[1]-1))
		}
	}
	return strings.Join(parts, ", ")
}

// Survives reports whether operation i has pieces, and none of them is lost.
func (h *History) Survives(i int, lost []Piece) bool {
	return h.firstPiece(i) < h.firstPiece(i+1) && h.DescribeLoss(i, lost) == ""
}
