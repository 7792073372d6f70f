// Prices measures the processor time of each class of work from the database's own code, and prints
// the result in the form of sim.MeasuredPriceTable.
//
//	go run ./cmd/prices
//
// It runs YCSB and sysbench under the CPU profiler. Each sample belongs to the innermost
// function on its stack whose package is assigned to a class. The price of a class is its time
// divided by the units that the runs were charged. Time in the garbage collector's own goroutines
// is shared in proportion. The simulator, the workloads and the checkers are not counted.
// System calls are timed in a loop. coldFactor and the price of a context switch are fitted with
// "simulate experiment model -quick". TPC-C is left out, so that it can test the prices.
//
// # Extrapolation to 5 PB
//
// This is a calculation from the default knobs and the measured prices. Nothing of this size has
// been simulated.
//
// 5 PB in ranges of 512 MiB are 9.3 million ranges and 28 million replicas. At 10 TB per node that
// takes 1,500 nodes, with 18,600 replicas each.
//
//   - pings, if all nodes are connected: 6,000 messages/s per node; 8 % of a core, mostly for
//     system calls.
//   - periodic placement checks: 10 leases/s per node, and each reads 1,500 store descriptors; 2.5
//     % of a core.
//   - placement checks after an event: up to 330 leases/s per node, in one batch each second, for
//     19 s; 1.2 % of a core.
//   - liveness heartbeats: 500 writes/s, all to one range; 31 % of a core over its replicas, at 630
//     µs each.
//   - range descriptors: 9.3 million of about 100 bytes; 1 GB in the meta ranges.
//   - range lookups, until every gateway has used every range: at least 1.7 billion, of 8
//     descriptors each; 33 core-hours at 70 µs each.
//
// Costs per node stay small. What would break first is the first range, because its work does not
// spread: one leaseholder serves all liveness records, the catalog and, until the meta ranges
// split, all range lookups. It already limits how fast the 48 slow nodes of sysbench-scaling start.
// Every schema change makes all 1,500 nodes read the catalog and take new leases, and the placement
// of all tables is one value that is gossiped to every node. Replacing a dead node copies 10 TB:
// about two minutes if all nodes send two snapshots at 32 MiB/s.
package main

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"simulacrum/cluster"
	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/cputime"
	"simulacrum/internal/host/hostspeed"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/scenarios"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// scenario is completed with a workload. Clients use the PostgreSQL protocol, and messages are
// encoded as they would be on a real network.
const scenario = `name = "prices"
duration = "%s"
faults = { from = "0s", to = "0s" }
checks = { invariants = false }
network = { decode = true }
knobs.set = { "sql.client.protocol" = 2 }
workload = { fixture = true, think = "5ms", %s }
topology = { ranges = 3, region = [{ name = "us-east", zones = ["a", "b", "c"], nodes = 1, clients = 12 }] }
`

var workloads = []struct{ duration, keys string }{
	{"20s", `name = "ycsb", ycsb = { records = 2000 }`},
	{"16s", `name = "sysbench", sysbench = { rows = 1000, scripts = "oltp_read_write, oltp_point_select, oltp_insert" }`},
}

// classes names each class and lists the packages that do its work.
// Packages that all layers use, such as db/keys and db/sql/types, count for their callers.
var classes = [...]struct{ name, packages string }{
	env.ClassRequest:   {"ClassRequest", "db/batcheval db/concurrency db/mvcc db/store db/replica.(*call) db/replica.(*Replica).Send"},
	env.ClassKey:       {"ClassKey", "db/storage"},
	env.ClassByte:      {"ClassByte", ""},
	env.ClassMessage:   {"ClassMessage", "db/rpc sim/network"},
	env.ClassRaft:      {"ClassRaft", "db/replica.(*Replica).Drain db/replica.(*Replica).Step db/replica.(*Replica).Tick db/replica.(*Replica).apply go.etcd.io/raft"},
	env.ClassDiskRead:  {"ClassDiskRead", ""},
	env.ClassRow:       {"ClassRow", "db/sql/exec db/sql/fetch db/sql/flow"},
	env.ClassPlan:      {"ClassPlan", "db/sql/search db/sql/internal/build db/sql/internal/norm db/sql/internal/memo"},
	env.ClassParse:     {"ClassParse", "db/sql/parser"},
	env.ClassStatement: {"ClassStatement", "db/sql/conn db/sql/internal/portal db/sql/schema db/sql/lease"},
	env.ClassWire:      {"ClassWire", "db/sql/pgwire"},
	env.ClassBatch:     {"ClassBatch", "db/kvclient"},
}

