package guest

import (
	"runtime"
	"slices"
	"sync" //determinism:ok a reused instance equals a new one
	"unsafe"

	"golang.org/x/sys/unix"

	"simulacrum/sim/guest/native"
)

const (
	smallPage, hugePage = 4 << 10, 2 << 20
	// maxPooledPages is the number of huge pages that an idle instance keeps. They hold the heap of
	// a server such as etcd.
	maxPooledPages = 24
)

// instancePool keeps the instances of a program's ended processes for its next ones, in any
// simulation. Clearing their memory costs less than unmapping it and faulting it in again. The
// garbage collector closes the instances that stay idle.
type instancePool struct {
	idle sync.Pool // of *idleInstance
}

type idleInstance struct {
	instance *native.Instance
	closer   runtime.Cleanup
}

// get removes and returns an instance that is ready to run, or nil.
func (p *instancePool) get() *native.Instance {
	idle, ok := p.idle.Get().(*idleInstance)
	if !ok {
		return nil
	}
	idle.closer.Stop()
	runtime.KeepAlive(idle)
	return idle.instance
}

// put adds an instance that is ready to run.
func (p *instancePool) put(instance *native.Instance) {
	idle := &idleInstance{instance: instance}
	idle.closer = runtime.AddCleanup(idle, func(i *native.Instance) { _ = i.Close() }, instance) //determinism:ok it only frees memory
	p.idle.Put(idle)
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
