package settings

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/sqlstate"
)

// Both tables are searched by bisection.
func TestTablesAreSorted(t *testing.T) {
	if !slices.IsSortedFunc(variables, func(a, b variable) int { return strings.Compare(a.name, b.name) }) {
		t.Error("the variables are not sorted by name")
	}
	if !slices.IsSortedFunc(clusterSettings, func(a, b ClusterSetting) int { return strings.Compare(a.Name, b.Name) }) {
		t.Error("the cluster settings are not sorted by name")
	}
}

func TestDefaultsAreValid(t *testing.T) {
	s := New(Identity{}, func(n *sqlstate.Error) { t.Error(n) })
	for _, v := range variables {
		if v.apply == nil {
			continue
		}
		if err := s.Set(v.name, &v.initial, false); err != nil {
			t.Error(err)
		}
	}
}
