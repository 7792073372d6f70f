package tpcc

import (
	"strings"
	"testing"
)

func TestRelocations(t *testing.T) {
	regions := strings.Fields("a a a b b b c c c")
	for partition, want := range map[string]string{PartitionLeases: "(ARRAY[5, 8, 2], 14)", PartitionReplicas: "(ARRAY[5, 6, 4], 14)"} {
		got, err := Options{Partition: partition}.Relocations(14, 3, regions)
		if err != nil || len(got) != len(partitionedIndexes) || !strings.HasSuffix(got[0], want) {
			t.Errorf("%s: got %q, %v; want %s", partition, got, err, want)
		}
	}
	if _, err := (Options{Partition: PartitionReplicas}).Relocations(1, 5, regions); err == nil {
		t.Error("five replicas were placed in a region of three nodes")
	}
}
