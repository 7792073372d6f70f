package guest

import (
	"bytes"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestImageRestore(t *testing.T) {
	content := bytes.Repeat([]byte{7}, 3*os.Getpagesize()+10)
	start, err := newImage(content)
	if err != nil {
		t.Fatal(err)
	}
	defer start.close()
	memory, err := unix.Mmap(-1, 0, len(content), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(memory)
	if err := start.show(memory); err != nil {
		t.Fatal(err)
	}
	// The stores hit an untouched page, a restored one, one that was only read, and the partial last one.
	for _, at := range []int{0, 1, os.Getpagesize(), len(content) - 1} {
		memory[at]++
		start.restore(memory)
		if !bytes.Equal(memory, content) {
			t.Fatalf("the store at %d has survived", at)
		}
	}
}
