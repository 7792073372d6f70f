package store

import (
	"errors"
	"slices"

	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

const (
	// scanStep is the cost that a background scan may have before it lets other tasks run. A node has
	// one thread, so a longer scan would delay its heartbeats until transactions and leases expire.
	scanStep = 128 << 10
	// The cost of an entry is its size plus scanEntryCost.
	scanEntryCost = 256
)

// errScanEnded is returned if the store or the task has ended while a scan was paused.
var errScanEnded = errors.New("the scan was interrupted")

// scanPacer divides background scans into steps. A nil *scanPacer never pauses.
type scanPacer struct {
	s     *Store
	t     env.Task
	spent int
}

// spend counts an entry of the given size, and reports whether the step is complete.
func (p *scanPacer) spend(size int) bool {
	if p == nil {
		return false
	}
	p.spent += size + scanEntryCost
	return p.spent >= scanStep
}

// pause lets other tasks run if the step is complete. The caller must have no open iterator, because
// the engine may close meanwhile.
func (p *scanPacer) pause() error {
	if p == nil || p.spent < scanStep {
		return nil
	}
	if p.spent = 0; p.t.Sleep(0) != nil || p.s.stopped {
		return errScanEnded
	}
	return nil
}

// scan calls visit for the engine's entries from lo to hi, until it returns false.
func (p *scanPacer) scan(r storage.Reader, lo, hi []byte, visit func(key []byte, size int) bool) error {
	for {
		it := r.NewIter(lo, hi)
		lo = nil
		for ok := it.First(); ok; ok = it.Next() {
			size := len(it.Key()) + len(it.Value())
			if !visit(it.Key(), size) {
				break
			}
			if p.spend(size) {
				lo = append(slices.Clone(it.Key()), 0)
				break
			}
		}
		err := it.Err()
		if it.Close(); err != nil || lo == nil {
			return err
		}
		if err := p.pause(); err != nil {
			return err
		}
	}
}
