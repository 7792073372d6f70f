// Package availability judges the service that the clients of a replicated system got.
//
//	history --> units: waits by gateway and kind, by client, by key --> outages (package checker)
//	                                                                       |
//	faults that had an effect, voters, timers --> what each outage may last --> Report
//
// Three rules apply.
//
//  1. An outage ends within the bound of the system's timers, counted from the last start or end of a
//     fault that concerns it.
//  2. A half-broken node does no more harm than a dead one. An outage that only such nodes can explain is a
//     Suspect, which a twin run decides.
//  3. Under faults that slow a majority, the bound grows with the delays that the simulator measured.
//
// Nothing here asks the system under test why it did not serve.
package availability
