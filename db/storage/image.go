package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"

	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Image is a table that was built in memory, outside of any engine. It is immutable, so any number
// of engines can import it.
type Image struct {
	meta tableMeta
	data []byte
}

// Size returns the length of the table's file.
func (m *Image) Size() int64 { return m.meta.size }

// All iterates over the keys and values of the table, which stay valid and must not be changed.
func (m *Image) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		var c codec
		footer := m.data[len(m.data)-footerSize:]
		index := m.block(&c, handle{off: binary.LittleEndian.Uint64(footer), size: binary.LittleEndian.Uint64(footer[8:])})
		for i := range index.count {
			h, _ := parseHandle(index.at(i).val)
			k := m.block(&c, h)
			for j := range k.count {
				if e := k.at(j); !yield(e.key, e.val) {
					return
				}
			}
		}
	}
}

// block parses a block of the image. No disk has had these bytes, so an error is a bug.
func (m *Image) block(c *codec, h handle) (k *block) {
	b, err := m.data[h.off:h.off+h.size], error(nil)
	if h.expanded > 0 {
		b, err = c.decompress(nil, b, h.expanded)
	}
	if err == nil {
		k, err = parseBlock(b)
	}
	if err != nil {
		panic(fmt.Sprintf("storage: image %d: %v", m.meta.num, err))
	}
	return k
}

// TableFormat holds the knobs that decide the bytes of a table.
type TableFormat struct {
	block, filterBits int
	table             int64
	compression       bool
}

// minImageSize keeps a tiny storage.table from making tens of thousands of images.
const minImageSize = 256 << 10

// TableFormatOf returns the format that engines write if their knobs have the given values.
func TableFormatOf(knob func(*env.Knob) int64) TableFormat {
	return TableFormat{
		block: int(knob(&knobBlock)), filterBits: int(knob(&knobFilterBits)),
		table: max(knob(&knobTable), minImageSize), compression: knob(&knobCompression) != 0,
	}
}

// firstImageNumber is the file number of a builder's first image. Checksums cover the number, so an
// image has the same one in every engine. A new store's own files stay far below it.
const firstImageNumber = 100_000

// ImageBuilder builds disjoint images from puts in ascending order.
type ImageBuilder struct {
	w      tableWriter
	file   memoryFile
	next   uint64 // file number
	last   []byte // the greatest key so far
	images []*Image
}

// NewImageBuilder returns a builder of images for engines that are opened with o.
func NewImageBuilder(f TableFormat, o Options) *ImageBuilder {
	l := limits{block: f.block, filterBits: f.filterBits, table: f.table, compression: f.compression}
	return &ImageBuilder{w: tableWriter{e: &Engine{env: uncharged{}, opts: o, limits: l}}, next: firstImageNumber}
}

// Add appends the operations of a batch. It fails unless they are puts of ascending keys.
func (b *ImageBuilder) Add(batch *Batch) error {
	for ops := readBatch(batch.data); ; {
		k, key, val, ok := ops.next()
		if !ok {
			return nil
		}
		if k != kindPut || bytes.Compare(key, b.last) <= 0 {
			return fmt.Errorf("%w: %s of %q after %q in an image", errBatch, k, key, b.last)
		}
		b.last = append(b.last[:0], key...)
		if b.w.f == nil {
			b.w.f, b.w.meta, b.w.off = &b.file, tableMeta{num: b.next, minSeq: maxSeq}, 0
			b.next++
		}
		// Sequence number 0 is reserved for staged tables.
		err := b.w.add(key, val, makeTrailer(1, kindPut))
		if err == nil && b.w.size() >= b.w.e.limits.table {
			err = b.endImage()
		}
		if err != nil {
			return err
		}
	}
}

func (b *ImageBuilder) endImage() error {
	if b.w.f == nil {
		return nil
	}
	meta, err := b.w.finish(nil)
	b.images = append(b.images, &Image{meta, bytes.Clone(b.file.data)})
	b.file.data = b.file.data[:0]
	return err
}

// Cut returns the images of the keys added since the last call.
func (b *ImageBuilder) Cut() ([]*Image, error) {
	err := b.endImage()
	images := b.images
	b.images = nil
	return images, err
}

// uncharged is the environment of a tableWriter that works outside of any process.
type uncharged struct{ env.Env }

func (uncharged) Charge(env.Class, int64) {}

// memoryFile has the methods of vfs.File that a tableWriter calls.
type memoryFile struct {
	vfs.File
	data []byte
}

func (f *memoryFile) Write(p []byte) (int, error) {
	f.data = append(room(f.data, len(p)), p...)
	return len(p), nil
}

func (f *memoryFile) Sync() error  { return nil }
func (f *memoryFile) Close() error { return nil }

// Import atomically makes images of one builder the last level of a new store. They become visible
// with the store's first commit, whose first operation must not be of one of their keys. After a
// crash before that commit is durable, call Import again with the same images.
func (e *Engine) Import(t env.Task, images []*Image) error {
	const last = numLevels - 1
	switch {
	case e.seq > 0:
		return fmt.Errorf("storage: import into %s, which already has commits", e.dir)
	case len(images) == 0 || len(e.state.levels[last]) > 0:
		return nil
	}
	ed, metas := &edit{}, make([]tableMeta, len(images))
	for i, m := range images {
		metas[i] = m.meta
		ed.added = append(ed.added, placedTable{last, m.meta})
		e.nextFile = max(e.nextFile, m.meta.num+1)
	}
	// Reserve all numbers first. Otherwise a restart would continue after the highest file that it
	// finds, and could take the number of an image that is not written yet.
	if err := e.switchTo(t, &edit{}, func() error { return nil }); err != nil {
		return err
	}
	for _, m := range images {
		if err := e.writeImage(m); err != nil {
			return fmt.Errorf("storage: import %s: %w", tableName(m.meta.num), err)
		}
	}
	return e.switchTo(t, ed, func() error {
		levels, err := e.addTables(e.state.levels, last, metas)
		if err == nil {
			e.install(&state{mems: e.state.mems, levels: levels})
		}
		return err
	})
}

// writeImage writes the file of an image and syncs it. The simulated disk needs no copy of the bytes.
func (e *Engine) writeImage(m *Image) error {
	f, err := e.fs.Create(e.path(tableName(m.meta.num)), writeCategory)
	if err != nil {
		return err
	}
	if s, ok := f.(interface{ WriteShared(p []byte) (int, error) }); ok {
		_, err = s.WriteShared(m.data)
	} else {
		_, err = f.Write(bytes.Clone(m.data)) // vfs allows Write to change its argument
	}
	if err == nil {
		err = f.Sync()
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	return err
}
