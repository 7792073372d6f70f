package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"

	"simulacrum/db/storage/crypt"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A log or manifest that was truncated, or replaced by an older copy, looks like one whose end was
// never synced. The watermark distinguishes them. It is a file with the synced length of each, and
// the checksum of those bytes:
//
//	record { owner | { u64 file number | u64 length | u32 checksum }+ }     the manifest comes first
//
// It is overwritten after each sync and before the acknowledgement, but is not synced itself. So it
// is exact after a crash of the process. After a power loss, or a run of a build that does not know
// it, it is a lower bound, which an intact store always meets.
const (
	watermarkName = "WATERMARK"
	prefixSize    = 20
	// maxWatermarkLogs keeps the file within one sector, which a power loss cannot tear.
	maxWatermarkLogs = 20
)

// WatermarkKnob is the name of the knob that turns on the detection of lost and replaced files.
const WatermarkKnob = "storage.watermark"

// WatermarkEnabled reports whether WatermarkKnob is on.
func WatermarkEnabled(p env.Process) bool { return p.Knob(&knobWatermark) != 0 }

// filePrefix identifies the first bytes of an append-only file.
type filePrefix struct {
	file   uint64
	length uint64
	sum    uint32
}

func (p *filePrefix) extend(b []byte) {
	p.length += uint64(len(b))
	p.sum = crc32.Update(p.sum, castagnoli, b)
}

// watermark is the content of the file.
type watermark struct {
	owner    Owner
	manifest filePrefix
	logs     []filePrefix // oldest first
}

func (w *watermark) encode(b []byte) []byte {
	b = w.manifest.encode(w.owner.encode(b))
	for _, p := range w.logs {
		b = p.encode(b)
	}
	return b
}

func (p filePrefix) encode(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(b, p.file)
	b = binary.LittleEndian.AppendUint64(b, p.length)
	return binary.LittleEndian.AppendUint32(b, p.sum)
}

// decodeWatermark returns nil if the file holds no watermark.
func decodeWatermark(image fileImage) *watermark {
	r := recordReader{fileImage: image}
	b, _, ok := r.at(0)
	if !ok || len(b) < ownerSize+prefixSize || (len(b)-ownerSize)%prefixSize != 0 {
		return nil
	}
	var all []filePrefix
	for p := range slices.Chunk(b[ownerSize:], prefixSize) {
		all = append(all, filePrefix{binary.LittleEndian.Uint64(p), binary.LittleEndian.Uint64(p[8:]), binary.LittleEndian.Uint32(p[16:])})
	}
	return &watermark{decodeOwner(b), all[0], all[1:]}
}

// watermarkFile keeps the file up to date. It writes nothing while f is nil.
type watermarkFile struct {
	watermark
	f               vfs.File
	payload, record []byte // buffers
}

// manifestSynced records a synced prefix of the manifest that CURRENT durably names.
func (w *watermarkFile) manifestSynced(p filePrefix) error {
	w.manifest = p
	return w.write()
}

// logSynced records a synced prefix of the newest log.
func (w *watermarkFile) logSynced(p filePrefix) error {
	switch n := len(w.logs); {
	case n > 0 && w.logs[n-1].file == p.file:
		w.logs = w.logs[:n-1]
	case n == maxWatermarkLogs:
		w.logs = slices.Delete(w.logs, 0, 1) // the header of the next log still shows where it ends
	}
	w.logs = append(w.logs, p)
	return w.write()
}

func (w *watermarkFile) write() error {
	if w.f == nil {
		return nil
	}
	w.payload = w.encode(w.payload[:0])
	w.record = appendRecord(w.record[:0], 0, 0, 0, w.payload, nil)
	// With a constant size, a power loss cannot combine a new record with an old length.
	w.record = append(w.record, make([]byte, sectorSize-len(w.record))...)
	if _, err := w.f.WriteAt(w.record, 0); err != nil {
		return fmt.Errorf("storage: write %s: %w", watermarkName, err)
	}
	return nil
}

// createWatermark replaces the file at the end of a recovery, when the store has no log.
func (e *Engine) createWatermark() error {
	if !e.limits.watermark {
		return nil
	}
	f, err := e.fs.Create(e.path(watermarkName), writeCategory)
	if err != nil {
		return fmt.Errorf("storage: create %s: %w", watermarkName, err)
	}
	e.watermark.f, e.watermark.owner = f, e.opts.Owner
	if err := e.watermark.write(); err != nil {
		return err
	}
	// Its name becomes durable with that of the first log.
	if err := f.Sync(); err != nil {
		return fmt.Errorf("storage: sync %s: %w", watermarkName, err)
	}
	return nil
}

// checkWatermark returns an error if the manifest or a log from firstLog on lacks bytes that were
// synced. manifest is 0 if there is no CURRENT. An existing watermark counts even if the knob is off.
func (e *Engine) checkWatermark(names []string, manifest, firstLog uint64) error {
	var w *watermark
	if slices.Contains(names, watermarkName) {
		image, err := readFile(e.fs, e.path(watermarkName))
		if err != nil && !errors.As(err, new(*crypt.CorruptionError)) {
			return fmt.Errorf("storage: read %s: %w", watermarkName, err)
		}
		w = decodeWatermark(image)
	}
	if w == nil { // an older build wrote the store, or a crash interrupted createWatermark
		if e.limits.watermark && manifest != 0 {
			e.env.Log("storage: there is no valid %s, so this start cannot detect a removed or truncated log", watermarkName)
		}
		return nil
	}
	if err := e.checkOwner(e.path(watermarkName), w.owner); err != nil {
		return err
	}
	if manifest < w.manifest.file {
		return &CorruptionError{e.path(currentName), 0, "the file is missing, or older than " + manifestName(w.manifest.file)}
	}
	if manifest == w.manifest.file {
		if err := e.checkPrefix(manifestName(manifest), w.manifest); err != nil {
			return err
		}
	}
	for _, p := range w.logs {
		if p.file < firstLog {
			continue
		}
		if err := e.checkPrefix(logName(p.file), p); err != nil {
			return err
		}
	}
	return nil
}

// checkPrefix returns an error unless a file starts with the prefix.
func (e *Engine) checkPrefix(name string, p filePrefix) error {
	path := e.path(name)
	switch image, err := readFile(e.fs, path); {
	case errors.Is(err, fs.ErrNotExist):
		return &CorruptionError{path, 0, fmt.Sprintf("the file is missing, and had %d bytes of acknowledged writes", p.length)}
	case err != nil:
		return fmt.Errorf("storage: read %s: %w", path, err)
	case uint64(len(image.b)) < p.length:
		return &CorruptionError{path, int64(len(image.b)), fmt.Sprintf("the file ends there, but had %d bytes of acknowledged writes", p.length)}
	case crc32.Checksum(image.b[:p.length], castagnoli) != p.sum:
		return &CorruptionError{path, 0, fmt.Sprintf("its first %d bytes are not those that this store wrote", p.length)}
	}
	return nil
}
