// Package measure computes the performance figures of one run: throughput, latency quantiles and
// availability, for all clients and by operation and client region.
//
// Figures cover a window of virtual time, from the end of the warm-up to the scenario's duration.
// The harness adds what the history does not show, such as network traffic. Measuring schedules no
// events, so a measured run has the same trace as any other run of its seed.
package measure
