package storage

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/klauspost/compress/zstd"
)

// Blocks outside these sizes are stored as they are. Smaller ones gain nothing, and the upper
// limit bounds what a corrupt handle can make a reader allocate.
const (
	minCompressed = 96
	maxCompressed = 4 << 20
)

// codec compresses data blocks with zstd. Unlike s2, whose assembly and Go encoders differ, zstd
// with one thread writes the same bytes on every machine. The encoder and the decoder are large,
// so each is created on first use. Neither starts a goroutine.
type codec struct {
	// With zstd's own types here, each importer would compile zstd's generic pools again.
	encoder interface{ EncodeAll(src, dst []byte) []byte }
	decoder interface {
		DecodeAll(src, dst []byte) ([]byte, error)
	}
}

// compress encodes block into the memory of buf. smaller reports whether that saves at least an
// eighth, which is worth the decompression on each read.
func (c *codec) compress(buf, block []byte) (out []byte, smaller bool) {
	if len(block) < minCompressed || len(block) > maxCompressed {
		return buf, false
	}
	if c.encoder == nil {
		var err error
		c.encoder, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithEncoderCRC(false), zstd.WithSingleSegment(true), zstd.WithWindowSize(128<<10), zstd.WithLowerEncoderMem(true))
		if err != nil {
			panic(fmt.Sprintf("storage: zstd encoder options: %v", err))
		}
	}
	out = c.encoder.EncodeAll(block, buf[:0])
	return out, len(out) <= len(block)-len(block)/8
}

// decompress decodes a block of the given expanded size into the memory of buf. With an error it
// returns what was decoded before it.
func (c *codec) decompress(buf, stored []byte, size uint64) ([]byte, error) {
	if size > maxCompressed {
		return nil, fmt.Errorf("compressed block of %d bytes, at most %d are allowed", size, maxCompressed)
	}
	if c.decoder == nil {
		var err error
		c.decoder, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxCompressed))
		if err != nil {
			panic(fmt.Sprintf("storage: zstd decoder options: %v", err))
		}
	}
	const slack = 16 // lets the decoder copy in whole words
	out, err := c.decoder.DecodeAll(stored, slices.Grow(buf[:0], int(size)+slack))
	if err != nil {
		return out, fmt.Errorf("decompress: %w", err)
	}
	if uint64(len(out)) != size {
		return out, fmt.Errorf("block expands to %d bytes, %d in the index", len(out), size)
	}
	return out, nil
}

// ExpandBlocks returns the decompressed content of all compressed blocks in the bytes of a table
// file, for checks that search a disk for data. It finds blocks by their frame headers and not by
// the index, so it also works on a table that a crash left unfinished.
func ExpandBlocks(file []byte) []byte {
	const frameMagic = "\x28\xb5\x2f\xfd"
	var c codec
	var all, block []byte
	for {
		i := bytes.Index(file, []byte(frameMagic))
		if i < 0 {
			return all
		}
		var h zstd.Header
		if h.Decode(file[i:]) == nil && h.HasFCS {
			// The decoder always ends with an error, at the checksum that follows the frame.
			block, _ = c.decompress(block, file[i:], h.FrameContentSize)
			all = append(all, block...)
		}
		file = file[i+len(frameMagic):]
	}
}
