package cluster_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Rows in compressed tables of an encrypted disk are visible to Files and nowhere in the stored
// bytes, also after restarts that change the store key.
func TestFilesAreDecoded(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{"storage.memtable": 16 << 10, "storage.compression": 1, "storage.encryption": 1}})
	defer s.Close()
	c, _ := boot(t, s, 1, 1)
	row := func(i int) []byte { return bytes.Repeat(fmt.Appendf(nil, "row %03d ", i), 20) }
	const rows = 60
	c.Clients()[0].Run(func(task env.Task, kv *cluster.Session) {
		for i := range rows {
			if _, err := kv.Do(task, []driver.Op{{Kind: driver.Put, Key: fmt.Appendf(nil, "k%d", i), Value: row(i)}}, driver.Options{}); err != nil {
				t.Error(err)
			}
		}
	})
	s.RunUntil(s.Now().Add(10 * time.Second))
	node := c.Nodes()[0]
	for range 2 {
		c.Crash(node.Name())
		c.Start(node.Name())
		s.RunUntil(s.Now().Add(5 * time.Second))
	}
	files, err := node.Files()
	if err != nil || node.Server() == nil {
		t.Fatalf("%v; deaths: %v", err, node.Deaths())
	}
	var tables []byte
	for _, f := range files {
		if bytes.Contains(f.Stored, []byte("row 0")) {
			t.Errorf("%s has plain text", f.Path)
		}
		if strings.HasSuffix(f.Path, ".sst") {
			tables = append(tables, f.Content...)
		}
	}
	for i := range rows {
		if !bytes.Contains(tables, row(i)) {
			t.Errorf("row %d is in no table", i)
		}
	}
}
