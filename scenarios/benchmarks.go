package scenarios

import (
	"errors"
	"slices"

	"github.com/BurntSushi/toml"

	"simulacrum/workloads/tpcc"
)

// TPCC are the size and the pace of TPC-C: see package tpcc. What is left out has its default there.
type TPCC struct {
	Warehouses int `toml:"warehouses,omitzero"` // left out: 3
	Districts  int `toml:"districts,omitzero"`  // of a warehouse; 3
	Customers  int `toml:"customers,omitzero"`  // of a district; 12
	Items      int `toml:"items,omitzero"`      // 40
	Remote     int `toml:"remote,omitzero"`     // of 100 new orders take an item from another warehouse; 10, and -1 for none
	Pace       int `toml:"pace,omitzero"`       // percent of the specified keying and thinking times; 5, and -1 for none

	Partition string `toml:"partition,omitempty"` // "leases" or "replicas" keeps those near a warehouse's terminals; default: neither
}

// validatePartition refuses partitioned replicas while the allocator runs, which would move them apart.
func (s *Scenario) validatePartition() (toml.Key, error) {
	if interval, ok := s.Knobs.Set["allocator.interval"]; s.Workload.TPCC.Partition == tpcc.PartitionReplicas && (!ok || interval.N != 0) {
		return toml.Key{"workload", "tpcc", "partition"}, errors.New(`the allocator would move the replicas apart again: add "allocator.interval" = "0s" to [knobs.set]`)
	}
	return nil, nil
}

// YCSB are the size and the mixture of YCSB: see package ycsb. What is left out has its default there.
type YCSB struct {
	Workload     string `toml:"workload,omitempty"`     // letters from a to f, which clients take in turn; left out: all
	Records      int    `toml:"records,omitzero"`       // to begin with; 60
	Fields       int    `toml:"fields,omitzero"`        // of a record, of 100 characters each; 10
	Distribution string `toml:"distribution,omitempty"` // zipfian, uniform or latest; that of the workload
	Indexes      int    `toml:"indexes,omitzero"`       // secondary indexes; 0
	Locality     string `toml:"locality,omitempty"`     // regional-by-table, regional-by-row or global; none
}

// Sysbench are the size and the scripts of sysbench: see package sysbench. What is left out has its default there.
type Sysbench struct {
	Scripts string `toml:"scripts,omitempty"` // such as "oltp_read_write, oltp_insert", which clients take in turn; left out: the first
	Tables  int    `toml:"tables,omitzero"`   // 2
	Rows    int    `toml:"rows,omitzero"`     // of a table, to begin with; 100
	Range   int    `toml:"range,omitzero"`    // how many rows a range has; 10
	Shards  int    `toml:"shards,omitzero"`   // ranges for each of the initial rows, the inserted rows and the index; two for the table and two for the index
}

// regionOf is the number of a client's region, and how many regions have clients.
func (x *run) regionOf(client string) (at, regions int) {
	var names []string
	for _, p := range x.Topology.Clients {
		if !slices.Contains(names, p.Region) {
			names = append(names, p.Region)
		}
		if p.Name == client {
			at = slices.Index(names, p.Region)
		}
	}
	return at, len(names)
}
