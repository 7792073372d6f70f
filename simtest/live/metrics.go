package live

import (
	"net/http"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"simulacrum/cluster"
	"simulacrum/db/replica"
)

// metricSet is a snapshot of metrics. It implements prometheus.Collector.
type metricSet []prometheus.Metric

func (metricSet) Describe(chan<- *prometheus.Desc) {}

func (set metricSet) Collect(out chan<- prometheus.Metric) {
	for _, m := range set {
		out <- m
	}
}

// serveMetrics serves the metrics of all nodes in Prometheus's format.
func (s *Session) serveMetrics(w http.ResponseWriter, r *http.Request) {
	var set metricSet
	err := s.between(func() {
		set.add(prometheus.GaugeValue, "virtual_time_seconds", "Virtual time since the start of the simulation.", nil, time.Duration(s.v.Now()).Seconds())
		for _, n := range s.v.Cluster().Nodes() {
			if n.Joined() {
				set.addNode(s.v.Cluster(), n)
			}
		}
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(set)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

const metricPrefix = "simulacrum_"

func (set *metricSet) add(kind prometheus.ValueType, name, help string, labels prometheus.Labels, value float64) {
	*set = append(*set, prometheus.MustNewConstMetric(prometheus.NewDesc(metricPrefix+name, help, nil, labels), kind, value))
}

// addNode adds the metrics of one node. Its counters, except processor time, restart with its process.
func (set *metricSet) addNode(c *cluster.Cluster, n *cluster.Node) {
	labels := func() prometheus.Labels {
		return prometheus.Labels{"node": n.Name(), "region": n.Place().Region, "zone": n.Place().Zone}
	}
	gauge := func(name, help string, v int64) { set.add(prometheus.GaugeValue, name, help, labels(), float64(v)) }
	counter := func(name, help string, v int64) {
		set.add(prometheus.CounterValue, name+"_total", help, labels(), float64(v))
	}
	for _, layer := range cluster.Layers() {
		l := labels()
		l["layer"] = layer.Name
		set.add(prometheus.CounterValue, "cpu_seconds_total", "Virtual processor time by layer.", l, c.Machine(n.Name()).CPUTime(layer.Classes...).Seconds())
	}
	server, up := n.Server(), int64(0)
	if server != nil {
		up = 1
	}
	if gauge("up", "1 if the node is running.", up); server == nil {
		return
	}
	var replicas int64
	server.VisitReplicas(func(*replica.Replica) bool { replicas++; return true })
	gauge("replicas", "Replicas on the node.", replicas)
	gauge("leases", "Range leases that the node holds.", int64(len(c.Leases(n.Name()))))
	counts := server.Counters()
	counter("txn_commits", "Transactions that committed through this gateway.", counts.Txns.Committed)
	counter("txn_rollbacks", "Transactions that were rolled back.", counts.Txns.RolledBack)
	counter("txn_restarts", "Restarts of transactions.", counts.Txns.Restarts+counts.Txns.Aborts)
	counter("txn_ambiguous", "Commits with an unknown outcome.", counts.Txns.Ambiguous)
	counter("rpc_calls", "Calls that the node made.", counts.RPC.Calls)
	counter("rpc_served", "Calls that the node served.", counts.RPC.Served)
	counter("admission_admitted", "Transactions and batches that were admitted.", counts.Admission.Admitted)
	counter("admission_queued", "Transactions and batches that waited for admission.", counts.Admission.Queued)
	counter("admission_rejected", "Transactions that were rejected because of overload.", counts.Admission.Rejected)
	*set = append(*set, histogram(prometheus.NewDesc(metricPrefix+"sql_statement_duration_seconds",
		"Virtual duration of queries and mutations.", nil, labels()), server.SQL().Latency()))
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
