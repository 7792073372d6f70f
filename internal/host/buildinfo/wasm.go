package buildinfo

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
)

// wasmHeader begins each WebAssembly module: the magic number and the version.
const wasmHeader = "\x00asm\x01\x00\x00\x00"

// SectionPrefix returns how the custom section with a name begins. The name must be below 128 bytes.
func SectionPrefix(name string) []byte { return append([]byte{byte(len(name))}, name...) }

// CustomSection returns the content of a WebAssembly module's custom section, or nil if there is none.
// It skips the other sections without reading them.
func CustomSection(module io.ReaderAt, name string) []byte {
	read := func(at, size int64) []byte {
		data, _ := io.ReadAll(io.NewSectionReader(module, at, size)) // a damaged module gives less
		return data
	}
	if string(read(0, int64(len(wasmHeader)))) != wasmHeader {
		return nil
	}
	prefix := SectionPrefix(name)
	for at := int64(len(wasmHeader)); ; {
		// A section begins with its kind and its size.
		head := read(at, 1+binary.MaxVarintLen32)
		if len(head) == 0 {
			return nil
		}
		size, n := binary.Uvarint(head[1:])
		if n <= 0 {
			return nil
		}
		start := at + 1 + int64(n)
		if custom := head[0] == 0; custom && bytes.Equal(read(start, int64(len(prefix))), prefix) {
			return bytes.TrimPrefix(read(start, int64(size)), prefix)
		}
		at = start + int64(size)
	}
}

// GuestToolchain returns the version of Go that compiled a WebAssembly module, or "" if it is unknown.
func GuestToolchain(file string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	// The linker lists the language first: its name, and then its version with the length in front.
	_, rest, _ := bytes.Cut(CustomSection(f, "producers"), []byte("\x08language\x01\x02Go"))
	size, n := binary.Uvarint(rest)
	if n <= 0 || size > uint64(len(rest)-n) {
		return ""
	}
	return string(rest[n:][:size])
}
