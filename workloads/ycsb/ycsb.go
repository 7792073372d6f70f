package ycsb

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Options are the size of the table, and what is done. A zero field has its default.
type Options struct {
	Workload string // letters from a to f: clients take them in turn
	Records  int    // to begin with
	Fields   int    // of a record, of 100 characters each
	// Distribution is "zipfian", "uniform" or "latest", or that of the workload.
	Distribution string
	// Indexes is the number of secondary indexes. The i-th is on field i modulo Fields.
	Indexes int
	// Locality is the table's locality in a multi-region database, or "" for a database without regions.
	Locality string
}

// The values of Options.Locality.
const (
	RegionalByTable = "regional-by-table"
	RegionalByRow   = "regional-by-row"
	Global          = "global"
)

// Fill replaces zero fields by the defaults.
func (o Options) Fill() Options {
	o.Workload = cmp.Or(o.Workload, "abcdef")
	o.Records = cmp.Or(o.Records, 60)
	o.Fields = cmp.Or(o.Fields, 10)
	return o
}

// Validate says what is wrong, and what would be right.
func (o Options) Validate() error {
	o = o.Fill()
	switch {
	case strings.Trim(o.Workload, "abcdef") != "":
		return fmt.Errorf("ycsb.workload = %q: use one letter from a to f, or several, which clients take in turn", o.Workload)
	case o.Records < 1 || o.Records > 100_000:
		return fmt.Errorf("ycsb.records = %d: use 1 to 100000", o.Records)
	case o.Fields < 1 || o.Fields > 100:
		return fmt.Errorf("ycsb.fields = %d: use 1 to 100", o.Fields)
	case o.Indexes < 0 || o.Indexes > 16:
		return fmt.Errorf("ycsb.indexes = %d: use 0 to 16", o.Indexes)
	case !slices.Contains([]string{"", RegionalByTable, RegionalByRow, Global}, o.Locality):
		return fmt.Errorf("ycsb.locality = %q: use %s, %s or %s, or omit it", o.Locality, RegionalByTable, RegionalByRow, Global)
	case o.Distribution != "" && !slices.Contains(distributions[:], o.Distribution):
		return fmt.Errorf("ycsb.distribution = %q: use %s, or leave it out for that of the workload", o.Distribution, strings.Join(distributions[:], ", "))
	}
	return nil
}

// Kind is what an operation does.
type Kind uint8

// The operations.
const (
	Read Kind = iota
	Update
	Insert
	Scan
	Modify // reads a record, and writes a field of it
	Kinds  // how many there are
)

// String is the name for people.
func (k Kind) String() string {
	return [Kinds]string{"read", "update", "insert", "scan", "read-modify-write"}[k]
}

// mixes are the specified shares of 100 operations, by kind.
var mixes = map[byte][Kinds]int{
	'a': {Read: 50, Update: 50},
	'b': {Read: 95, Update: 5},
	'c': {Read: 100},
	'd': {Read: 95, Insert: 5},
	'e': {Scan: 95, Insert: 5},
	'f': {Read: 50, Modify: 50},
}

// Does lists what the workloads of the options do.
func (o Options) Does() (all []Kind) {
	for k := range Kinds {
		if strings.ContainsFunc(o.Fill().Workload, func(letter rune) bool { return mixes[byte(letter)][k] > 0 }) {
			all = append(all, k)
		}
	}
	return all
}

// Deal draws what the i-th client does next.
func (o Options) Deal(r *rand.Rand, i int) Kind {
	at := r.IntN(100)
	for k, share := range mixes[o.Workload[i%len(o.Workload)]] {
		if at -= share; at < 0 {
			return Kind(k)
		}
	}
	return Read
}
