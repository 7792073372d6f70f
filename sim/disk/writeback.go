package disk

import (
	"slices"

	"simulacrum/internal/base/fsmodel"
)

// The kernel can write a file back at any time, so a power loss can leave a size or a sector that the
// file had between two syncs. A disk with Config.Ordered remembers some of those.

// These limit the memory of a file that is never synced.
const (
	maxEarlyVersions = 4 // of one sector
	maxEarlySizes    = 64
)

// earlySize is a size that a file has had since its last sync.
type earlySize struct {
	size int64
	gen  uint64 // content.gen at that time
	cut  uint32 // cut.number at that time
}

// rememberSize adds a size that a power loss can leave.
func (c *content) rememberSize(size int64) {
	if !c.writesBack {
		return
	}
	if len(c.earlySizes) == maxEarlySizes {
		c.earlySizes = slices.Delete(c.earlySizes, maxEarlySizes/2, maxEarlySizes/2+1)
	}
	c.earlySizes = append(c.earlySizes, earlySize{size, c.gen, c.cut.number})
}

// rememberGrowth adds the sizes during and after a write that extends the file.
func (c *content) rememberGrowth(from, to int64) {
	unit := fsmodel.Ext4.GrowthUnit()
	for size := (max(from, c.size)/unit + 1) * unit; size < to; size += unit {
		c.rememberSize(size)
	}
	c.rememberSize(to)
}

// rememberVersion keeps the content of a dirty sector that is about to be overwritten.
func (c *content) rememberVersion(pg *page, e *dirtySector) {
	last := &e.versions
	for range maxEarlyVersions {
		if *last == nil {
			*last = c.save(pg, e.index, e.gen)
			(*last).early = true
			return
		}
		last = &(*last).next
	}
}

// dropVersions removes some older contents of a sector.
func (c *content) dropVersions(e *dirtySector, drop func(*image) bool) {
	for link := &e.versions; *link != nil; {
		v := *link
		if !drop(v) {
			link = &v.next
			continue
		}
		*link = v.next
		v.next = nil
		c.images.put(v)
	}
}

// settleWriteback draws whether the kernel has written the file back between two syncs. If that were
// always so, a power loss would hardly ever keep an undamaged prefix of a log.
func (c *content) settleWriteback(r chooser) {
	if !c.writesBack || r.IntN(2) == 0 {
		return
	}
	c.earlySizes = nil
	for i := range c.dirty {
		c.dropVersions(&c.dirty[i], func(v *image) bool { return v.early })
	}
}

// drawSize returns the size after a power loss. survived is the end of the last surviving sector.
func (c *content) drawSize(r chooser, survived int64) int64 {
	if len(c.earlySizes) == 0 {
		return r.size(c.durableSize, c.size, survived)
	}
	if i := r.IntN(len(c.earlySizes) + 1); i < len(c.earlySizes) {
		return c.earlySizes[i].size
	}
	return c.durableSize
}
