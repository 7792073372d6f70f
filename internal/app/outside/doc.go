// Package outside holds what programs outside of a simulation do to it: connections that open and
// close, the bytes they carry, faults that a person asks for. A live session writes each input to a
// log before the simulation takes it; a replay reads them back.
//
//	# outside.log, format 1
//	T+17.2s #17338 c4 open n1 us-east
//	T+17.226375406s #17401 c4 2+1.093ms "Q\x00\x00\x00\rSELECT 1\x00"
//	T+20.358013696s #31007 fault crash region:us-east for 6s
//	T+31s #80211 end
//
// A line has the moment, the number of events that were executed before it, the connection, how many
// answers that had been sent and the time since the last one, and the input.
package outside
