package search

// Costs are nanoseconds of the gateway's time: work of a processor, and waiting for other nodes.
const (
	rowScan     = 300  // a row read through MVCC and decoded
	rowCol      = 15   // and each of its columns
	rowSeek     = 1500 // a row found by its key among others
	rowLocked   = 2000
	rowFilter   = 40 // one condition
	rowCompute  = 30 // one expression
	rowBuild    = 160
	rowProbe    = 90
	rowMerge    = 60
	rowSort     = 45 // times the logarithm of the number of rows
	rowGroup    = 140
	rowStream   = 50
	rowPass     = 8
	rowBuffer   = 60
	seeksABatch = 1000 // keys that one request looks up
	defaultTrip = 500_000
)

// Each key that a statement reads is protected until its transaction ends: who writes it waits, or one of the two runs again. For rows that
// a filter drops that is in vain, and costs trips. Reading many rows takes longer than that, so the longer of the two counts.
const (
	vainRows  = 16   // in vain for one trip
	vainTrips = 8    // at most
	soonRows  = 1000 // that a table is assumed to have soon, however few it had when its statistics were made
)

// vain returns the cost of protecting rows that are read, of which only out pass the filter. A scan
// of a whole index also protects future rows.
func vain(read, out float64, whole bool, trip float64) float64 {
	if whole {
		read = max(read, soonRows)
	}
	return float64(trip * min(max(read-out, 0)/vainRows, vainTrips))
}

// sortCost is the cost of sorting n rows of which limit are needed; 0 is all.
func sortCost(n, limit float64) float64 {
	if n < 1 {
		return rowSort
	}
	k := n
	if limit > 0 {
		k = min(limit, n)
	}
	return float64(n*rowSort*log2(k+2)) + float64(k*rowPass)
}

// noise turns a seed and a number into a factor between a quarter and four; without a seed it is 1. Plans that it makes cheapest must give the same rows as others.
func noise(seed, n uint64) float64 {
	if seed == 0 {
		return 1
	}
	x := seed ^ n*0x9e3779b97f4a7c15
	x ^= x >> 30
	x *= 0xbf58476d1ce4e5b9
	x ^= x >> 27
	x *= 0x94d049bb133111eb
	x ^= x >> 31
	return 0.25 + float64(float64(x%1024)/1024*3.75)
}
