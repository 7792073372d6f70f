package server

import (
	"time"

	"simulacrum/db/batcheval"
	"simulacrum/db/concurrency"
	"simulacrum/db/gossip"
	"simulacrum/db/internal/admission"
	"simulacrum/db/internal/fanout"
	"simulacrum/db/kvclient"
	"simulacrum/db/liveness"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/rpc"
	"simulacrum/db/rules"
	"simulacrum/db/session"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/flow"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/pgwire"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/search"
	"simulacrum/db/storage"
	"simulacrum/db/store"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

var knobPublish = &env.Knob{Name: "server.publish", Default: int64(10 * time.Second), Min: int64(time.Second), Max: int64(time.Minute),
	Time: true, Doc: "time between gossip updates of a store's capacity, while it changes"}

var knobClockBound = &env.Knob{Name: "clock.bound", Default: int64(time.Second), Min: int64(200 * time.Millisecond), Max: int64(5 * time.Second),
	Time: true, Doc: "how far ahead a node persists an upper bound of its clock; after a restart it waits until the bound has passed"}

const (
	probeClockStrayed   env.Probe = "server: own clock strayed"
	probeDecommissioned env.Probe = "server: decommissioned, about to stop"
)

// Knobs lists the tunables of all rooms of a node.
func Knobs() []*env.Knob {
	var all []*env.Knob
	for _, room := range [][]*env.Knob{storage.Knobs(), rpc.Knobs(), concurrency.Knobs(), replica.Knobs(), store.Knobs(), kvclient.Knobs(), session.Knobs(),
		gossip.Knobs(), liveness.Knobs(), placement.Knobs(), lease.Knobs(), exec.Knobs(), schema.Knobs(), flow.Knobs(),
		conn.Knobs(), pgwire.Knobs(), client.Knobs(), admission.Knobs(), version.Knobs(), {knobPublish, knobClockBound}} {
		all = append(all, room...)
	}
	return all
}

// Probes returns the probes of all packages of a node.
func Probes() []env.Probe {
	all := []env.Probe{probeClockStrayed, probeDecommissioned, ProbeStoreFailed, ProbeStoreReopened}
	for _, room := range [][]env.Probe{storage.Probes(), rpc.Probes(), concurrency.Probes(), replica.Probes(), store.Probes(), kvclient.Probes(), session.Probes(),
		gossip.Probes(), liveness.Probes(), conn.Probes(), lease.Probes(),
		storage.HookProbes(), batcheval.HookProbes(), replica.HookProbes(), store.HookProbes(), kvclient.HookProbes(), {messageSnapshot}, UpgradeProbes(),
		fanout.HookProbes()} {
		all = append(all, room...)
	}
	return all
}

// CoverageProbes lists the probes that count optimizer rules, SQL operators and the rules of
// package rules. Unlike those of Probes they are not rare, so faults are not drawn for them.
func CoverageProbes() []env.Probe {
	return append(append(search.Probes(), exec.Probes()...), rules.Probes()...)
}
