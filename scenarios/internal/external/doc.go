// Package external connects programs outside the simulation to the cluster. It carries their bytes,
// carries out the faults of package inject, and replays recorded sessions.
//
// Package scenarios exports Visitors, Replay and the types in their methods by aliases, so their
// exported methods are public API. What only the run needs is in Host and in functions.
package external
