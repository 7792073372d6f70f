package smith

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// QueryFunc runs a query and returns its rows as text, with "NULL" for NULL.
type QueryFunc func(sql string) ([][]string, error)

// Catalog holds the types, functions, operators and casts of a database. It is immutable, so
// generators may share it.
type Catalog struct {
	types     []Type // those that columns may have
	functions []*function
	casts     []cast
	// virtualTables are the qualified names of the tables in the system schemas.
	virtualTables []string

	byKind   map[functionKind][]*function
	byResult map[Type][]*function // scalar functions and operators
	castsTo  map[Type][]cast
	// common is the part of the catalog that PostgreSQL 15 also has.
	common *Catalog
}

type functionKind string

const (
	scalarFunction    functionKind = "f" // including operators
	setFunction       functionKind = "s"
	aggregateFunction functionKind = "a"
	orderedSet        functionKind = "o" // an aggregate with WITHIN GROUP
	hypotheticalSet   functionKind = "h" // such as rank(x) WITHIN GROUP
	windowFunction    functionKind = "w"
)

// function is one overload of a function or operator.
type function struct {
	name   string
	kind   functionKind
	params []Type
	result Type
	// format is the call with $1, $2, ... for the arguments; empty for name(arguments).
	format   string
	variadic bool
	// varies is set if the result depends on more than the arguments and the session's formats.
	varies bool
	// castResult is set if PostgreSQL returns a different type.
	castResult bool
}

type cast struct {
	from, to Type
	explicit bool // assignments do not apply it
}

// pseudoTypes maps PostgreSQL's OIDs of pseudo-types to the names that the generator uses. It
// always passes arguments of one type, so it does not distinguish anycompatible from anyelement.
var pseudoTypes = map[string]Type{
	"2276": {Name: "any"}, "2283": {Name: "anyelement"}, "5077": {Name: "anyelement"},
	"2277": {Name: "anyelement", Array: true}, "5078": {Name: "anyelement", Array: true},
	"2776": {Name: "anynonarray"}, "3500": {Name: "anyenum"}, "3831": {Name: "anyrange"},
}

const (
	typeQuery = `SELECT oid::INT8, typname FROM pg_catalog.pg_type WHERE oid::INT8 < 10000`
	procQuery = `SELECT proname, coalesce(nullif(aggkind::TEXT, 'n'), prokind::TEXT), proretset, provolatile, provariadic::INT8, prorettype::INT8,
		array_to_string(proargtypes, ' '), coalesce(pronargdefaults, 0)
		FROM pg_catalog.pg_proc AS p LEFT JOIN pg_catalog.pg_aggregate AS a ON aggfnoid::INT8 = p.oid::INT8`
	operatorQuery = `SELECT oprname, oprleft::INT8, oprright::INT8, oprresult::INT8 FROM pg_catalog.pg_operator
		WHERE oprname NOT IN ('=', '<>', '<', '<=', '>', '>=')`
	castQuery  = `SELECT castsource::INT8, casttarget::INT8, castcontext FROM pg_catalog.pg_cast`
	tableQuery = `SELECT DISTINCT table_schema || '.' || table_name FROM information_schema.tables
		WHERE table_schema IN ('pg_catalog', 'information_schema', 'crdb_internal')`
)

// LoadCatalog reads the catalog of a database.
func LoadCatalog(query QueryFunc) (*Catalog, error) {
	c, err := readCatalog(query)
	if err != nil {
		return nil, err
	}
	if len(c.types) == 0 || len(c.functions) == 0 {
		return nil, errors.New("reading the catalog: pg_type or pg_proc has no usable rows")
	}
	c.common = c.intersect(postgresCatalog())
	c.common.index(commonSyntax)
	c.index(commonSyntax, extendedSyntax)
	return c, nil
}

func readCatalog(query QueryFunc) (*Catalog, error) {
	r := catalogReader{types: map[string]Type{}}
	for _, step := range []struct {
		sql     string
		columns int
		add     func(row []string)
	}{
		{typeQuery, 2, r.addType}, {procQuery, 8, r.addFunction}, {operatorQuery, 4, r.addOperator}, {castQuery, 3, r.addCast},
		{tableQuery, 1, func(row []string) { r.virtualTables = append(r.virtualTables, row[0]) }},
	} {
		rows, err := query(step.sql)
		if err != nil {
			return nil, fmt.Errorf("reading the catalog: %w", err)
		}
		// A seed must give the same statements whichever order the rows arrive in.
		rows = slices.SortedFunc(slices.Values(rows), slices.Compare)
		for _, row := range slices.CompactFunc(rows, slices.Equal) {
			if len(row) != step.columns {
				return nil, fmt.Errorf("reading the catalog: got %d columns, want %d: %s", len(row), step.columns, step.sql)
			}
			step.add(row)
		}
	}
	return &r.Catalog, nil
}

