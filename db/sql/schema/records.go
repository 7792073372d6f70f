package schema

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/compact"
)

// Descriptors, roles, statistics, settings and jobs are the records of the catalog. Version 1 stores
// them as JSON, and version 2 in the form of package compact. An Editor encodes them compactly, and
// converts them when it sends them, because a transaction may span the start of the migration.

// compactTag starts a compact record. JSON starts with a brace.
const compactTag = 2

// IsCompact reports whether a record has the form of version 2.
func IsCompact(record []byte) bool { return len(record) > 0 && record[0] == compactTag }

// recordTables are in the order of their keys.
var recordTables = [...]catalog.ID{descriptorTable, roleTable, statisticsTable, settingTable, jobTable}

func recordSpan(table catalog.ID) keys.Span {
	prefix := systemKey(table)
	return keys.Span{Key: prefix, EndKey: prefix.PrefixEnd()}
}

// RecordSpans returns the spans that hold the records of the catalog, in order.
func RecordSpans() (spans []keys.Span) {
	for _, table := range recordTables {
		spans = append(spans, recordSpan(table))
	}
	return spans
}

// newRecord returns a pointer to a zero record of the type that a key holds, or nil.
func newRecord(k keys.Key) any {
	i := slices.IndexFunc(recordTables[:], func(table catalog.ID) bool { return k.HasPrefix(systemKey(table)) })
	if i < 0 {
		return nil
	}
	switch recordTables[i] {
	case descriptorTable:
		return new(object)
	case roleTable:
		return new(catalog.Role)
	case statisticsTable:
		return new(catalog.Statistics)
	case settingTable:
		return new(ClusterSetting)
	}
	return new(Job)
}

// encodeRecord returns the compact form of the struct that record points to.
func encodeRecord(record any) ([]byte, error) { return compact.Append([]byte{compactTag}, record) }

// decodeRecord reads either form. JSON remains readable after the migration, for AS OF SYSTEM TIME.
func decodeRecord(b []byte, record any) error {
	if IsCompact(b) {
		return compact.Decode(b[1:], record)
	}
	return json.Unmarshal(b, record)
}

// convertRecord returns the value of a key in the given form. It fails on a field that this build
// does not know, which would be lost. Values that are not records are returned as they are.
func convertRecord(k keys.Key, value []byte, toCompact bool) ([]byte, error) {
	record := newRecord(k)
	if record == nil {
		return value, nil
	}
	var err error
	if IsCompact(value) {
		err = decodeRecord(value, record)
	} else {
		d := json.NewDecoder(bytes.NewReader(value))
		d.DisallowUnknownFields()
		err = d.Decode(record)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("the catalog record cannot be read: %w", err)
	case toCompact:
		return encodeRecord(record)
	}
	return encode(record)
}

// RecordJSON returns a record of either form as canonical JSON, for checks. It fails unless this build
// can read all of it.
func RecordJSON(k keys.Key, value []byte) ([]byte, error) { return convertRecord(k, value, false) }

// DecodeJob decodes a value of JobRecords.
func DecodeJob(value []byte) (*Job, error) {
	j := &Job{storedAsJSON: !IsCompact(value)}
	if err := decodeRecord(value, j); err != nil {
		return nil, err
	}
	return j, nil
}

// inStoredForm returns the requests with their records in the form of the cluster's version.
func (e *Editor) inStoredForm(requests []kv.Request) ([]kv.Request, error) {
	requests, toCompact := slices.Clone(requests), e.writesCompact()
	for i, r := range requests {
		if put, ok := r.(*kv.PutRequest); ok && IsCompact(put.Value) != toCompact {
			value, err := convertRecord(put.Key, put.Value, toCompact)
			if err != nil {
				return nil, err
			}
			converted := *put
			converted.Value, requests[i] = value, &converted
		}
	}
	return requests, nil
}
