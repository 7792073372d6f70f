//go:build !race

package roomy

import (
	"bytes"
	"os"
	"runtime"
	"strings"
	"syscall"
	"unsafe"
)

// hugeHeap is how much of the heap's address space asks for huge pages.
const hugeHeap = 512 << 20

// useHugePages asks for transparent huge pages where the kernel gives them only on request. A
// simulation jumps between the memory of many nodes, and with small pages spends a tenth of its
// time or more on TLB misses and page faults.
//
// The runtime has no setting for this. But it reuses the lowest free addresses first, so advice on
// one large allocation, which is freed without being touched, applies to the heap that follows.
// GODEBUG=disablethp=1 turns it off, as does a GOMEMLIMIT, which the allocation might exceed.
func useHugePages() {
	if os.Getenv("GOMEMLIMIT") != "" || strings.Contains(os.Getenv("GODEBUG"), "disablethp=1") {
		return
	}
	mode, err := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
	if err != nil || !bytes.Contains(mode, []byte("[madvise]")) {
		return
	}
	// A failed allocation is fatal, so try first whether the process may map that much.
	trial, err := syscall.Mmap(-1, 0, 2*hugeHeap, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil || syscall.Munmap(trial) != nil {
		return
	}
	_ = syscall.Madvise(untouched(hugeHeap), syscall.MADV_HUGEPAGE) // only advice
	runtime.GC()
}

// untouched allocates n bytes of the heap, and writes only to the first. make would clear all of
// them, and so make them resident, whenever the allocation begins on a page that was used before.
// A strings.Builder does not clear its capacity.
func untouched(n int) []byte {
	var b strings.Builder
	b.Grow(n)
	b.WriteByte(0) // an empty string has no address
	return unsafe.Slice(unsafe.StringData(b.String()), n)
}
