package tpcc

import (
	"cmp"
	"fmt"
)

// Options are the size of the tables, and how terminals work. A zero field has its default.
type Options struct {
	Warehouses int // each with 1 stock row an item
	Districts  int // of a warehouse; the specification has 10
	Customers  int // of a district, with an order each to begin with; 3,000
	Items      int // 100,000
	// Remote is how many of 100 new orders take an item from another warehouse. Payments by customers of other warehouses are half as
	// many again. The specification has 10. Below 0: none.
	Remote int
	// Pace is how many percent of the specified keying and thinking times terminals take. Below 0: none.
	Pace int
	// Partition assigns each warehouse to a node, with its terminals: PartitionLeases or PartitionReplicas.
	// If it is empty, the allocator places the ranges.
	Partition string
}

// Default is small enough to be loaded in a few seconds of virtual time.
func Default() Options {
	return Options{Warehouses: 3, Districts: 3, Customers: 12, Items: 40, Remote: 10, Pace: 5}
}

// Fill replaces zero fields by the defaults.
func (o Options) Fill() Options {
	d := Default()
	o.Warehouses = cmp.Or(o.Warehouses, d.Warehouses)
	o.Districts = cmp.Or(o.Districts, d.Districts)
	o.Customers = cmp.Or(o.Customers, d.Customers)
	o.Items = cmp.Or(o.Items, d.Items)
	o.Remote = cmp.Or(o.Remote, d.Remote)
	o.Pace = cmp.Or(o.Pace, d.Pace)
	return o
}

// Validate says what is wrong, and what would be right.
func (o Options) Validate() error {
	o = o.Fill()
	switch {
	case o.Warehouses < 1 || o.Warehouses > 1000:
		return fmt.Errorf("tpcc.warehouses = %d: use 1 to 1000", o.Warehouses)
	case o.Districts < 1 || o.Districts > 10:
		return fmt.Errorf("tpcc.districts = %d: use 1 to 10, of each warehouse", o.Districts)
	case o.Customers < 4 || o.Customers > 3000:
		return fmt.Errorf("tpcc.customers = %d: use 4 to 3000, of each district", o.Customers)
	case o.Items < 2*maxLines || o.Items > 100_000:
		return fmt.Errorf("tpcc.items = %d: use %d to 100000", o.Items, 2*maxLines)
	case o.Remote > 100:
		return fmt.Errorf("tpcc.remote = %d: use the percentage of remote orders, -1 for none", o.Remote)
	case o.Pace > 100:
		return fmt.Errorf("tpcc.pace = %d: use at most 100 percent of the specified times, -1 for none", o.Pace)
	case o.Partition != "" && o.Partition != PartitionLeases && o.Partition != PartitionReplicas:
		return fmt.Errorf("tpcc.partition = %q: use %q or %q, or remove the key", o.Partition, PartitionLeases, PartitionReplicas)
	case o.Partition != "" && o.Warehouses > maxPartitions:
		return fmt.Errorf("tpcc.warehouses = %d: use at most %d with tpcc.partition", o.Warehouses, maxPartitions)
	}
	return nil
}
