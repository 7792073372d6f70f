package routine

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/plpgsql"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// maxCached is how many compiled routines a Cache keeps.
const maxCached = 1000

// Cache holds the compiled routines of a session. They contain resolved types, so the owner must
// call Clear when the schema changes. The zero value is empty.
type Cache struct {
	entries map[key][]*compiled
	size    int
}

// key identifies the compiled forms of a routine. There is one for each list of polymorphic types.
type key struct {
	routine    catalog.ID
	searchPath string
	// The statements of a trigger function depend on its table and its transition tables.
	table   catalog.ID
	trigger string
}

// compiled is a routine in one of the two languages.
type compiled struct {
	params []*types.Type
	sql    *sqlBody
	pl     *plpgsql.Function
}

// Clear empties the cache. Running calls are not affected.
func (c *Cache) Clear() { *c = Cache{} }

func (c *Cache) get(h plpgsql.Host, k key, r *plan.Routine) (*compiled, error) {
	k.routine, k.searchPath = r.Desc.ID, h.Setting("search_path")
	for _, e := range c.entries[k] {
		if slices.EqualFunc(e.params, r.Params, identical) {
			return e, nil
		}
	}
	e, err := compile(h, r, false)
	if err != nil {
		return nil, err
	}
	if c.entries == nil || c.size >= maxCached {
		*c = Cache{entries: map[key][]*compiled{}}
	}
	c.entries[k] = append(c.entries[k], e)
	c.size++
	return e, nil
}

func identical(a, b *types.Type) bool { return types.Equal(a, b) && slices.Equal(a.Labels, b.Labels) }

func compile(cat plpgsql.Catalog, r *plan.Routine, validate bool) (e *compiled, err error) {
	e = &compiled{params: r.Params}
	d := r.Desc
	if d.Language == "sql" {
		e.sql, err = compileSQL(cat, r)
		return e, err
	}
	def := plpgsql.Definition{Name: d.Name, Signature: d.Signature(), Returns: d.Returns, Set: d.Set, Validate: validate, NarrowInt: d.NarrowInt,
		Body: cat.TruncateNames(d.Body)}
	switch {
	case d.Procedure:
		def.Kind = plpgsql.KindProcedure
	case d.IsTrigger():
		def.Kind = plpgsql.KindTrigger
	case d.Returns.Family == types.AnyFamily:
		def.Returns, def.Polymorphic = r.Result, true
	}
	for i, p := range d.Params {
		def.Params = append(def.Params, plpgsql.Param{Name: p.Name, Type: r.Params[i], In: p.IsInput(), Out: p.IsOutput()})
	}
	e.pl, err = plpgsql.Compile(cat, def)
	return e, err
}

// Call runs a function or procedure. It returns the rows of a set, and otherwise exactly one value.
func (c *Cache) Call(h plpgsql.Host, r *plan.Routine, args []types.Datum) ([]types.Datum, error) {
	e, err := c.get(h, key{}, r)
	if err != nil {
		return nil, err
	}
	if e.sql != nil {
		return e.sql.run(h, r, args)
	}
	call := plpgsql.Call{Args: args}
	if r.Desc.Returns.IsRecord() && !r.Result.IsRecord() && len(r.Desc.Outputs()) == 0 {
		call.Expected = r.Result
	}
	result, err := e.pl.Run(h, call)
	if err == nil && r.Result.Family == types.VoidFamily {
		for i := range result.Values {
			result.Values[i] = types.String("") // void is not NULL
		}
	}
	return result.Values, err
}

// CallTrigger runs a trigger function for a table in the named schema.
func (c *Cache) CallTrigger(h plpgsql.Host, function *catalog.Routine, call *plan.TriggerCall, schema string) (*types.Tuple, error) {
	e, err := c.get(h, key{table: call.Table.ID, trigger: call.Name}, &plan.Routine{Desc: function, Result: function.Returns})
	if err != nil {
		return nil, err
	}
	result, err := e.pl.Run(h, plpgsql.Call{Trigger: &plpgsql.Trigger{
		Name: call.Name, When: call.When, Level: call.Level, Op: call.Op, Args: call.Args,
		RelID: uint32(call.Table.ID), Schema: schema, Table: call.Table.Name,
		RowType: call.Table.RowType(), New: call.New, Old: call.Old,
	}})
	if err != nil {
		return nil, err
	}
	row, _ := result.Values[0].(*types.Tuple)
	return row, nil
}

// Do runs the body of a DO statement.
func Do(h plpgsql.Host, s *tree.Do) error {
	switch s.Language {
	case "", "plpgsql":
	case "sql", "c", "internal":
		return sqlstate.New(sqlstate.FeatureNotSupported, "language %q does not support inline code execution", s.Language)
	default:
		return catalog.CheckLanguage(s.Language)
	}
	const name = "inline_code_block"
	narrow := h.Format().Postgres && h.Setting("default_int_size") == "4"
	f, err := plpgsql.Compile(h, plpgsql.Definition{Kind: plpgsql.KindInline, Name: name, Signature: name, Returns: types.VoidType, NarrowInt: narrow,
		Body: h.TruncateNames(s.Body.Value)})
	if err == nil {
		_, err = f.Run(h, plpgsql.Call{})
	}
	return err
}
