package queries

import (
	"math/rand/v2"

	"simulacrum/workloads/internal/sqlgen/queries"
	"simulacrum/workloads/internal/sqlgen/repro"
	"simulacrum/workloads/internal/sqlgen/smith"
)

// Deprecated: these types are internal to the workloads.
type (
	Comparison = queries.Comparison
	Finding    = queries.Finding
	Modeled    = queries.Modeled
	Result     = queries.Result
	Suite      = queries.Suite
)

// Deprecated: these constants are internal to the workloads.
const (
	NotInMemory = MissingInMemory | smith.InvertedIndexes
)

// Deprecated: Bulk is internal to the workloads.
func Bulk(seed uint64, table string, rows int) Comparison { return queries.Bulk(seed, table, rows) }

// Deprecated: GenerateSuite is internal to the workloads.
func GenerateSuite(c *smith.Catalog, o smith.Options, rules []string) *Suite {
	return queries.GenerateSuite(c, o, rules)
}

// Deprecated: NewSuite is internal to the workloads.
func NewSuite(seed uint64) *Suite { return queries.NewSuite(seed) }

// Deprecated: Oracles is internal to the workloads.
func Oracles() []string { return queries.Oracles() }

// Deprecated: RowsRejected is internal to the workloads.
func RowsRejected(sql, code string) bool { return queries.RowsRejected(sql, code) }

// Deprecated: Run is internal to the workloads.
func Run(c Client, o Options) (*Finding, int, error) { return queries.Run(c, o) }

// Deprecated: RunStored is internal to the workloads.
func RunStored(c Client, s repro.Stored) (_ *Finding, judged bool, _ error) {
	return queries.RunStored(c, s)
}

// Deprecated: SchemaFinding is internal to the workloads.
func SchemaFinding(sql, code, why string) *Finding { return queries.SchemaFinding(sql, code, why) }

// Deprecated: Statement is internal to the workloads.
func Statement(sql string) Comparison { return queries.Statement(sql) }

// Deprecated: StoredVariants is internal to the workloads.
func StoredVariants(s *repro.Stored, rng *rand.Rand) (variants []repro.Stored) {
	return queries.StoredVariants(s, rng)
}