type catalogReader struct {
	Catalog
	types map[string]Type // by OID
}

func (r *catalogReader) addType(row []string) {
	name, array := strings.CutPrefix(row[1], "_")
	t := Type{Name: name, Array: array}
	r.types[row[0]] = t
	if _, ok := samples[name]; ok && !array && !strings.HasPrefix(name, "reg") {
		r.Catalog.types = append(r.Catalog.types, t)
	}
}

// resolve returns the types with the given OIDs, or false if one is unknown.
func (r *catalogReader) resolve(oids ...string) ([]Type, bool) {
	types := each(oids, func(oid string) Type { return cmp.Or(pseudoTypes[oid], r.types[oid]) })
	return types, !slices.Contains(types, Type{})
}

func (r *catalogReader) addFunction(row []string) {
	name, kind, volatility, variadic := row[0], functionKind(row[1]), row[3], row[4] != "0"
	oids := append([]string{row[5]}, strings.Fields(row[6])...)
	if variadic {
		oids[len(oids)-1] = row[4]
	}
	types, ok := r.resolve(oids...)
	if !ok {
		return
	}
	if strings.HasPrefix(row[2], "t") {
		kind = setFunction
	}
	defaults, _ := strconv.Atoi(row[7]) // procQuery returns a number
	for omitted := range min(defaults, len(types)-1) + 1 {
		f := &function{name: name, kind: kind, result: types[0], params: types[1 : len(types)-omitted], variadic: variadic && omitted == 0}
		f.varies = volatility == "v" || readsEnvironment(f, volatility == "s")
		r.functions = append(r.functions, f)
	}
}

// readsEnvironment reports whether a function reads the catalog, the session or the clock. Other
// stable functions depend only on settings such as the time zone.
func readsEnvironment(f *function, stable bool) bool {
	isOID := func(t Type) bool { return strings.HasPrefix(t.Name, "reg") || stable && t.Name == "oid" }
	if isOID(f.result) || slices.ContainsFunc(f.params, isOID) || f.name == "any_value" {
		return true
	}
	if !stable {
		return false
	}
	prefixes := []string{"pg_", "has_", "current_", "local", "acl", "default_to_", "crdb_", "with_"}
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(f.name, p) }) ||
		len(f.params) == 0 || f.name == "age" && len(f.params) == 1 || f.name == "timezone" && f.result.is("timetz")
}

func (r *catalogReader) addOperator(row []string) {
	name, oids, format := row[0], []string{row[3], row[1], row[2]}, "($1 "+row[0]+" $2)"
	if row[1] == "0" {
		oids, format = []string{row[3], row[2]}, "("+name+" $1)"
	}
	if types, ok := r.resolve(oids...); ok {
		r.functions = append(r.functions, &function{name: name, kind: scalarFunction, format: format, result: types[0], params: types[1:]})
	}
}

func (r *catalogReader) addCast(row []string) {
	if types, ok := r.resolve(row[0], row[1]); ok && types[0] != types[1] {
		r.casts = append(r.casts, cast{from: types[0], to: types[1], explicit: row[2] == "e"})
	}
}

// index adds functions in the format of parseFunctions, and builds the lookup tables.
func (c *Catalog) index(signatures ...string) {
	for _, text := range signatures {
		c.functions = append(c.functions, parseFunctions(text)...)
	}
	c.byKind, c.byResult, c.castsTo = map[functionKind][]*function{}, map[Type][]*function{}, map[Type][]cast{}
	for _, f := range c.functions {
		if slices.Contains(sideEffects, f.name) || strings.Contains(f.name, "_advisory_") || strings.HasPrefix(f.name, "lo_") {
			continue
		}
		c.byKind[f.kind] = append(c.byKind[f.kind], f)
		if f.kind == scalarFunction && !f.varies {
			c.byResult[f.result] = append(c.byResult[f.result], f)
		}
	}
	c.casts = filter(c.casts, func(k cast) bool { return slices.Contains(c.types, k.from) && slices.Contains(c.types, k.to) })
	for _, k := range c.casts {
		c.castsTo[k.to] = append(c.castsTo[k.to], k)
	}
}

// sideEffects are the functions that change the session or a sequence, wait, or fail on purpose.
// Inspect calls them with harmless arguments.
var sideEffects = []string{"force_error", "force_retry", "force_panic", "pg_sleep", "pg_sleep_for", "pg_sleep_until", "set_config", "setval", "nextval",
	"pg_blocking_pids", "pg_cancel_backend", "pg_terminate_backend", "setseed", "loread", "lowrite"}
