// Package metrics serves the metrics of simulated and of real nodes in Prometheus's format.
package metrics
