// Package adversary tests the key-value layers of a running cluster, from the transaction coordinator
// down to Raft. Planned faults are too far apart to hit one step of one commit, so this package
// interferes at the steps themselves, with a fault that concerns the keys and the range of that step.
//
//	client.go, requests.go   a few transactions on a few keys, in the gateways' processes
//	points.go                holds a task before or after a batch, at a wait or at a probe
//	moves.go                 what happens meanwhile: a conflict, a split, a lost message, a crash
//	lag.go, interrupt.go     moves of several steps: a lagging follower, one range operation within another
//	backlog.go, stores.go    several range changes that reach a node at once; stalled disks and graceful stops
//	overtake.go              a write that passes the command of a range operation
//	late.go                  late copies of requests, and timestamps ahead of the clock
//	solo.go                  rounds without contention, in which all copies arrive at one step
//	stalls.go                limits the moves that stop clients for seconds
//	model.go                 replays each attempt on the versions that the Raft logs have committed
//
// A round draws its keys, calls and moves, and makes only a few moves. All faults then heal, and every
// client must finish. On a single node, each round also runs the histories of package gatewaytest.
//
// Fault model: messages are delayed, lost and repeated, nodes crash and lose power, and clocks step
// within the maximum offset. No other faults may be injected, because they could stall a round.
//
// The check adversary replays each attempt on the versions that the Raft logs have committed:
//
//   - Each read agrees with the versions at its timestamp, even if its transaction aborts. A
//     serializable transaction also agrees with those at its commit timestamp.
//   - The versions are exactly the writes of committed transactions. A definite error has no
//     effect, and a commit is below its deadline.
//   - A read sees all that was acknowledged before its transaction began, and replicated locks keep
//     writers out.
//   - All clients finish within 40 s of the last fault.
//
// Moves are not part of the fault plan, so -shrink cannot remove them. A violation lists the last
// 150 steps in -json.
package adversary
