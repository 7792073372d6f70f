package pgwire

import (
	"crypto/subtle"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/kv"
)

// A process ID names the node and the connection, and the secret follows from both: a recorded cancel request fits the same
// connection in another run. It keeps clients from cancelling each other by mistake, and is no protection from attackers.

func secret(node uint32, id uint64) []byte {
	var b [12]byte
	binary.BigEndian.PutUint32(b[:], node)
	binary.BigEndian.PutUint64(b[4:], id&(1<<18-1))
	return binary.BigEndian.AppendUint32(nil, uint32(xxhash.Sum64(b[:])))
}

// cancel ends the statement of a connection, wherever that is.
func (srv *server) cancel(m *pgproto3.CancelRequest) {
	node, id := m.ProcessID>>18, uint64(m.ProcessID&(1<<18-1))
	if subtle.ConstantTimeCompare(m.SecretKey, secret(node, id)) != 1 {
		return
	}
	if srv.sql.Node() == node {
		srv.sql.Cancel(id, 1<<18-1)
		return
	}
	b, err := m.Encode(nil)
	if err != nil {
		return
	}
	if s, err := srv.rpc.Open(srv.name(kv.NodeID(node)), StreamKind, &Bytes{Data: b}); err == nil {
		s.Close()
	}
}

func sortedKeys(m map[string]string) []string { return slices.Sorted(maps.Keys(m)) }
