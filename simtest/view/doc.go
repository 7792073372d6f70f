// Package view implements simulate view: a page that plays a stored run, shows its state and the
// causes of its events, and forks it.
//
// The run is executed once, into a recording of all events, messages and log lines with periodic
// frames of the cluster's state. The recording serves playback and chains of causes. Locks, Raft logs
// and stacks are too large to record, so they are read from a replay that is paused at the chosen
// event. A simulation cannot be copied or run backwards; a few replays therefore wait at fixed points
// of the run. A fork is a scenario file, so its command repeats it exactly.
package view
