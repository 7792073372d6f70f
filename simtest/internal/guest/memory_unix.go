//go:build unix

package guest

import (
	"context"
	"syscall"

	"github.com/tetratelabs/wazero/experimental"
)

// withMemory has modules take their memory from the operating system: all that they may ever have is reserved at once, and pages are
// there when they are first used. So nothing is copied when a program grows, and Go's collector has nothing to do with it. The image, if not
// nil, is what it begins with.
func withMemory(ctx context.Context, start *image) context.Context {
	return experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(size, most uint64) experimental.LinearMemory {
		all, err := syscall.Mmap(-1, 0, int(most), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE|noReserve)
		if err != nil { // the system promises no more than it has
			return &plainMemory{start: start}
		}
		if start != nil && start.show(all) != nil {
			start.fill(all)
		}
		return &reservedMemory{all}
	}))
}

type reservedMemory struct{ all []byte }

// Reallocate implements experimental.LinearMemory.
func (m *reservedMemory) Reallocate(size uint64) []byte {
	if size > uint64(len(m.all)) {
		return nil
	}
	return m.all[:size]
}

// Free implements experimental.LinearMemory.
func (m *reservedMemory) Free() { _ = syscall.Munmap(m.all) }

type plainMemory struct {
	all   []byte
	start *image // nil: it begins empty
}

// Reallocate implements experimental.LinearMemory.
func (m *plainMemory) Reallocate(size uint64) []byte {
	if size > uint64(cap(m.all)) {
		grown := make([]byte, size, size+size/4)
		if m.all == nil && m.start != nil {
			m.start.fill(grown)
		}
		copy(grown, m.all)
		m.all = grown
	}
	m.all = m.all[:size]
	return m.all
}

// Free implements experimental.LinearMemory.
func (m *plainMemory) Free() { m.all = nil }
