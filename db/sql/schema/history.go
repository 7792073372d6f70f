package schema

import (
	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
)

// DescriptorRecords returns the span that holds all descriptors.
func DescriptorRecords() keys.Span { return records.RecordSpan(records.DescriptorTable) }

// History decodes the descriptors of successive commits, for checks that read stored rows without a
// running node. The zero value is ready to use.
type History struct{ snap *records.Snapshot }

// Apply takes the values that one commit wrote to DescriptorRecords and returns its tables.
func (h *History) Apply(values [][]byte) ([]*catalog.Table, error) {
	if h.snap == nil {
		h.snap = records.NewSnapshot()
	}
	var ids []catalog.ID
	var tables []*catalog.Table
	for _, v := range values {
		o, err := records.DecodeObject(v)
		if err != nil {
			return nil, err
		}
		h.snap.Put(o)
		if o.Table != nil {
			ids = append(ids, o.Table.ID)
			tables = append(tables, o.Table)
		}
	}
	h.snap.Link(ids)
	return tables, nil
}
