package records

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/compact"
	"simulacrum/sim/env"
)

// Descriptors, roles, statistics, settings and jobs are the records of the catalog. Version 1 stores
// them as JSON, and version 2 in the form of package compact. An Editor encodes them compactly, and
// converts them when it sends them, because a transaction may span the start of the migration.

// compactTag starts a compact record. JSON starts with a brace.
const compactTag = 2

// IsCompact reports whether a record has the form of version 2.
func IsCompact(record []byte) bool { return len(record) > 0 && record[0] == compactTag }

// recordTables are in the order of their keys.
var recordTables = [...]catalog.ID{DescriptorTable, RoleTable, StatisticsTable, SettingTable, JobTable}

// RecordSpan returns the span of the records of a system table.
func RecordSpan(table catalog.ID) keys.Span {
	prefix := SystemKey(table)
	return keys.Span{Key: prefix, EndKey: prefix.PrefixEnd()}
}

// RecordSpans returns the spans that hold the records of the catalog, in order.
func RecordSpans() (spans []keys.Span) {
	for _, table := range recordTables {
		spans = append(spans, RecordSpan(table))
	}
	return spans
}

// newRecord returns a pointer to a zero record of the type that a key holds, or nil.
func newRecord(k keys.Key) any {
	i := slices.IndexFunc(recordTables[:], func(table catalog.ID) bool { return k.HasPrefix(SystemKey(table)) })
	if i < 0 {
		return nil
	}
	switch recordTables[i] {
	case DescriptorTable:
		return new(Object)
	case RoleTable:
		return new(catalog.Role)
	case StatisticsTable:
		return new(catalog.Statistics)
	case SettingTable:
		return new(ClusterSetting)
	}
	return new(Job)
}

// EncodeRecord returns the compact form of the struct that record points to.
func EncodeRecord(record any) ([]byte, error) { return compact.Append([]byte{compactTag}, record) }

// DecodeRecord reads either form. JSON remains readable after the migration, for AS OF SYSTEM TIME.
func DecodeRecord(b []byte, record any) error {
	if IsCompact(b) {
		return compact.Decode(b[1:], record)
	}
	return json.Unmarshal(b, record)
}

// ConvertRecord returns the value of a key in the given form. It fails on a field that this build
// does not know, which would be lost. Values that are not records are returned as they are.
func ConvertRecord(k keys.Key, value []byte, toCompact bool) ([]byte, error) {
	record := newRecord(k)
	if record == nil {
		return value, nil
	}
	var err error
	if IsCompact(value) {
		err = DecodeRecord(value, record)
	} else {
		d := json.NewDecoder(bytes.NewReader(value))
		d.DisallowUnknownFields()
		err = d.Decode(record)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("the catalog record cannot be read: %w", err)
	case toCompact:
		return EncodeRecord(record)
	}
	return Encode(record)
}

// RecordJSON returns a record of either form as canonical JSON, for checks. It fails unless this build
// can read all of it.
func RecordJSON(k keys.Key, value []byte) ([]byte, error) { return ConvertRecord(k, value, false) }

// DecodeJob decodes a value of JobRecords.
func DecodeJob(value []byte) (*Job, error) {
	j := &Job{storedAsJSON: !IsCompact(value)}
	if err := DecodeRecord(value, j); err != nil {
		return nil, err
	}
	return j, nil
}

// ClusterSetting is a setting of the cluster that was given a value.
type ClusterSetting struct {
	Name  string
	Value string // as SHOW CLUSTER SETTING prints it
	Type  string // "b", "i", "f", "d" (a time), "z" (a size), "s" or schema.versionType
	At    int64  // when it was set: microseconds since 1970
}

// getJSON reads a system row into v.
func getJSON(t env.Task, tx *kv.TxnHandle, k keys.Key, v any) (found bool, err error) {
	got, err := tx.Get(t, k)
	if err != nil || !got.Exists {
		return false, err
	}
	return true, json.Unmarshal(got.Bytes, v)
}
