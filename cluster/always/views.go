package always

import (
	"encoding/json"
	"slices"
	"strings"

	"simulacrum/db/sql/schema"
)

// RenamingViews returns the views that have had a column whose name is not from their query, as after
// CREATE VIEW v (a, b). Their texts in Definitions do not show which column is which.
func (r *Record) RenamingViews() (names []string) {
	columns := map[uint64][]string{} // by the ID of their relation, which precedes those of its views
	for _, v := range slices.Concat(r.Histories(schema.DescriptorRecords())...) {
		var object struct {
			Table struct {
				ID   uint64
				Name string
				View struct {
					Query     string
					DependsOn []uint64
				}
				Columns []struct{ Name string }
			}
		}
		text, err := schema.RecordJSON(v.Key, v.Value)
		if err != nil || json.Unmarshal(text, &object) != nil {
			continue // Check reports a damaged descriptor
		}
		t := object.Table
		selected := word.FindAllString(t.View.Query, -1)
		if strings.Contains(t.View.Query, "*") {
			for _, id := range t.View.DependsOn {
				selected = append(selected, columns[id]...)
			}
		}
		for _, c := range t.Columns {
			columns[t.ID] = append(columns[t.ID], c.Name)
			if t.View.Query != "" && !slices.Contains(selected, c.Name) {
				names = append(names, t.Name)
			}
		}
	}
	return slices.Compact(names)
}
