package driver

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"
)

// MaxRecordingBytes limits Params.Recording.
const MaxRecordingBytes = 512 << 10

// Recordable is a workload that can write down the statements that it has generated, and run them
// again from Params.Recording. Unlike a seed, that text keeps its meaning when the generator changes.
type Recordable interface {
	// Record returns the statements that led to a violation at the given time, or "" if they exceed
	// MaxRecordingBytes. It may repeat those that raced within lead before it. It must be called after Check.
	Record(violatedAt, lead time.Duration) string
	// Followed returns how many of the recording's entries have run as recorded, and how many it has.
	Followed() (done, total int)
}

// EncodeRecording returns a line of JSON for each entry, or "" if they exceed MaxRecordingBytes.
func EncodeRecording[T any](entries []T) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	for _, entry := range entries {
		if err := e.Encode(entry); err != nil || b.Len() > MaxRecordingBytes {
			return ""
		}
	}
	return b.String()
}

// DecodeRecording returns the entries of a text from EncodeRecording. It calls validate for each.
func DecodeRecording[T any](text string, validate func(*T) error) (entries []*T, _ error) {
	if len(text) > MaxRecordingBytes {
		return nil, fmt.Errorf("it has %d bytes, and the limit is %d", len(text), MaxRecordingBytes)
	}
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	for {
		entry := new(T)
		err := d.Decode(entry)
		if err == io.EOF && len(entries) > 0 {
			return entries, nil
		}
		if err == nil {
			err = validate(entry)
		}
		if err != nil {
			return nil, fmt.Errorf("entry %d: %w", len(entries)+1, err)
		}
		entries = append(entries, entry)
	}
}

// IsRefusal reports whether a SQLSTATE means that a statement is invalid or unsupported. A playback
// with a refusal that its recording lacks does not test that statement.
func IsRefusal(code string) bool {
	return strings.HasPrefix(code, "42") || strings.HasPrefix(code, "0A")
}
