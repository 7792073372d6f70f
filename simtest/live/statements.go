package live

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"
)

// Limits of a statementTracker. A connection that exceeds maxPending is no longer tracked.
const (
	maxBodyPrefix = 1024 // bytes that are kept of a message
	maxPending    = 10_000
	maxNames      = 10_000 // prepared statements, and portals
)

// Codes of the requests for encryption, which precede the startup message.
const (
	sslRequest = 80877103
	gssRequest = 80877104
)

// statement is a statement that a client has sent, and its result once it has finished.
type statement struct {
	text       string
	start, end time.Duration
	tag        string // of CommandComplete
	// code and message describe an error. The code is empty if the connection was closed.
	code, message string
}

func (s *statement) failed() bool { return s.message != "" }

// request is a Query ('Q'), Execute ('E') or Sync ('S') message that awaits its response.
type request struct {
	kind byte
	statement
}

// statementTracker follows both directions of a PostgreSQL connection, and pairs statements with
// their results. It only observes, and ignores what it does not understand.
type statementTracker struct {
	in, out  frameReader
	started  bool // the startup message has been sent
	refusals int  // single-byte answers to requests for encryption that are still to come
	lost     bool
	leaving  bool // the client has sent Terminate

	prepared, portals map[string]string // name to text
	unexecuted        string            // the text that was last parsed or bound, until it is executed
	pending           []request
	retries           int // of Visitors.Retries, as of the last finished statement
}

// input takes bytes that the client has sent.
func (t *statementTracker) input(data []byte, now time.Duration) {
	for len(data) > 0 && !t.lost {
		kind, body, complete := t.in.next(&data, t.started)
		switch {
		case !complete:
		case t.started:
			t.request(kind, body, now)
		case len(body) == 4 && slices.Contains([]uint32{sslRequest, gssRequest}, binary.BigEndian.Uint32(body)):
			t.refusals++
		default:
			t.started, t.prepared, t.portals = true, map[string]string{}, map[string]string{}
		}
		if len(t.pending) > maxPending {
			*t = statementTracker{lost: true}
		}
	}
}

func (t *statementTracker) request(kind byte, body []byte, now time.Duration) {
	first, rest := cString(body)
	second, _ := cString(rest)
	remember := func(names map[string]string, text string) {
		if _, known := names[first]; known || len(names) < maxNames {
			names[first] = text
		}
		t.unexecuted = text
	}
	await := func(text string) {
		t.pending, t.unexecuted = append(t.pending, request{kind, statement{text: text, start: now}}), ""
	}
	switch kind {
	case 'Q':
		await(first)
	case 'X':
		t.leaving = true
	case 'P':
		remember(t.prepared, second)
	case 'B':
		remember(t.portals, cmp.Or(t.prepared[second], "EXECUTE "+second))
	case 'E':
		await(cmp.Or(t.portals[first], "FETCH "+first))
	case 'S':
		await(t.unexecuted)
	case 'C':
		if name, ok := strings.CutPrefix(first, "S"); ok {
			delete(t.prepared, name)
		} else {
			delete(t.portals, strings.TrimPrefix(first, "P"))
		}
	case 'c', 'f': // the server ignores a Sync that arrives during COPY
		if n := len(t.pending); n > 1 && t.pending[n-1].kind == 'S' && t.pending[n-2].kind == 'E' {
			t.pending = t.pending[:n-1]
		}
	}
}

// output takes bytes that the server has sent, and returns the statements that they finish. Nil
// data means that the server has closed the connection.
func (t *statementTracker) output(data []byte, now time.Duration) (finished []statement) {
	if data == nil && len(t.pending) > 0 {
		if s := &t.pending[0]; s.kind != 'S' || s.failed() {
			s.message = cmp.Or(s.message, "the connection was closed")
			finished = t.finish(finished, now)
		}
		t.pending = nil
	}
	for ; t.refusals > 0 && len(data) > 0; t.refusals-- {
		data = data[1:]
	}
	for len(data) > 0 && !t.lost {
		if kind, body, complete := t.out.next(&data, true); complete && len(t.pending) > 0 {
			finished = t.response(finished, kind, body, now)
		}
	}
	return finished
}

