package smith

import "simulacrum/workloads/internal/sqlgen/smith"

// These types are used outside the workloads.
type (
	Catalog   = smith.Catalog
	Generator = smith.Generator
	NameStyle = smith.NameStyle
	Options   = smith.Options
	QueryFunc = smith.QueryFunc
	Reduction = smith.Reduction
	Statement = smith.Statement
)

// These constants are used outside the workloads.
const (
	AllFeatures  = smith.AllFeatures
	Bulk         = smith.Bulk
	KeywordNames = smith.KeywordNames
)

// CanAccess calls [smith.CanAccess].
func CanAccess(operator, form string) bool { return smith.CanAccess(operator, form) }

// ConstraintError calls [smith.ConstraintError].
func ConstraintError(code string) bool { return smith.ConstraintError(code) }

// DataError calls [smith.DataError].
func DataError(code string) bool { return smith.DataError(code) }

// LoadCatalog calls [smith.LoadCatalog].
func LoadCatalog(query QueryFunc) (*Catalog, error) { return smith.LoadCatalog(query) }

// New calls [smith.New].
func New(c *Catalog, o Options) *Generator { return smith.New(c, o) }

// ReduceText calls [smith.ReduceText].
func ReduceText(sql string, test func(sql string) (fails, more bool)) Reduction {
	return smith.ReduceText(sql, test)
}

// UnsupportedValue calls [smith.UnsupportedValue].
func UnsupportedValue(code, message string) bool { return smith.UnsupportedValue(code, message) }
