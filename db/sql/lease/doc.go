// Package lease says which node uses which version of the descriptors, so that transactions need not read it.
//
//	/table 0/1/incarnation/number   a lease: the node may use the descriptors of one version of the catalog until it expires
//	/table 0/2/change               a claim: until it expires no lease is given
//
// A version of the catalog fixes the version of each descriptor, hence one row stands for all that a node uses. A Manager
// takes the lease in a transaction that reads the newest version, renews it in the background, and gives it to transactions.
// Each of these has the expiry as the deadline of its commit.
//
//	version n+1 committed --news--> the node takes a lease on n+1 --> its transactions on n end --> its row of n is deleted
//	                                                                                                      |
//	the next version of that descriptor <-- waits until no lease is left that is older than n+1 <---------+
//
// Two kinds of change follow from this. One that publishes a descriptor step by step waits with Wait before each step, so
// that two adjacent versions are in use at most. One that does all in a single transaction takes a claim first: nodes then give
// their leases back, and every transaction reads the version itself until the change has committed.
//
// Fault model: nodes die with leases, which then expire; their clocks differ by any amount; messages are late. Whether a
// transaction is within its lease is decided by its commit timestamp alone, so clocks decide only how long a change waits.
// A commit whose outcome is unknown keeps its lease until its deadline has passed.
//
// With Config.Epochs a lease is also tied to the node's liveness epoch: no commit lies more than
// LivenessSlack beyond the expiration of the node's liveness record. A change that waits for the
// lease of a crashed or restarted node ends that epoch and shortens the lease accordingly.
package lease