// notCounted are the packages whose time belongs to no class.
const notCounted = "sim. sim/disk workloads internal/sqlgen internal/verdict checker scenarios simtest cluster db/sql/client internal/host/hostspeed"

// coldFactor is the cost of a system call in a node relative to one in a loop. In a node it finds the
// caches cold, and wakes other threads.
const coldFactor = 2

// totals holds what has been measured so far.
type totals struct {
	units     [len(classes)]int64
	time      [len(classes)]time.Duration
	uncounted time.Duration
	collector time.Duration // samples without a function of this module
}

func main() {
	var t totals
	var host hostspeed.Host
	var err error
	speed := hostspeed.CoreSpeed(func() {
		host, err = hostspeed.Measure()
		for _, w := range workloads {
			err = errors.Join(err, t.measure(fmt.Sprintf(scenario, w.duration, w.keys)))
		}
	})
	if err != nil {
		fmt.Fprintln(os.Stderr, "prices:", err)
		os.Exit(1)
	}
	t.print(host, speed)
}

// measure runs a scenario under the profiler.
func (t *totals) measure(text string) error {
	s, err := scenarios.Parse(text)
	if err != nil {
		return err
	}
	setup, err := scenarios.Database{}.Prepare(s.Spec(), run.Request{Seed: 1})
	if err != nil {
		return err
	}
	r, err := harness.Start(setup, harness.Options{})
	if err != nil {
		return err
	}
	defer r.Close()
	var samples bytes.Buffer
	if err := pprof.StartCPUProfile(&samples); err != nil {
		return err
	}
	r.Work()
	pprof.StopCPUProfile()
	c := r.Deployment.Target().(*cluster.Cluster)
	for _, place := range append(c.Topology().All(), c.Topology().Clients...) { // clients run db/rpc too
		for class := range env.Class(len(classes)) {
			t.units[class] += c.Machine(place.Name).Charged(class)
		}
	}
	p, err := profile.Parse(&samples)
	if err != nil {
		return err
	}
	for _, sample := range p.Sample {
		*t.account(sample) += time.Duration(sample.Value[1])
	}
	return nil
}

// account returns the sum to which a sample belongs.
func (t *totals) account(sample *profile.Sample) *time.Duration {
	for _, location := range sample.Location {
		for _, line := range location.Line {
			name, _ := modpath.Cut(line.Function.Name)
			if hasPrefixIn(name, notCounted) {
				return &t.uncounted
			}
			for class, c := range classes {
				if hasPrefixIn(name, c.packages) {
					return &t.time[class]
				}
			}
		}
	}
	return &t.collector
}

func hasPrefixIn(function, prefixes string) bool {
	for prefix := range strings.FieldsSeq(prefixes) {
		if strings.HasPrefix(function, prefix) {
			return true
		}
	}
	return false
}

// bytePrice returns the picoseconds that it takes to copy a byte and add it to a checksum.
func bytePrice() int64 {
	const size, rounds = 32 << 20, 50
	from, to, table := bytes.Repeat([]byte{1}, size), make([]byte, size), crc32.MakeTable(crc32.Castagnoli)
	began := cputime.Used()
	for range rounds {
		copy(to, from)
		from[0] = byte(crc32.Checksum(to, table))
	}
	return int64(cputime.Used()-began) * 1000 / (size * rounds)
}

// print scales the prices to the reference core, so that all machines print about the same ones.
func (t *totals) print(host hostspeed.Host, speed float64) {
	scaled := func(price int64) int64 { return int64(float64(price) * speed) }
	all := t.uncounted
	for _, d := range t.time {
		all += d
	}
	perByte := bytePrice()
	for class, c := range classes {
		price := perByte
		if c.packages != "" {
			price = int64(1000 * float64(t.time[class]) * float64(all+t.collector) / float64(all) / float64(max(t.units[class], 1)))
		}
		fmt.Printf("env.%s: %d, // %d units in %v\n", c.name, scaled(price), t.units[class], t.time[class])
	}
	fmt.Printf("env.ClassSocket: %d,\nenv.ClassSync: %d,\n", scaled(coldFactor*1000*int64(host.RoundTrip.CPU)/4), scaled(coldFactor*1000*int64(host.Sync.CPU)))
	fmt.Printf("// not counted: %v; garbage collector: %v\n", t.uncounted, t.collector)
}
