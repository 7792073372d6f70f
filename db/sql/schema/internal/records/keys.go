package records

import (
	"encoding/binary"
	"encoding/json"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// IDs of what is there from the beginning. Users' descriptors begin at FirstID.
const (
	VersionTable    catalog.ID = 1
	DescriptorTable catalog.ID = 2
	nameTable       catalog.ID = 3
	RoleTable       catalog.ID = 4
	sequenceTable   catalog.ID = 5 // values of sequences, by ID
	StatisticsTable catalog.ID = 6
	SettingTable    catalog.ID = 7

	SystemDB catalog.ID = 1 // a descriptor, which has no keys of its own

	DefaultDB  catalog.ID = 50
	postgresDB catalog.ID = 51
	FirstID    catalog.ID = keys.FirstUserTable

	// The schema "public" of a database has the database's ID and this number.
	publicSchemas catalog.ID = 1 << 31
)

// The names that are there from the beginning.
const (
	Root   = "root"
	Admin  = "admin"
	System = "system" // the database
)

// VersionKey counts changes of all descriptors; IDKey the descriptors that were ever made.
var (
	VersionKey = SystemKey(VersionTable, "version")
	IDKey      = SystemKey(VersionTable, "id")
)

// SystemKey returns a key of a system table, whose columns are integers and strings.
func SystemKey(table catalog.ID, cols ...any) keys.Key {
	b := keys.IndexPrefix(uint64(table), 1)
	for _, c := range cols {
		var d types.Datum
		switch c := c.(type) {
		case string:
			d = types.String(c)
		case catalog.ID:
			d = types.Int(c)
		}
		b, _ = row.EncodeKey(b, nil, d, false)
	}
	return b
}

// ReadVersion returns the version that the transaction sees, and when it was committed.
func ReadVersion(t env.Task, tx *kv.TxnHandle) (int64, hlc.Timestamp, error) {
	v, err := tx.Get(t, VersionKey)
	if err != nil || !v.Exists {
		return 0, hlc.Timestamp{}, err
	}
	n, err := DecodeCounter(v.Bytes)
	return n, v.Timestamp, err
}

// DecodeCounter reads what kv.Increment keeps.
func DecodeCounter(b []byte) (int64, error) {
	if len(b) != 8 {
		return 0, sqlstate.New(sqlstate.Internal, "a counter of %d bytes", len(b))
	}
	n := int64(0)
	for _, c := range b {
		n = n<<8 | int64(c)
	}
	return n, nil
}

// IDText returns an ID as the name table stores it.
func IDText(id catalog.ID) []byte {
	b, _ := json.Marshal(id)
	return b
}

// TurnKey is the first key that a schema change writes, so that changes run one after the other.
var TurnKey = SystemKey(VersionTable, "turn")

// SequenceKey holds the last value that a sequence gave, or the one before its first, as kv.Increment counts.
func SequenceKey(id catalog.ID) keys.Key { return SystemKey(sequenceTable, id) }

// Count decodes the value of a counter.
func Count(b []byte) int64 {
	n, _ := DecodeCounter(b) // a counter that was never written is 0
	return n
}

// Counter encodes a number as kv.Increment stores it.
func Counter(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v)) }
