package history

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Format is how a file keeps a history.
type Format string

// The formats that ReadAs knows.
const (
	JSONL Format = "jsonl"
	EDN   Format = "edn"
	JSON  Format = "json"
	Etcd  Format = "etcd"
	KV    Format = "kv"
	TXT   Format = "txt"
	Log   Format = "log"
	// Operations are those of etcd's robustness tests.
	Operations Format = "operations"
	// Plume is the text format of Plume, which PolySI and AWDIT also read.
	Plume Format = "plume"
	// AWDIT is the text format that AWDIT calls "test".
	AWDIT Format = "awdit"
)

// Formats returns all formats.
func Formats() []Format {
	return []Format{JSONL, EDN, JSON, TXT, Log, Etcd, KV, Operations, Plume, AWDIT}
}

// Doc returns a description of the format in one line.
func (f Format) Doc() string {
	switch f {
	case JSONL:
		return "one operation per line, as in a run's history.jsonl"
	case EDN:
		return "events of Jepsen, Elle and Knossos: {:type :invoke, :f :read, …}"
	case JSON:
		return "the same events as JSON objects"
	case Etcd:
		return "Jepsen's log of an etcd register, as in Porcupine's test data"
	case KV:
		return "get, put and append on strings, as in Porcupine's test data"
	case TXT:
		return "history.txt of Jepsen's store: process, type, f, value and error on a line"
	case Log:
		return "jepsen.log: the same lines among other log output"
	case Operations:
		return "operations.json of etcd's robustness tests"
	case Plume:
		return "text of Plume, PolySI and AWDIT: r(key,value,session,transaction) or w(…) on a line"
	case AWDIT:
		return "AWDIT's tests: r or w, key and value on a line; --- ends a transaction, === a session"
	}
	return ""
}

// ParseFormat finds a format by its name.
func ParseFormat(s string) (Format, error) {
	if slices.Contains(Formats(), Format(s)) {
		return Format(s), nil
	}
	return "", fmt.Errorf("format %q is unknown; use one of %s", s, strings.Trim(fmt.Sprint(Formats()), "[]"))
}

// Ours reports whether the format holds histories of our own runs.
func (f Format) Ours() bool { return f == JSONL }

// Complete reports whether a history in this format has every write, so that a read of any other
// value is an anomaly.
func (f Format) Complete() bool { return f.Ours() || f == Plume || f == AWDIT }

// Detect tells the format from how the text begins.
func Detect(text []byte) (Format, error) {
	t, err := NewText(bytes.NewReader(text))
	if err != nil {
		return "", err
	}
	return t.Detect()
}

// Detect returns the format that the beginning of the text has.
func (t *Text) Detect() (Format, error) {
	text := bytes.TrimSpace(t.buf)
	line, _, _ := bytes.Cut(text, []byte("\n"))
	line = bytes.TrimRight(line, " \t\r")
	// What comes after opening brackets and blanks.
	inner := bytes.TrimLeft(text, "[( \t\r\n")
	key := bytes.TrimLeft(bytes.TrimPrefix(inner, []byte("{")), " \t\r\n")
	switch {
	case len(text) == 0:
		return "", errors.New("the history is empty; expected one operation or event per line")
	case plumeStart.Match(line):
		return Plume, nil
	case awditStart.Match(text):
		return AWDIT, nil
	case kvLine.Match(line):
		if !onlyTokens(text) {
			return EDN, nil
		}
		return KV, nil
	case bytes.HasPrefix(inner, []byte("{")) && bytes.HasPrefix(key, []byte(`"`)):
		if isEtcdOperation(inner[:min(len(inner), 4096)]) {
			return Operations, nil
		}
		if bytes.HasPrefix(text, []byte("{")) && bytes.Contains(line, []byte(`"outcome"`)) && bytes.Contains(line, []byte(`"call"`)) {
			return JSONL, nil
		}
		if head := inner[:min(len(inner), 4096)]; bytes.Contains(head, []byte(`"outcome"`)) && bytes.Contains(head, []byte(`"actions"`)) {
			return "", errors.New("the operations are in an array or span several lines, but the format jsonl has one on each line; convert them with jq -c 'flatten[]' -s")
		}
		return JSON, nil
	case bytes.HasPrefix(inner, []byte("{")) && bytes.HasPrefix(key, []byte(":")),
		bytes.HasPrefix(inner, []byte(";")), bytes.HasPrefix(inner, []byte("#")),
		bytes.HasPrefix(inner, []byte("]")), bytes.HasPrefix(inner, []byte(")")):
		return EDN, nil
	}
	if f := detectLines(text); f != "" {
		return f, nil
	}
	return "", fmt.Errorf("line 1 matches no known format: %.40q; name the format: one of %s", line, strings.Trim(fmt.Sprint(Formats()), "[]"))
}

// detectLines tells apart files that have an event in some of their lines; "" when none
// has. The last line may have been cut.
func detectLines(text []byte) Format {
	any, all := false, true
	for first := true; len(text) > 0; {
		var line []byte
		line, text, _ = bytes.Cut(text, []byte("\n"))
		if line = bytes.TrimRight(line, " \t\r"); len(line) == 0 {
			continue
		}
		process, _, found := cutType(line)
		if found && first && bytes.HasPrefix(line, process) {
			return TXT
		}
		any = any || found
		all = all && (etcdLine.Match(line) || !first && len(text) == 0)
		first = false
	}
	switch {
	case any && all:
		return Etcd
	case any:
		return Log
	}
	return ""
}

// ReadAs reads a history in any format. The shape matters to events of Jepsen.
func ReadAs(text []byte, f Format, shape Shape) (*History, error) {
	t, err := NewText(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	return t.Read(f, shape)
}

// Read reads the history in a format. The shape says what the values of Jepsen's events mean.
func (t *Text) Read(f Format, shape Shape) (*History, error) {
	if t.renamer != nil && slices.Contains([]Format{Etcd, KV, Operations, Plume, AWDIT}, f) {
		return nil, fmt.Errorf("the operations of the format %s have fixed names and cannot be renamed", f)
	}
	h, err := t.read(f, shape)
	if err == nil {
		h.Warnings = append(h.Warnings, t.renamer.unused()...)
		h.quoteNames()
	}
	return h, err
}

func (t *Text) read(f Format, shape Shape) (*History, error) {
	switch f {
	case JSONL:
		return t.readJSONL()
	case EDN:
		return t.readEvents(shape, false)
	case JSON:
		return t.readEvents(shape, true)
	case Etcd:
		return t.readEtcdLog()
	case KV:
		return t.readKVLog()
	case TXT:
		return t.readLines(shape, false)
	case Log:
		return t.readLines(shape, true)
	case Operations:
		return t.readEtcdOperations()
	case Plume:
		return t.readPlume()
	case AWDIT:
		return t.readAWDIT()
	}
	return nil, fmt.Errorf("format %q is unknown", f)
}
