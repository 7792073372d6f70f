package disk

import (
	"slices"
	"time"

	"simulacrum/sim"
)

// pageCache decides which reads go to the device. It models time only: the bytes are always in
// content.pages. Eviction is first in, first out, which needs one number for each page and no list.
type pageCache struct {
	pages int64 // capacity; 0: no limit, and every read hits
	clock int64 // number of pages that have entered the cache

	channels []sim.Time // when each channel of the device finishes its prefetches
	inFlight []prefetch
}

// prefetch is a read that the device serves in the background.
type prefetch struct {
	file        *content
	first, last int64 // pages
	done        sim.Time
}

// LimitPageCache limits the machine's page cache to so many bytes, or lifts the limit if bytes is 0.
// With a limit, pages that were evicted, or not used since the last power loss, cost device time to read.
func (m *mount) LimitPageCache(bytes int64) {
	if m.alive() {
		m.disk.pageCache.pages = (max(bytes, 0) + PageSize - 1) / PageSize
	}
}

// flush evicts all pages.
func (c *pageCache) flush() {
	c.clock += c.pages
	c.channels, c.inFlight = nil, nil
}

// load brings n bytes at off into the cache, and returns the number of pages that were missing.
func (c *pageCache) load(file *content, off int64, n int) (missing int64) {
	if c.pages == 0 || n == 0 {
		return 0
	}
	last := min((off+int64(n)-1)/PageSize, int64(len(file.pages))-1)
	for i := off / PageSize; i <= last; i++ {
		if pg := &file.pages[i]; pg.data != nil && (pg.loaded == 0 || c.clock-pg.loaded >= c.pages) {
			c.clock++
			pg.loaded = c.clock
			missing++
		}
	}
	return missing
}

// chargeMisses keeps the machine busy while the device reads the pages that are not cached. A read
// never parks its task. A miss that follows the previous one is served by read-ahead, and costs
// only the transfer.
func (f *file) chargeMisses(off int64, n int) {
	d := f.mount.disk
	f.awaitPrefetches(off, n)
	missing := d.pageCache.load(&f.inode.file, off, n)
	if missing == 0 || f.mount.proc == nil {
		return
	}
	wait := d.transferTime(missing)
	if gap := off - f.lastMissEnd; f.lastMissEnd == 0 || gap < 0 || gap > PageSize {
		wait += d.cfg.Profile.Read
	}
	f.lastMissEnd = off + int64(n)
	f.mount.proc.Busy(wait)
}

// transferTime returns how long the device takes to deliver so many pages, without its latency.
func (d *Disk) transferTime(pages int64) time.Duration {
	if rate := d.cfg.Profile.BytesPerSecond; rate > 0 {
		return time.Duration(pages * (PageSize * int64(time.Second) / rate))
	}
	return 0
}

// startRead queues the missing pages on the channel of the device that is free first.
func (f *file) startRead(off int64, n int) {
	d, c := f.mount.disk, &f.mount.disk.pageCache
	missing := c.load(&f.inode.file, off, n)
	if missing == 0 || f.mount.proc == nil {
		return
	}
	if c.channels == nil {
		c.channels = make([]sim.Time, d.device.channels)
	}
	now := f.mount.proc.Ready()
	free := &c.channels[slices.Index(c.channels, slices.Min(c.channels))]
	*free = max(*free, now).Add(d.cfg.Profile.Read + d.transferTime(missing))
	c.inFlight = slices.DeleteFunc(c.inFlight, func(p prefetch) bool { return p.done <= now })
	c.inFlight = append(c.inFlight, prefetch{&f.inode.file, off / PageSize, (off + int64(n) - 1) / PageSize, *free})
}

// awaitPrefetches keeps the machine busy until the prefetched pages of a read have arrived.
func (f *file) awaitPrefetches(off int64, n int) {
	proc := f.mount.proc
	for _, p := range f.mount.disk.pageCache.inFlight {
		if p.file == &f.inode.file && p.first*PageSize < off+int64(n) && off/PageSize <= p.last && proc != nil && p.done > proc.Ready() {
			proc.Busy(p.done.Sub(proc.Ready()))
		}
	}
}
