package tree

// Commands of ALTER TABLE and ALTER INDEX that change where ranges are, or what the optimizer believes, and no descriptor.
type (
	// Scatter is SCATTER, of the ranges between two prefixes of keys if they are given.
	Scatter struct {
		Pos
		From, To []Expr
	}
	// Relocate is EXPERIMENTAL_RELOCATE. Each of Rows has an array of stores, or with Lease one store, and then a prefix of a key.
	Relocate struct {
		Pos
		Lease bool
		Rows  *Select
	}
	// InjectStatistics is INJECT STATISTICS, with JSON as SHOW STATISTICS USING JSON gives it.
	InjectStatistics struct {
		Pos
		JSON Expr
	}
)

// keyValues writes values in parentheses. Unlike in a row, no comma follows a single one.
func (p *printer) keyValues(list []Expr) {
	p.put("(")
	each(p, list, func(x Expr) { p.put(x) })
	p.put(")")
}
