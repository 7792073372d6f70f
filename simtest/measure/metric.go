package measure

// The names of the metrics.
const (
	Throughput         = "throughput"
	P50                = "p50"
	P90                = "p90"
	P99                = "p99"
	Errors             = "errors"
	Availability       = "availability"
	LongestOutage      = "longest-outage"
	Retries            = "retries"
	CrossRegionBytes   = "cross-region-bytes"
	ReadAmplification  = "read-amplification"
	WriteAmplification = "write-amplification"
	SpaceAmplification = "space-amplification"
	ReplicaSpread      = "replica-spread"
	UnderReplicated    = "under-replicated"
)

// Metric describes a quantity that runs measure.
type Metric struct {
	Name, Unit, Doc string
	// ByOperation is set if the metric has values for each kind of operation, and ByClient if it
	// has values for each client region and phase.
	ByOperation, ByClient bool
	// Additive is set if the metric counts operations, so that a run without any has the value 0.
	Additive bool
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
