//go:build !race

package roomy

import (
	"bytes"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"unsafe"
)

func TestReusedAddressesStayUntouched(t *testing.T) {
	const size = 64 << 20
	// The second allocation reuses addresses of the first, which the runtime considers dirty.
	debug.FreeOSMemory() // of whatever ran before
	untouched(2 * size)
	runtime.GC()
	b := untouched(size)

	pages := make([]byte, size/os.Getpagesize())
	if _, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&b[0])), size, uintptr(unsafe.Pointer(&pages[0]))); errno != 0 {
		t.Fatal(errno)
	}
	if resident := bytes.Count(pages, []byte{1}); resident > len(pages)/2 {
		t.Errorf("%d of %d pages are resident", resident, len(pages))
	}
}
