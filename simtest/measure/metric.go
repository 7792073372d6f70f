package measure

import "time"

// goodputLimit is the latency up to which an answer counts as goodput.
const goodputLimit = time.Second

// The names of the metrics.
const (
	Throughput         = "throughput"
	P50                = "p50"
	P90                = "p90"
	P99                = "p99"
	Errors             = "errors"
	Availability       = "availability"
	LongestOutage      = "longest-outage"
	RangeOutage        = "range-outage"
	Retries            = "retries"
	CrossRegionBytes   = "cross-region-bytes"
	ReadAmplification  = "read-amplification"
	WriteAmplification = "write-amplification"
	SpaceAmplification = "space-amplification"
	ReplicaSpread      = "replica-spread"
	UnderReplicated    = "under-replicated"
	Goodput            = "goodput"
	CPU                = "cpu" // followed by a dash and the name of a layer, it is that layer's part
	Utilization        = "utilization"
	ThroughputPerCore  = "throughput-per-core"
	TpmC               = "tpmc"
	Efficiency         = "efficiency"
)

// Metric describes a quantity that runs measure.
type Metric struct {
	Name, Unit, Doc string
	// ByOperation is set if the metric has values for each kind of operation, and ByClient if it
	// has values for each client region and phase.
	ByOperation, ByClient bool
	// Additive is set if the metric counts operations, so that a run without any has the value 0.
	Additive bool
	// Detail is set if comparisons leave the metric out. Experiments can ask for it.
	Detail bool
	// SeriesUnit is the unit of the metric's time series, or "" if it has none.
	SeriesUnit string
}

// Metrics returns all metrics, in the order of reports.
func Metrics() []Metric {
	return []Metric{
		{Name: Throughput, Unit: "op/s", ByOperation: true, ByClient: true, Additive: true, SeriesUnit: "op/s",
			Doc: "operations answered per second"},
		{Name: P50, Unit: "ms", ByOperation: true, ByClient: true, Doc: "median latency of the answered operations"},
		{Name: P90, Unit: "ms", ByOperation: true, ByClient: true, SeriesUnit: "ms", Doc: "90th percentile of that latency"},
		{Name: P99, Unit: "ms", ByOperation: true, ByClient: true, Doc: "99th percentile of that latency"},
		{Name: Availability, Unit: "%", ByClient: true,
			Doc: "share of the time outside of outages: periods of 1 s or more in which clients waited and none was answered"},
		{Name: LongestOutage, Unit: "s", ByClient: true, Doc: "length of the longest outage"},
		{Name: Errors, ByOperation: true, ByClient: true, Additive: true, Doc: "operations that failed or got no answer"},
		{Name: Retries, Doc: "attempts of client transactions after their first"},
		{Name: CrossRegionBytes, Unit: "B", Doc: "bytes that nodes and clients sent to other regions"},
		{Name: ReadAmplification, Doc: "tables searched per point read; mean of the nodes, each since its last start"},
		{Name: WriteAmplification, Doc: "bytes written to logs and tables per byte committed; mean of the nodes, each since its last start"},
		{Name: SpaceAmplification, Doc: "bytes in tables and memtables per live byte; mean of the nodes at the end of the run"},
		{Name: ReplicaSpread, Unit: "replicas", SeriesUnit: "replicas",
			Doc: "replicas on the fullest running node minus those on the emptiest, at the end of the window"},
		{Name: UnderReplicated, Unit: "s", SeriesUnit: "ranges", Doc: "time during which some range had too few live voters"},
		{Name: Goodput, Unit: "op/s", ByOperation: true, ByClient: true, Additive: true, Detail: true, Doc: "operations answered within 1 s, per second"},
		{Name: RangeOutage, Unit: "s", Detail: true,
			Doc: "longest time from a request until its range answered any request; for key-value workloads, by the initial ranges"},
		{Name: ThroughputPerCore, Unit: "op/s", Detail: true, Doc: "throughput divided by the cores of all nodes"},
		{Name: Utilization, Unit: "%", Detail: true, Doc: "share of the nodes' processor time that was used"},
		{Name: CPU, Unit: "µs", Detail: true, Doc: "processor time of all nodes per answered operation, including background work"},
		{Name: CPU + "-storage", Unit: "µs", Detail: true, Doc: "the part of that time for the storage engine, copying and checksums"},
		{Name: CPU + "-raft", Unit: "µs", Detail: true, Doc: "the part for replication"},
		{Name: CPU + "-network", Unit: "µs", Detail: true, Doc: "the part for sending and receiving messages"},
		{Name: CPU + "-transactions", Unit: "µs", Detail: true, Doc: "the part for coordination, routing, concurrency control and MVCC"},
		{Name: CPU + "-sql", Unit: "µs", Detail: true, Doc: "the part for sessions, parsing, planning, execution and the wire protocol"},
		{Name: TpmC, Unit: "/min", Detail: true, Doc: "new orders per minute, in the workload tpcc"},
		{Name: Efficiency, Unit: "%", Detail: true, Doc: "tpmC relative to what the terminals could enter if answers took no time"},
	}
}

// Lookup returns the metric with the given name.
func Lookup(name string) (Metric, bool) {
	for _, m := range Metrics() {
		if m.Name == name {
			return m, true
		}
	}
	return Metric{}, false
}
