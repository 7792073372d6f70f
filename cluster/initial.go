package cluster

import (
	"encoding/hex"
	"fmt"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/store"
)

// ItemsSchema returns the statements that create and split the table of an SQLSession. The schema of
// Config.Fixture must begin with them, because observers expect that table to be the first.
func ItemsSchema(splits [][]byte) []string {
	all := []string{sqlTable}
	for i := 0; i < len(splits); i += 3 { // a split takes its time, and the clients wait
		all = append(all, fmt.Sprintf("ALTER TABLE items SPLIT AT VALUES (x'%[1]s'); ALTER INDEX items@by_name SPLIT AT VALUES ('%[1]s')", hex.EncodeToString(splits[i])))
	}
	return all
}

// fixtureSplits returns the keys at which the fixture divides the first range.
func (c *Cluster) fixtureSplits() (splits []keys.Key) {
	if c.cfg.Fixture != nil {
		for _, r := range c.cfg.Fixture.Ranges[1:] {
			splits = append(splits, r.Start)
		}
	}
	return splits
}

// initialData returns the data of the fixture by range, or nil without one.
func (c *Cluster) initialData() map[kv.RangeID]store.InitialData {
	if c.cfg.Fixture == nil {
		return nil
	}
	data := map[kv.RangeID]store.InitialData{}
	for i, r := range c.cfg.Fixture.Ranges {
		data[c.ranges[i].RangeID] = r.InitialData
	}
	return data
}
