package checker

// Recovered is what the loss of a part of the system cost. Its times are virtual nanoseconds.
type Recovered struct {
	// Name is the fault, such as "power-loss region:us-east".
	Name string
	// What is its extent: "node", "nodes", "rack", "zone", "region" or "links".
	What string
	At   int64
	// Served is the longest wait of a client that overlaps the failover, and Key describes its request.
	Served int64
	Key    string
	// Restored is when all replicas that were lost had returned or been replaced. It is history.Never if
	// that was not before the end, and 0 if none was lost.
	Restored int64
}
