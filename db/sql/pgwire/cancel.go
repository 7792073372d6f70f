package pgwire

import (
	"encoding/binary"
	"maps"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/scram"
	"simulacrum/sim/env"
)

// A process ID has the node in its high bits, and the connection's number in connectionBits.
const (
	connectionBits = 18
	connectionMask = 1<<connectionBits - 1
)

// newCancelKey returns the secret key for a new connection.
//
// If all users are trusted, the key only prevents mistakes. It is then not random, so that a recorded
// cancel request also works in a run with another seed.
func (srv *server) newCancelKey(pid uint32) []byte {
	if srv.RequirePasswords {
		return scram.RandomBytes(env.Secrets(srv.Env, "sql/cancel keys"), 4)
	}
	var b [12]byte
	binary.BigEndian.PutUint32(b[:], pid>>connectionBits)
	binary.BigEndian.PutUint64(b[4:], uint64(pid&connectionMask))
	input := b[:]
	// Process IDs repeat after a restart, and drivers send a cancel request when they find a connection
	// broken. The first incarnation adds nothing, because stored recordings have its keys.
	if _, incarnation, _ := strings.Cut(srv.SQL.Name(), "/"); incarnation != "1" {
		input = append(input, incarnation...)
	}
	return binary.BigEndian.AppendUint32(nil, uint32(xxhash.Sum64(input)))
}

// cancel handles the body of a CancelRequest. A client may send it to any node, which forwards it
// to the connection's gateway. It is forwarded only once, so a stale address cannot cause a loop.
func (srv *server) cancel(body []byte) {
	if len(body) != 12 {
		return
	}
	code, pid, key := binary.BigEndian.Uint32(body), binary.BigEndian.Uint32(body[4:]), body[8:]
	switch node := pid >> connectionBits; {
	case node == srv.SQL.Node():
		if c := srv.cancelable[backendKey{pid, string(key)}]; c != nil {
			c.Cancel()
		}
	case code == cancelRequestCode && srv.Address(kv.NodeID(node)) != "":
		header := binary.BigEndian.AppendUint32([]byte{0, 0, 0, 16}, forwardedCancelCode)
		if s, err := srv.RPC.Open(srv.Address(kv.NodeID(node)), StreamKind, &Bytes{Data: append(header, body[4:]...)}); err == nil {
			s.Close()
		}
	}
}

// backendKey identifies a connection in a CancelRequest.
type backendKey struct {
	pid    uint32
	secret string
}

func sortedKeys(m map[string]string) []string { return slices.Sorted(maps.Keys(m)) }
