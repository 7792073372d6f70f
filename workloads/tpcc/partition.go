package tpcc

import (
	"fmt"
	"strings"
)

// The values of Options.Partition.
const (
	// PartitionLeases puts a warehouse's leases on its node, and its replicas far apart.
	PartitionLeases = "leases"
	// PartitionReplicas also keeps all its replicas in the region of that node.
	PartitionReplicas = "replicas"
)

// maxPartitions limits the warehouses of a partitioned database, each of which has ten ranges.
const maxPartitions = 100

// partitionedIndexes are the indexes whose keys begin with the warehouse: all but that of item.
var partitionedIndexes = [...]string{"warehouse@primary", "district@primary", "customer@primary", "customer@customer_name",
	"history@primary", "new_order@primary", "orders@primary", "orders@orders_customer", "order_line@primary", "stock@primary"}

// partitionStatements returns the statements that give each warehouse its own ranges. The table
// item is never written, so every replica may serve it.
func (o Options) partitionStatements() []string {
	all := []string{"ALTER TABLE item CONFIGURE ZONE USING global_reads = true"}
	var warehouses []string
	for w := 1; w <= o.Warehouses; w++ {
		warehouses = append(warehouses, fmt.Sprintf("(%d)", w))
	}
	for _, index := range partitionedIndexes {
		all = append(all, "ALTER INDEX "+index+" SPLIT AT VALUES "+strings.Join(warehouses, ", "))
	}
	return all
}

// HomeNode returns the node of a warehouse in a cluster of n nodes. Both are numbered from 1.
func HomeNode(warehouse, n int) int { return (warehouse-1)%n + 1 }

// Relocations returns the statements that move a warehouse's ranges to its home node. regions has the
// region of each node. Nodes are numbered by region and zone, so equal steps through the numbers
// give replicas that are far apart.
func (o Options) Relocations(warehouse, replicas int, regions []string) ([]string, error) {
	home, candidates := HomeNode(warehouse, len(regions)), []string(nil)
	for i := range regions {
		node := (home - 1 + i) % len(regions)
		if o.Partition != PartitionReplicas || regions[node] == regions[home-1] {
			candidates = append(candidates, fmt.Sprint(node+1))
		}
	}
	if len(candidates) < replicas {
		return nil, fmt.Errorf("tpcc.partition = %q leaves %d nodes for %d replicas: add nodes to %s", o.Partition, len(candidates), replicas, regions[home-1])
	}
	voters := make([]string, replicas)
	for i := range voters {
		voters[i] = candidates[i*len(candidates)/replicas]
	}
	var all []string
	for _, index := range partitionedIndexes {
		all = append(all, fmt.Sprintf("ALTER INDEX %s EXPERIMENTAL_RELOCATE VALUES (ARRAY[%s], %d)", index, strings.Join(voters, ", "), warehouse))
	}
	return all, nil
}
