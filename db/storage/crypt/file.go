package crypt

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"io"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// The header of a file fills one sector, which a disk writes atomically:
//
//	magic | u64 ID of the data key | nonce | zeros | u32 checksum
const (
	headerSize  = 512
	headerMagic = "simcrypt"
)

type header struct {
	keyID uint64
	nonce [aes.BlockSize]byte // the counter of the first block
}

func (h header) encode() []byte {
	b := append(make([]byte, 0, headerSize), headerMagic...)
	b = append(binary.LittleEndian.AppendUint64(b, h.keyID), h.nonce[:]...)
	return appendChecksum(b[:headerSize-4])
}

// parseHeader decodes the first sector of a file. ok is false without an error if the header is
// missing. Any sync would have covered it, so such a file has no durable content.
func parseHeader(name string, b []byte) (h header, ok bool, err error) {
	if len(b) < headerSize || !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) {
		return h, false, nil
	}
	if _, ok := cutChecksum(b); !ok || !IsEncrypted(b) {
		return h, false, &CorruptionError{name, "bad encryption header"}
	}
	b = b[len(headerMagic):]
	return header{binary.LittleEndian.Uint64(b), [aes.BlockSize]byte(b[8:])}, true, nil
}

func readHeader(name string, f vfs.File) (h header, ok bool, err error) {
	b := make([]byte, headerSize)
	n, err := f.ReadAt(b, 0)
	if n < len(b) && err != nil && err != io.EOF {
		return h, false, err
	}
	return parseHeader(name, b[:n])
}

// IsEncrypted reports whether b, read from the underlying file system, starts like an encrypted file.
func IsEncrypted(b []byte) bool { return bytes.HasPrefix(b, []byte(headerMagic)) }

// keyStream is the AES-CTR stream of one file, with random access.
type keyStream struct {
	block cipher.Block
	nonce [aes.BlockSize]byte
}

// xor encrypts or decrypts src, which lies at off in the file, into dst.
func (s *keyStream) xor(dst, src []byte, off int64) {
	hi, lo := binary.BigEndian.Uint64(s.nonce[:]), binary.BigEndian.Uint64(s.nonce[8:])
	counter := lo + uint64(off/aes.BlockSize)
	if counter < lo {
		hi++
	}
	var iv [aes.BlockSize]byte
	binary.BigEndian.PutUint64(iv[:], hi)
	binary.BigEndian.PutUint64(iv[8:], counter)
	ctr := cipher.NewCTR(s.block, iv[:])
	skip := iv[:off%aes.BlockSize]
	ctr.XORKeyStream(skip, skip)
	ctr.XORKeyStream(dst, src)
}

// File is an open encrypted file. Offsets and sizes are those of the plaintext.
type File struct {
	inner  vfs.File
	name   string
	stream *keyStream // nil if the file has no header, and is therefore empty and read-only
	pos    int64
	buf    []byte // for ciphertext: Write must not change the caller's bytes
}

var _ vfs.File = (*File)(nil)

// Ciphertext returns what the disk holds for the bytes p that were read at off. Recovery code
// needs it to recognize a sector that a power loss dropped, which is zeros only on the disk.
func (f *File) Ciphertext(p []byte, off int64) []byte {
	out := make([]byte, len(p))
	if f.stream != nil {
		f.stream.xor(out, p, off)
	}
	return out
}

// ReadAt implements vfs.File.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	if off < 0 {
		return 0, &fs.PathError{Op: "read", Path: f.name, Err: fs.ErrInvalid}
	}
	if f.stream == nil {
		return 0, io.EOF
	}
	n, err := f.inner.ReadAt(p, off+headerSize)
	f.stream.xor(p[:n], p[:n], off)
	return n, err
}

// Read implements vfs.File.
func (f *File) Read(p []byte) (int, error) {
	n, err := f.ReadAt(p, f.pos)
	f.pos += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

// Write implements vfs.File.
func (f *File) Write(p []byte) (int, error) {
	n, err := f.write(p, f.pos)
	f.pos += int64(n)
	return n, err
}

// WriteAt implements vfs.File. It fills a gap before off, because a hole would decrypt to noise.
func (f *File) WriteAt(p []byte, off int64) (int, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	const step = 64 << 10
	for end := info.Size(); end < off && len(p) > 0; end += step {
		if _, err := f.write(make([]byte, min(step, off-end)), end); err != nil {
			return 0, err
		}
	}
	return f.write(p, off)
}

func (f *File) write(p []byte, off int64) (int, error) {
	if f.stream == nil || off < 0 {
		return 0, &fs.PathError{Op: "write", Path: f.name, Err: fs.ErrInvalid}
	}
	f.buf = slices.Grow(f.buf[:0], len(p))[:len(p)]
	f.stream.xor(f.buf, p, off)
	return f.inner.WriteAt(f.buf, off+headerSize)
}

// Stat implements vfs.File.
func (f *File) Stat() (vfs.FileInfo, error) {
	info, err := f.inner.Stat()
	if err != nil {
		return nil, err
	}
	if f.stream == nil {
		return fileInfo{info, 0}, nil
	}
	return fileInfo{info, info.Size() - headerSize}, nil
}

type fileInfo struct {
	vfs.FileInfo
	size int64
}

func (i fileInfo) Size() int64 { return i.size }

// Close implements vfs.File.
func (f *File) Close() error { return f.inner.Close() }

// Sync implements vfs.File.
func (f *File) Sync() error { return f.inner.Sync() }

// SyncData implements vfs.File.
func (f *File) SyncData() error { return f.inner.SyncData() }

// SyncTo implements vfs.File.
func (f *File) SyncTo(length int64) (fullSync bool, err error) {
	return f.inner.SyncTo(length + headerSize)
}

// Preallocate implements vfs.File.
func (f *File) Preallocate(off, n int64) error { return f.inner.Preallocate(off+headerSize, n) }

// Prefetch implements vfs.File.
func (f *File) Prefetch(off, n int64) error { return f.inner.Prefetch(off+headerSize, n) }

// Fd implements vfs.File. There is no descriptor: it would bypass the cipher.
func (f *File) Fd() uintptr { return vfs.InvalidFd }
