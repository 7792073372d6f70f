package disk

import "time"

// pageCache decides which reads go to the device. It models time only: the bytes are always in
// content.pages. Eviction is first in, first out, which needs one number for each page and no list.
type pageCache struct {
	pages int64 // capacity; 0: no limit, and every read hits
	clock int64 // number of pages that have entered the cache
}

// LimitPageCache limits the machine's page cache to so many bytes, or lifts the limit if bytes is 0.
// With a limit, pages that were evicted, or not used since the last power loss, cost device time to read.
func (m *mount) LimitPageCache(bytes int64) {
	if m.alive() {
		m.disk.pageCache.pages = (max(bytes, 0) + PageSize - 1) / PageSize
	}
}

// flush evicts all pages.
func (c *pageCache) flush() { c.clock += c.pages }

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
	missing := d.pageCache.load(&f.inode.file, off, n)
	if missing == 0 || f.mount.proc == nil {
		return
	}
	var wait time.Duration
	if gap := off - f.lastMissEnd; f.lastMissEnd == 0 || gap < 0 || gap > PageSize {
		wait = d.cfg.Profile.Read
	}
	if rate := d.cfg.Profile.BytesPerSecond; rate > 0 {
		wait += time.Duration(missing * (PageSize * int64(time.Second) / rate))
	}
	f.lastMissEnd = off + int64(n)
	f.mount.proc.Busy(wait)
}
