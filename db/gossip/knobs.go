package gossip

import (
	"time"

	"simulacrum/sim/env"
)

var (
	knobFanout = &env.Knob{Name: "gossip.fanout", Default: 3, Min: 2, Max: 8,
		Doc: "peers that a node chooses to exchange infos with"}
	knobIncoming = &env.Knob{Name: "gossip.incoming", Default: 10, Min: 8, Max: 64,
		Doc: "maximum incoming gossip peers of a node"}
	knobPace = &env.Knob{Name: "gossip.pace", Default: int64(250 * time.Millisecond), Min: int64(20 * time.Millisecond), Max: int64(time.Second),
		Time: true, Doc: "least time between two exchanges with one peer"}
	knobInterval = &env.Knob{Name: "gossip.interval", Default: int64(time.Second), Min: int64(200 * time.Millisecond), Max: int64(2 * time.Second),
		Time: true, Doc: "time between exchanges with a peer while there are no updates"}
	knobTimeout = &env.Knob{Name: "gossip.timeout", Default: int64(3 * time.Second), Min: int64(time.Second), Max: int64(10 * time.Second),
		Time: true, Doc: "a peer that does not answer for this long is dropped"}
	knobRetry = &env.Knob{Name: "gossip.retry", Default: int64(2 * time.Second), Min: int64(500 * time.Millisecond), Max: int64(10 * time.Second),
		Time: true, Doc: "time until a dropped peer may be chosen again"}
	knobRotate = &env.Knob{Name: "gossip.rotate", Default: int64(20 * time.Second), Min: int64(2 * time.Second), Max: int64(time.Minute),
		Time: true, Doc: "time until a node exchanges one of its peers for another"}
	knobMaxHops = &env.Knob{Name: "gossip.max_hops", Default: 4, Min: 2, Max: 16,
		Doc: "a node whose infos took more hops than this is preferred as a new peer"}
	knobMessageBytes = &env.Knob{Name: "gossip.message_bytes", Default: 128 << 10, Min: 1 << 10, Max: 4 << 20,
		Doc: "target size of one gossip message, in bytes"}
	knobNodeTTL = &env.Knob{Name: "gossip.node_ttl", Default: int64(2 * time.Minute), Min: int64(20 * time.Second), Max: int64(time.Hour),
		Time: true, Doc: "time to live of a gossiped node descriptor, which is renewed after half of it"}
	knobSentinelTTL = &env.Knob{Name: "gossip.sentinel_ttl", Default: int64(15 * time.Second), Min: int64(5 * time.Second), Max: int64(2 * time.Minute),
		Time: true, Doc: "a node without gossip from the first range's leaseholder for this long considers itself partitioned"}
)

// Knobs lists the tunables of the room.
func Knobs() []*env.Knob {
	return []*env.Knob{knobFanout, knobIncoming, knobPace, knobInterval, knobTimeout, knobRetry, knobRotate, knobMaxHops,
		knobMessageBytes, knobNodeTTL, knobSentinelTTL}
}

// Rare points of the room.
const (
	ProbeAlien       env.Probe = "gossip: exchange with another cluster refused"
	ProbeFull        env.Probe = "gossip: peer has too many callers"
	ProbeGivenUp     env.Probe = "gossip: peer given up"
	ProbeRotated     env.Probe = "gossip: peer exchanged for another"
	ProbeFar         env.Probe = "gossip: peer chosen because its infos come from far"
	ProbePredecessor env.Probe = "gossip: info of an earlier incarnation overruled"
	ProbeReborn      env.Probe = "gossip: peer has a new memory"
	ProbeCutOff      env.Probe = "gossip: sentinel missed, looking for others"
	ProbeDivided     env.Probe = "gossip: news did not fit into one message"
)

// Probes lists the rare points of the room.
func Probes() []env.Probe {
	return []env.Probe{ProbeAlien, ProbeFull, ProbeGivenUp, ProbeRotated, ProbeFar, ProbePredecessor, ProbeReborn, ProbeCutOff, ProbeDivided}
}
