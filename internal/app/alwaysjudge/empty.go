package alwaysjudge

import (
	"slices"

	"simulacrum/internal/app/sqlscan"
)

// Inserts collects the evidence for an invariant whose tables stay empty, such as a table in which clients
// record the errors that they observe. A correct program commits no row there, so the invariant is
// tested if the program reaches the statement that would insert one. The zero Inserts is empty.
type Inserts struct {
	byTable map[string]insertCounts
}

type insertCounts struct {
	declined  int // a condition has decided against the row
	discarded int // the transaction has failed, or was rolled back
	committed int
}

// AddTransaction records the statements of a transaction that has ended.
func (in *Inserts) AddTransaction(statements []*sqlscan.Statement, committed bool) {
	for _, s := range statements {
		in.add(s, func(c *insertCounts) {
			switch {
			case !committed:
				c.discarded++
			case s.Index("select") > 0 && s.Index("where") > 0:
				c.declined++
			default:
				c.committed++
			}
		})
	}
}

// AddSkipped records a statement that a script has not sent, because its condition was false.
func (in *Inserts) AddSkipped(s *sqlscan.Statement) {
	in.add(s, func(c *insertCounts) { c.declined++ })
}

func (in *Inserts) add(s *sqlscan.Statement, count func(*insertCounts)) {
	if !s.Is(0, "insert", "copy") || len(s.Targets) == 0 {
		return
	}
	if in.byTable == nil {
		in.byTable = map[string]insertCounts{}
	}
	c := in.byTable[s.Targets[0]]
	count(&c)
	in.byTable[s.Targets[0]] = c
}

// Reached returns how many inserts into the empty tables with these columns were declined, and how many
// were discarded.
//
// Both are 0 if an insert without a condition has committed, since that went to a table of the same name
// in another schema or database. Discarded inserts count only if the invariant names no column. One about
// the values of rows is not tested by inserts that all fail.
func (in *Inserts) Reached(columns []Column, reads Reads) (declined, discarded int) {
	var tables []string
	for _, c := range columns {
		tables = append(tables, c.Table)
	}
	slices.Sort(tables)
	for _, table := range slices.Compact(tables) {
		c := in.byTable[table]
		if c.committed > 0 {
			return 0, 0
		}
		declined += c.declined
		discarded += c.discarded
	}
	if slices.ContainsFunc(columns, func(c Column) bool { return reads.names(c.Table, c.Name) }) {
		discarded = 0
	}
	return declined, discarded
}
