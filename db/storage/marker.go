package storage

import (
	"fmt"
	"strconv"
	"strings"

	"simulacrum/db/rules"
)

// A lost or misdirected write of the last records of a log or manifest leaves zeros, exactly like a
// power loss before their sync. The sync marker distinguishes the two. It is an empty file whose name
// holds the highest sequence number that may have been acknowledged, and it is renamed after the
// data is synced and before the acknowledgement. Recovery that ends below it has lost data.
//
// The number is in the name because a device that drops the writes of a log would also drop those
// of a second file. The file system journals and checksums its directories separately.
const markerPrefix = "SYNCED-"

func markerName(seq uint64) string { return markerPrefix + strconv.FormatUint(seq, 10) }

// syncMarker is the state of the marker file.
type syncMarker struct {
	exists  bool
	seq     uint64 // in its current name
	durable uint64 // in the last name that is known to be durable
}

// loadMarker finds the marker among the files of the store. It is honoured even if the knob is off
// now, because sequence numbers never decrease.
func (e *Engine) loadMarker(names []string) {
	for _, name := range names {
		if seq, ok := parseMarker(name); ok {
			e.marker.exists, e.marker.seq = true, max(e.marker.seq, seq)
		}
	}
}

func parseMarker(name string) (seq uint64, ok bool) {
	digits, ok := strings.CutPrefix(name, markerPrefix)
	seq, err := strconv.ParseUint(digits, 10, 64)
	return seq, ok && err == nil && name == markerName(seq)
}

// checkMarker returns an error if recovery has found fewer commits than were acknowledged.
func (e *Engine) checkMarker() error {
	if e.seq >= e.marker.seq {
		return nil
	}
	e.env.Probe(rules.LogEndsBeforeMarker)
	return &CorruptionError{e.path(markerName(e.marker.seq)), 0,
		fmt.Sprintf("commits up to %d were synced, but the logs and tables end at %d", e.marker.seq, e.seq)}
}

// removeOldMarkers removes the earlier names of the marker that a power loss has brought back.
func (e *Engine) removeOldMarkers(names []string) {
	for _, name := range names {
		if seq, ok := parseMarker(name); ok && seq < e.marker.seq {
			e.remove(name)
		}
	}
}

// advanceMarker durably records that the commits up to seq are synced. The log task and the flush
// task may both be in it.
func (e *Engine) advanceMarker(seq uint64) error {
	m := &e.marker
	if !e.limits.marker || seq <= m.durable {
		return nil
	}
	if seq > m.seq {
		if err := e.renameMarker(seq); err != nil {
			return fmt.Errorf("storage: write %s: %w", markerName(seq), err)
		}
		m.exists, m.seq = true, seq
	}
	if err := e.syncDir(e.dir); err != nil {
		return fmt.Errorf("storage: sync %s: %w", markerName(seq), err)
	}
	m.durable = max(m.durable, seq)
	return nil
}

func (e *Engine) renameMarker(seq uint64) error {
	if e.marker.exists {
		return e.fs.Rename(e.path(markerName(e.marker.seq)), e.path(markerName(seq)))
	}
	f, err := e.fs.Create(e.path(markerName(seq)), writeCategory)
	if err != nil {
		return err
	}
	return f.Close()
}
