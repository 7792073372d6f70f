// Package aim restates the faults of a run in terms that outlast a change of the code.
//
// "Crash n2 at T+7.31s" matters only in the run in which n2 had just become the leader. A Trail
// records the roles and the rare probes of a run, and turns that fault into "crash the leader, 40 ms
// after its election".
package aim
