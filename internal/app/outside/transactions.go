package outside

import (
	"encoding/binary"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
)

// transactionNumbers returns, for each input, the number of the transaction on its connection that
// it belongs to, counting from 1. It is 0 for inputs that are no part of one: the start-up, the end,
// and requests that only prepare statements, which later transactions may use.
//
// The log has no responses, so transactions are recognized by their statements. A wrong guess only
// yields a candidate that the shrinker rejects.
func transactionNumbers(inputs []Input) []int {
	numbers := make([]int, len(inputs))
	conns := map[uint64]*requestReader{}
	for i := range inputs {
		if in := &inputs[i]; in.Kind == Bytes {
			if conns[in.Conn] == nil {
				conns[in.Conn] = &requestReader{prepared: map[string]string{}}
			}
			numbers[i] = conns[in.Conn].read(in.Data)
		}
	}
	return numbers
}

// requestReader follows the PostgreSQL messages of one client.
type requestReader struct {
	unread   []byte
	started  bool // the start-up message has been read
	prepared map[string]string
	count    int  // of transactions
	explicit bool // between BEGIN and COMMIT
	unsynced bool // an extended query has begun, and its Sync is still to come
}

// Codes of the requests that may precede the start-up message.
const sslRequest, gssRequest = 80877103, 80877104

// read consumes one input and returns the number of its transaction, or 0.
func (r *requestReader) read(data []byte) (number int) {
	continues := r.explicit || r.unsynced || len(r.unread) > 0
	executes := r.started && len(r.unread) > 0
	for r.unread = append(r.unread, data...); ; {
		kind, body, ok := r.next()
		if !ok {
			break
		}
		fields := strings.SplitN(string(body), "\x00", 3)
		switch {
		case kind == 'Q':
			executes = true
			r.execute(fields[0])
		case kind == 'P' && len(fields) == 3:
			r.prepared[fields[0]] = fields[1]
		case kind == 'B' && len(fields) == 3:
			executes, r.unsynced = true, true
			r.execute(r.prepared[fields[1]])
		case kind == 'S':
			executes, r.unsynced = executes || r.unsynced, false
		case kind == 'E':
			executes = true
		case kind == 'd' || kind == 'c' || kind == 'f': // the data of a COPY
			executes, continues = true, true
		}
	}
	if !executes && !(r.started && len(r.unread) > 0) {
		return 0
	}
	if !continues {
		r.count++
	}
	return r.count
}

// next removes a complete message from unread. Messages of the start-up have the kind 0.
func (r *requestReader) next() (kind byte, body []byte, ok bool) {
	message := r.unread
	if r.started && len(message) > 0 {
		kind, message = message[0], message[1:]
	}
	if len(message) < 4 {
		return 0, nil, false
	}
	length := int64(binary.BigEndian.Uint32(message))
	if length < 4 || length > int64(len(message)) {
		return 0, nil, false
	}
	body, r.unread = message[4:length], message[length:]
	if !r.started && len(body) >= 4 {
		code := binary.BigEndian.Uint32(body)
		r.started = code != sslRequest && code != gssRequest
	}
	return kind, body, true
}

// execute notes whether the statements of a query leave a transaction open.
func (r *requestReader) execute(sql string) {
	statements, _ := parser.Split(sql + ";")
	for _, statement := range statements {
		words := strings.Fields(strings.ToUpper(strings.TrimRight(statement, "; \t\n")))
		switch {
		case len(words) == 0:
		case words[0] == "BEGIN" || words[0] == "START":
			r.explicit = true
		case words[0] == "COMMIT" || words[0] == "END" || words[0] == "ROLLBACK" || words[0] == "ABORT":
			r.explicit = slices.Contains(words, "TO") || slices.Contains(words, "CHAIN") && !slices.Contains(words, "NO")
		}
	}
}
