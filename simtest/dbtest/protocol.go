package dbtest

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
)

// canonicalStartup sorts the parameters of a StartupMessage, which drivers write in map order. It
// returns any other message unchanged, and reports whether it was one.
func canonicalStartup(message []byte) ([]byte, bool) {
	const header, majorVersion = 8, 3
	if len(message) <= header || int(binary.BigEndian.Uint32(message)) != len(message) || binary.BigEndian.Uint16(message[4:]) != majorVersion {
		return message, false
	}
	var pairs []string
	fields := strings.SplitAfter(string(message[header:]), "\x00")
	for ; len(fields) > 2; fields = fields[2:] {
		pairs = append(pairs, fields[0]+fields[1])
	}
	slices.Sort(pairs)
	return append(slices.Clone(message[:header]), strings.Join(append(pairs, fields...), "")...), true
}

// executesStatement reports whether a client's messages contain Execute or Query, except for the
// query with which pgx tests an idle connection.
func executesStatement(messages []byte) bool {
	const header = 5
	for len(messages) >= header {
		size := 1 + int(binary.BigEndian.Uint32(messages[1:]))
		if size < header || size > len(messages) {
			return false
		}
		if messages[0] == 'E' || messages[0] == 'Q' && string(messages[header:size]) != "-- ping\x00" {
			return true
		}
		messages = messages[size:]
	}
	return false
}

// readyForQuery reports whether output ends with ReadyForQuery, and whether a transaction is open then.
func readyForQuery(output []byte) (inTxn, ready bool) {
	last := len(output) - 1
	if last < 0 || !bytes.HasSuffix(output[:last], []byte("Z\x00\x00\x00\x05")) {
		return false, false
	}
	return output[last] != 'I', true
}
