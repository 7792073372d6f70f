package guest

import (
	"slices"
	"sync" //determinism:ok a reused instance equals a new one
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"simulacrum/simtest/internal/guest/native"
)

const (
	smallPage, hugePage = 4 << 10, 2 << 20
	// maxPooledPages is the number of huge pages that an idle instance keeps. They hold the heap of
	// a server such as etcd.
	maxPooledPages = 24
	// maxIdleTime is about the real time of a server's run, so that the next seed finds its instances.
	maxIdleTime = 5 * time.Second
)

// instancePool keeps the instances of a program's ended processes for its next ones, in any
// simulation. Clearing their memory costs less than unmapping it and faulting it in again. It
// closes the instances that stay idle.
type instancePool struct {
	mu   sync.Mutex
	idle []idleInstance
}

type idleInstance struct {
	instance *native.Instance
	keep     func() bool // cancels the closing, and reports whether the instance is still open
}

// get removes and returns an instance that is ready to run, or nil.
func (p *instancePool) get() *native.Instance {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.idle) > 0 {
		last := p.idle[len(p.idle)-1]
		p.idle = p.idle[:len(p.idle)-1]
		isOpen := last.keep()
		if isOpen {
			return last.instance
		}
	}
	return nil
}

// put adds an instance that is ready to run.
func (p *instancePool) put(instance *native.Instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	closer := time.AfterFunc(maxIdleTime, func() { _ = instance.Close() }) //determinism:ok it only frees memory
	p.idle = append(p.idle, idleInstance{instance, closer.Stop})
}

// recycle makes a used instance equal to a new one, but keeps some of its pages resident.
func (e *nativeEngine) recycle(instance *native.Instance) error {
	memory := instance.Memory()
	memory = memory[:roundUp(len(memory), hugePage)]
	if err := instance.Reset(e.program, len(memory)); err != nil {
		return err
	}
	// Reset prefers small pages, which suit only the short runs of a Series.
	_ = unix.Madvise(memory[len(memory):cap(memory)], unix.MADV_HUGEPAGE)
	e.start.restore(memory)
	imageEnd := roundUp(e.start.size, hugePage)
	clearPages(memory[e.start.size:imageEnd])
	return clearHugePages(memory[imageEnd:], maxPooledPages)
}

// clearHugePages clears anonymous memory. It keeps up to limit resident huge pages, and returns the
// rest to the system.
func clearHugePages(memory []byte, limit int) error {
	for page := range slices.Chunk(memory, hugePage) {
		if limit > 0 && isResident(page) {
			limit--
			clearPages(page)
		} else if err := unix.Madvise(page, unix.MADV_DONTNEED); err != nil {
			return err
		}
	}
	return nil
}

// isResident reports whether all of a huge page can be read without a page fault.
func isResident(page []byte) bool {
	var resident [hugePage / smallPage]byte
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&page[0])), hugePage, uintptr(unsafe.Pointer(&resident)))
	return errno == 0 && !slices.Contains(resident[:], 0)
}

func roundUp(n, unit int) int { return (n + unit - 1) / unit * unit }