func (t *statementTracker) response(finished []statement, kind byte, body []byte, now time.Duration) []statement {
	head := &t.pending[0]
	switch kind {
	case 'C', 'I', 's': // complete, empty or suspended
		head.tag, _ = cString(body)
		// An Execute before a Sync is finished by ReadyForQuery, since its commit may still fail.
		if head.kind == 'E' && (len(t.pending) == 1 || t.pending[1].kind != 'S') {
			return t.finish(finished, now)
		}
	case 'E':
		head.code, head.message = errorFields(body)
	case 'Z':
		// A Sync is no statement, but it reports the error of one that was not executed.
		skipped := head.kind == 'E'
		if head.kind != 'S' || head.failed() {
			finished = t.finish(finished, now)
		} else {
			t.pending = t.pending[1:]
		}
		// After an error the server skips all messages up to the Sync.
		for skipped && len(t.pending) > 0 {
			skipped, t.pending = t.pending[0].kind != 'S', t.pending[1:]
		}
	}
	return finished
}

// finish moves the first pending statement to finished.
func (t *statementTracker) finish(finished []statement, now time.Duration) []statement {
	s := t.pending[0].statement
	s.end, t.pending = now, t.pending[1:]
	return append(finished, s)
}

// errorFields returns the SQLSTATE and the message of an ErrorResponse.
func errorFields(body []byte) (code, message string) {
	message = "error"
	for len(body) > 1 {
		field := body[0]
		var value string
		if value, body = cString(body[1:]); field == 'C' {
			code = value
		} else if field == 'M' && value != "" {
			message = value
		}
	}
	return code, message
}

// cString returns the string up to the first zero byte or the end, and the bytes after it.
func cString(b []byte) (string, []byte) {
	s, rest, _ := bytes.Cut(b, []byte{0})
	return string(s), rest
}

// frameReader splits a stream into protocol messages. It keeps only the start of each, so that
// large rows and COPY data cost no memory.
type frameReader struct {
	header    []byte
	body      []byte
	remaining int // bytes of the body that are still to come
}

// next consumes data up to the end of the current message, and reports whether that is complete.
// The body is valid until the next call. Only startup messages are not typed.
func (f *frameReader) next(data *[]byte, typed bool) (kind byte, body []byte, complete bool) {
	consume := func(n int) (taken []byte) {
		n = min(n, len(*data))
		taken, *data = (*data)[:n], (*data)[n:]
		return taken
	}
	size := 4
	if typed {
		size = 5
	}
	if len(f.header) < size {
		if f.header = append(f.header, consume(size-len(f.header))...); len(f.header) < size {
			return 0, nil, false
		}
		f.body, f.remaining = f.body[:0], max(int(binary.BigEndian.Uint32(f.header[size-4:]))-4, 0)
	}
	part := consume(f.remaining)
	f.body = append(f.body, part[:min(len(part), maxBodyPrefix-len(f.body))]...)
	if f.remaining -= len(part); f.remaining > 0 {
		return 0, nil, false
	}
	kind, f.header = f.header[0], f.header[:0]
	return kind, f.body, true
}

// endsWithChallenge reports whether a piece of output is a SASL request that the client must answer.
// NegotiateProtocolVersion may precede it.
func endsWithChallenge(b []byte) bool {
	const sasl, saslContinue = "\x00\x00\x00\x0a", "\x00\x00\x00\x0b"
	if len(b) >= 5 && b[0] == 'v' {
		b = b[min(uint64(len(b)), 1+uint64(binary.BigEndian.Uint32(b[1:]))):]
	}
	return len(b) >= 9 && b[0] == 'R' && int(binary.BigEndian.Uint32(b[1:])) == len(b)-1 && (string(b[5:9]) == sasl || string(b[5:9]) == saslContinue)
}
