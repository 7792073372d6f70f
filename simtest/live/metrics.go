package live

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"simulacrum/cluster"
	"simulacrum/internal/node/metrics"
)

// serveMetrics serves the metrics of all nodes in Prometheus's format.
func (s *Session) serveMetrics(w http.ResponseWriter, r *http.Request) {
	var set metrics.Set
	err := s.between(func() {
		set.Add(prometheus.GaugeValue, "virtual_time_seconds", "Virtual time since the start of the simulation.", nil, time.Duration(s.v.Now()).Seconds())
		for _, n := range s.v.Cluster().Nodes() {
			if n.Joined() {
				addNodeMetrics(&set, s.v.Cluster(), n)
			}
		}
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	set.Serve(w, r)
}

// addNodeMetrics adds a node's virtual processor time, and the metrics that real nodes have too.
func addNodeMetrics(set *metrics.Set, c *cluster.Cluster, n *cluster.Node) {
	labels := prometheus.Labels{"node": n.Name(), "region": n.Place().Region, "zone": n.Place().Zone}
	set.AddServer(n.Server(), labels)
	for _, layer := range cluster.Layers() {
		labels["layer"] = layer.Name
		set.Add(prometheus.CounterValue, "cpu_seconds_total", "Virtual processor time by layer.", labels, c.Machine(n.Name()).CPUTime(layer.Classes...).Seconds())
	}
}
