package guest

import (
	"bytes"
	"encoding/binary"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

const noReserve = syscall.MAP_NORESERVE

// image is a file in memory with what a program's memory holds at its start. Guests map it: a page is copied when a guest writes to it.
type image struct {
	fd, size int
	content  []byte // a read-only mapping
}

// newImage returns an image with a copy of data.
func newImage(data []byte) (*image, error) {
	fd, err := unix.MemfdCreate("guest", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	i := &image{fd: fd, size: len(data)}
	for len(data) > 0 {
		n, err := unix.Write(fd, data)
		if err != nil {
			i.close()
			return nil, err
		}
		data = data[n:]
	}
	i.content, err = unix.Mmap(fd, 0, i.size, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		i.close()
		return nil, err
	}
	return i, nil
}

// show puts the image at the beginning of a memory that was mapped.
func (i *image) show(all []byte) error { return i.mapOver(all[:i.size]) }

// mapOver replaces mapped memory by a private mapping of as many bytes of the image.
func (i *image) mapOver(memory []byte) error {
	_, err := unix.MmapPtr(i.fd, 0, unsafe.Pointer(&memory[0]), uintptr(len(memory)), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_FIXED)
	return err
}

// data returns the content, which is read-only.
func (i *image) data() []byte { return i.content }

// fill copies the image to the beginning of a memory.
func (i *image) fill(all []byte) { copy(all, i.content) }

// restore undoes the stores to a memory that has held the image. Runs of one program write to the same
// pages, so that a new mapping would repeat all their page faults.
func (i *image) restore(all []byte) {
	pageSize := os.Getpagesize()
	pages := readPageMap(all[:i.size])
	for at := 0; at < i.size; at += pageSize {
		if !pages.isFileBacked(at / pageSize) {
			original := i.content[at:min(at+pageSize, i.size)]
			// Copying an equal page would make it private permanently.
			if !bytes.HasPrefix(all[at:], original) {
				copy(all[at:], original)
			}
		}
	}
}

// pageMap holds the entries of /proc/self/pagemap for consecutive pages: see proc(5).
type pageMap []byte

const pageMapEntrySize = 8

// readPageMap returns the entries for a memory that starts at a page, if the system has them.
func readPageMap(memory []byte) pageMap {
	f, err := os.Open("/proc/self/pagemap")
	if err != nil {
		return nil
	}
	defer f.Close()
	first := uintptr(unsafe.Pointer(&memory[0])) / uintptr(os.Getpagesize())
	entries := make(pageMap, len(memory)/os.Getpagesize()*pageMapEntrySize)
	n, _ := f.ReadAt(entries, int64(first)*pageMapEntrySize)
	return entries[:n]
}

// isFileBacked reports whether a page is known to be the file's own, and not a private copy.
func (m pageMap) isFileBacked(page int) bool {
	const present, fileBacked = 1 << 63, 1 << 61
	if (page+1)*pageMapEntrySize > len(m) {
		return false
	}
	entry := binary.NativeEndian.Uint64(m[page*pageMapEntrySize:])
	return entry&present != 0 && entry&fileBacked != 0
}

// close frees the image.
func (i *image) close() {
	_ = unix.Munmap(i.content)
	_ = unix.Close(i.fd)
}
