package metrics

import (
	"net/http"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"simulacrum/db/replica"
	"simulacrum/db/server"
)

const prefix = "simulacrum_"

// Set is a snapshot of metrics.
type Set []prometheus.Metric

// Describe implements prometheus.Collector.
func (Set) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (set Set) Collect(out chan<- prometheus.Metric) {
	for _, m := range set {
		out <- m
	}
}

// Serve responds with the set and the metrics of other collectors.
func (set Set) Serve(w http.ResponseWriter, r *http.Request, others ...prometheus.Collector) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(append(others, set)...)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

// Add adds one value.
func (set *Set) Add(kind prometheus.ValueType, name, help string, labels prometheus.Labels, value float64) {
	*set = append(*set, prometheus.MustNewConstMetric(prometheus.NewDesc(prefix+name, help, nil, labels), kind, value))
}

// AddServer adds the metrics of one node. s is nil if the node is down. Its counters restart with its process.
func (set *Set) AddServer(s *server.Server, labels prometheus.Labels) {
	gauge := func(name, help string, v int64) { set.Add(prometheus.GaugeValue, name, help, labels, float64(v)) }
	counter := func(name, help string, v int64) {
		set.Add(prometheus.CounterValue, name+"_total", help, labels, float64(v))
	}
	var up, replicas, leases int64
	if s != nil {
		up = 1
	}
	if gauge("up", "1 if the node is running.", up); s == nil {
		return
	}
	s.VisitReplicas(func(r *replica.Replica) bool {
		if replicas++; r.HoldsLease() {
			leases++
		}
		return true
	})
	gauge("replicas", "Replicas on the node.", replicas)
	gauge("leases", "Range leases that the node holds.", leases)
	health := s.Health()
	problems, space := health.Check(health.LocalRanges()), health.DiskSpace()
	gauge("ranges_unavailable", "Ranges of the node that have no reachable quorum.", int64(len(problems.Unavailable)))
	gauge("ranges_under_replicated", "Ranges of the node that have too few reachable voters.", int64(len(problems.UnderReplicated)))
	gauge("disk_capacity_bytes", "Size of the node's disks.", space.Capacity)
	gauge("disk_available_bytes", "Free space on the node's disks.", space.Available)
	counts := s.Counters()
	counter("txn_commits", "Transactions that committed through this gateway.", counts.Txns.Committed)
	counter("txn_rollbacks", "Transactions that were rolled back.", counts.Txns.RolledBack)
	counter("txn_restarts", "Restarts of transactions.", counts.Txns.Restarts+counts.Txns.Aborts)
	counter("txn_ambiguous", "Commits with an unknown outcome.", counts.Txns.Ambiguous)
	counter("rpc_calls", "Calls that the node made.", counts.RPC.Calls)
	counter("rpc_served", "Calls that the node served.", counts.RPC.Served)
	counter("admission_admitted", "Transactions and batches that were admitted.", counts.Admission.Admitted)
	counter("admission_queued", "Transactions and batches that waited for admission.", counts.Admission.Queued)
	counter("admission_rejected", "Transactions that were rejected because of overload.", counts.Admission.Rejected)
	*set = append(*set, histogram(prometheus.NewDesc(prefix+"sql_statement_duration_seconds",
		"Duration of queries and mutations.", nil, labels), s.SQL().Latency()))
}

// histogram converts a histogram of microseconds to one with buckets from 250 µs to 16 s.
func histogram(desc *prometheus.Desc, h *hdrhistogram.Histogram) prometheus.Metric {
	buckets, bars := map[float64]uint64{}, h.Distribution()
	for _, bound := range prometheus.ExponentialBuckets(250e-6, 2, 17) {
		buckets[bound] = 0
		for _, bar := range bars {
			if float64(bar.From)/1e6 <= bound {
				buckets[bound] += uint64(bar.Count)
			}
		}
	}
	return prometheus.MustNewConstHistogram(desc, uint64(h.TotalCount()), h.Mean()*float64(h.TotalCount())/1e6, buckets)
}
