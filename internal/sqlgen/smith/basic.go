package smith

// BasicFeatures are the features that BasicCatalog supports.
const BasicFeatures = Joins | OuterJoins | Subqueries | Aggregates | Windows | SetOperations | CTEs | Functions | PartialIndexes | ExpressionIndexes

const basicSignatures = `
f +(int8,int8) int8 ($1 + $2)
f -(int8,int8) int8 ($1 - $2)
f +(numeric,numeric) numeric ($1 + $2)
f ||(text,text) text ($1 || $2)
f abs(int8) int8
f upper(text) text
f coalesce(anyelement,anyelement) anyelement
f coalesce(anyelement[],anyelement[]) anyelement[]
s generate_series(int8,int8) int8
a count(any) int8
a sum(numeric) numeric
a min(int8) int8
a max(int8) int8
a min(text) text
a max(numeric) numeric
a bool_and(bool) bool
a bool_or(bool) bool
w rank() int8
w dense_rank() int8
w row_number() int8`

// BasicCatalog returns four types and a few functions that PostgreSQL also has, for callers that
// must generate statements before they have a database.
func BasicCatalog() *Catalog {
	c := &Catalog{types: []Type{boolType, intType, numericType, textType}}
	c.index(basicSignatures)
	c.common = c
	return c
}
