// Package recheck decides whether a stored failure still occurs after the code has changed. It has
// the subcommands recheck and keep.
//
// A change of the code gives every seed another run, so one run proves nothing. What outlasts the
// change is a scenario's failure rate over seeds. Keep measures that rate with the failing build, and
// Recheck tests whether it still holds.
//
// # The original and the reduced form
//
// The original is the user's test, with its present files and settings (original.go). Only a sweep of it
// can show that a failure is gone (answer.go). The reduced form is a small pinned scenario that fails
// more often, and so shows quickly that a failure is still there. It follows the edits of the original
// (edits.go) and the pace of the present build (pace.go), but a change can still make it miss the bug.
//
// # Keep
//
// Keep first forks the run, to learn when its failure was decided (cause.go). From there on the run is
// doomed: most forks have a violation. Their signatures count as the failure if earlier forks lack them.
//
// It stops the run soon after a safety violation if the check allows that, and shrinks it (candidates.go).
// Of the shrunk, the stopped and the whole run, it chooses the form that fails most often for its cost
// (choose.go). That form's counts are biased by the selection, so its rate is measured on other seeds.
//
// A workload that consists of separate cases is narrowed instead of shrunk: to the text of the SQL
// comparison that failed, to a recording of its statements, or to the choices of the failing round
// (package swarm). None is stored as a seed, because a changed generator would give it another
// meaning, and the bug would seem to be gone.
//
// # Circumstances
//
// A passing run counts only if it is not vacuous, if the failing checks judged it, and if it had the
// faults, the probes and the order of operations and faults (order.go) that set failures apart.
// Probes that were first reached after the violation are its effects, and are left
// out. So are those that a failure of liveness reached only after the end of all passing runs. An earlier
// probe can be an effect of the bug too, but no run of the failing build can distinguish it from a
// precondition. It is waived only if the fix deletes it from the system, or if the user says so.
// The rate among all runs then replaces the rate among those that reach the circumstances.
//
// A passing run can also have an event that the failures lacked, such as a server that exits early. The
// system reports those as run.Doubt, and doubts.go decides whether they may hide the failure.
//
// # Confidence
//
// The answer "gone" is wrong in at most 1 % of the rechecks of a bug whose rate has not dropped. Fisher's
// exact test compares the counted runs with those that Keep measured. An unrelated change can lower the
// rate, so the search continues, if the budget allows, until it has also excluded a tenth of it. A check
// may give up on exactly the histories that violate it. Runs without a verdict must therefore be too few
// for the failures at a Clopper-Pearson lower bound on the former rate.
//
// Only runs with fresh seeds count. Forks of the stored seed and aimed plans help to find the
// failure, but their rate is unknown, and may rest on draws that the next change replaces.
package recheck
