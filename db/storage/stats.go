package storage

import (
	"fmt"
	"strings"
	"time"
)

// Stats counts the work of an engine since it was opened.
type Stats struct {
	CommittedBytes int64 // of batches passed to Commit
	StagedBytes    int64 // of tables written by stages
	LogBytes       int64 // written to the log
	FlushedBytes   int64 // of tables written by flushes and by recovery
	CompactedBytes int64 // of tables written by compactions
	Compactions    int64

	PointReads    int64 // calls of Get and Front
	TableSearches int64 // tables that point reads searched
	FilterSkips   int64 // tables that point reads skipped because of a filter
	BlockReads    int64 // data blocks that point reads and iterators needed
	BlockMisses   int64 // of these, the blocks that were not in the block cache
	Prefetches    int64 // blocks whose reads Prefetch started
	ScrubbedBytes int64 // of data blocks that the scrubber read

	Stalls    int64 // writes of the log that waited for compaction
	StallTime time.Duration
}

// Stats returns the counters.
func (e *Engine) Stats() Stats { return e.stats }

// readStats returns the counters that a read updates. Reads by observers are not recorded.
func (e *Engine) readStats() *Stats {
	if e.cache.aside {
		return &e.unrecorded
	}
	return &e.stats
}

// Amplification is the cost of an engine relative to the work asked of it. A ratio whose
// denominator is zero is 0.
type Amplification struct {
	Read  float64 // tables searched per point read
	Write float64 // bytes written to logs and tables per byte committed or staged
	Space float64 // bytes in tables and memtables per byte of live keys and values
}

// Amplification returns the three ratios. It scans the whole store to find the live bytes.
func (e *Engine) Amplification() (Amplification, error) {
	var live int64
	var err error
	e.Aside(func() {
		it := e.NewIter(nil, nil)
		defer it.Close()
		for ok := it.First(); ok; ok = it.Next() {
			live += int64(len(it.Key()) + len(it.Value()))
		}
		err = it.Err()
	})
	if err != nil {
		return Amplification{}, err
	}
	s, m := &e.stats, e.Metrics()
	return Amplification{
		Read:  ratio(s.TableSearches, s.PointReads),
		Write: ratio(s.LogBytes+s.StagedBytes+s.FlushedBytes+s.CompactedBytes, s.CommittedBytes+s.StagedBytes),
		Space: ratio(m.TableBytes+m.MemtableBytes, live),
	}, nil
}

func ratio(a, b int64) float64 {
	if b == 0 {
		return 0
	}
	return float64(a) / float64(b)
}

// Inspect returns a report for people: levels, files, counters and amplification.
func (e *Engine) Inspect() string {
	var b strings.Builder
	style := "leveled"
	if e.limits.tiered {
		style = "tiered"
	}
	fmt.Fprintf(&b, "%s compaction; %d bytes in %d memtables\n", style, e.Metrics().MemtableBytes, len(e.state.mems))
	for n, tables := range e.state.levels {
		if len(tables) > 0 {
			fmt.Fprintf(&b, "L%d: %d bytes in %d tables\n", n, totalSize(tables), len(tables))
		}
		for _, t := range tables {
			fmt.Fprintf(&b, "  %s %9d bytes %7d entries %6d deletes %4d range deletions\n",
				tableName(t.num), t.size, t.entries, t.deletes, t.rangeDels)
		}
	}
	s := &e.stats
	fmt.Fprintf(&b, "bytes since start: %d committed, %d staged, %d logged, %d flushed, %d by %d compactions\n",
		s.CommittedBytes, s.StagedBytes, s.LogBytes, s.FlushedBytes, s.CompactedBytes, s.Compactions)
	fmt.Fprintf(&b, "point reads: %d, which searched %d tables and skipped %d by filters\n", s.PointReads, s.TableSearches, s.FilterSkips)
	fmt.Fprintf(&b, "block reads: %d, of which %d missed the cache; %d prefetched\n", s.BlockReads, s.BlockMisses, s.Prefetches)
	if e.limits.scrub > 0 {
		fmt.Fprintf(&b, "scrubber: %d bytes read, %d damaged blocks\n", s.ScrubbedBytes, len(e.Damaged()))
	}
	fmt.Fprintf(&b, "write stalls: %d, %v in all\n", s.Stalls, s.StallTime)
	if a, err := e.Amplification(); err != nil {
		fmt.Fprintf(&b, "amplification: unknown: %v\n", err)
	} else {
		fmt.Fprintf(&b, "amplification: read %.2f, write %.2f, space %.2f\n", a.Read, a.Write, a.Space)
	}
	return b.String()
}
