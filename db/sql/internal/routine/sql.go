package routine

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/plpgsql"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// sqlBody is a routine in LANGUAGE sql. The rows of its last statement are its result.
type sqlBody struct{ statements []*plpgsql.Statement }

func compileSQL(cat plpgsql.Catalog, r *plan.Routine) (*sqlBody, error) {
	parsed, err := parseBody(cat, r.Desc)
	if err != nil {
		return nil, withContext(err, "SQL function %q", r.Desc.Name)
	}
	var params []*types.Type
	for i, p := range r.Desc.Params {
		if p.IsInput() {
			params = append(params, r.Params[i])
		}
	}
	body := &sqlBody{}
	for _, s := range parsed {
		s.Ints.SetWidth(r.Desc.NarrowInt)
		body.statements = append(body.statements, &plpgsql.Statement{Tree: s.Tree, Text: s.Text, Refs: s.Refs, Params: params, Resolve: paramResolver(r.Desc)})
	}
	return body, nil
}

func parseBody(cat plpgsql.Catalog, r *catalog.Routine) ([]parser.Statement, error) {
	if !r.Standard {
		return parser.Parse(cat.TruncateNames(r.Body))
	}
	body, err := parser.ParseStandardBody(r.Body)
	if err != nil {
		return nil, err
	}
	statements := []tree.Statement{body}
	if atomic, ok := body.(*tree.AtomicBody); ok {
		statements = atomic.Statements
	}
	var all []parser.Statement
	for _, s := range statements {
		if ret, ok := s.(*tree.Return); ok {
			s = &tree.Select{Pos: ret.Pos, Body: &tree.SelectCore{Pos: ret.Pos, Items: []tree.SelectItem{{X: ret.X}}}}
		}
		all = append(all, parser.Statement{Tree: s, Text: tree.String(s)})
	}
	return all, nil
}

// paramResolver resolves [routine.]parameter[.field]. A column takes precedence over a parameter.
func paramResolver(r *catalog.Routine) func(*tree.ColumnRef, bool) (tree.Expr, error) {
	inputs := r.Inputs()
	find := func(pos tree.Pos, parts []string) tree.Expr {
		i := slices.IndexFunc(inputs, func(p catalog.Param) bool { return p.Name == parts[0] })
		if i < 0 || len(parts) > 2 {
			return nil
		}
		param := &tree.Param{Pos: pos, N: i + 1}
		if len(parts) == 1 {
			return param
		}
		return &tree.Field{Pos: pos, X: param, Name: parts[1]}
	}
	return func(ref *tree.ColumnRef, isColumn bool) (tree.Expr, error) {
		if isColumn {
			return nil, nil
		}
		if len(ref.Parts) > 1 && ref.Parts[0] == r.Name {
			if x := find(ref.Pos, ref.Parts[1:]); x != nil {
				return x, nil
			}
		}
		return find(ref.Pos, ref.Parts), nil
	}
}

func (b *sqlBody) run(h plpgsql.Host, r *plan.Routine, args []types.Datum) ([]types.Datum, error) {
	rows := &plpgsql.Rows{}
	for i, s := range b.statements {
		limit := 0
		if i == len(b.statements)-1 && !r.Desc.Set && r.Result.Family != types.VoidFamily {
			limit = 1
		}
		err := h.Yield()
		if err == nil {
			rows, err = h.Run(s, args, limit)
		}
		if err != nil {
			return nil, withContext(err, "SQL function %q statement %d", r.Desc.Name, i+1)
		}
	}
	values, err := resultValues(h.Format(), r, rows)
	for i := 0; i < len(values) && err == nil; i++ {
		err = plpgsql.CheckDomains(h, values[i], r.Result)
	}
	if err != nil {
		return nil, withContext(err, "SQL function %q", r.Desc.Name)
	}
	switch {
	case r.Desc.Set || len(values) > 0:
		return values, nil
	case r.Desc.Procedure && r.Result.Family != types.VoidFamily:
		return nil, sqlstate.New(sqlstate.NoData, "procedure %s returned no row for its output parameters", r.Desc.Name)
	}
	return []types.Datum{nil}, nil
}

// resultValues converts the rows of the last statement to the routine's result type.
func resultValues(f *types.Format, r *plan.Routine, rows *plpgsql.Rows) ([]types.Datum, error) {
	whole, err := matchResult(r, rows.Types)
	if err != nil || r.Result.Family == types.VoidFamily {
		return nil, err
	}
	from := rows.Types[0]
	if whole {
		from = types.TupleOf(rows.Types, rows.Names)
	}
	values := make([]types.Datum, len(rows.Values))
	for i, row := range rows.Values {
		if values[i] = row[0]; whole {
			values[i] = &types.Tuple{Items: row}
		}
		if values[i] != nil && !types.Equal(from, r.Result) {
			if values[i], err = types.Cast(values[i], from, r.Result, f, types.Assignment); err != nil {
				return nil, err
			}
		}
	}
	return values, nil
}

// matchResult checks the columns of the last statement against the result type. whole reports that
// they are the fields of the result; otherwise the only column is the result.
func matchResult(r *plan.Routine, cols []*types.Type) (whole bool, err error) {
	want := r.Result
	mismatch := func(format string, args ...any) (bool, error) {
		return false, sqlstate.New("42P13", "return type mismatch in function declared to return %s", want).WithDetail(format, args...)
	}
	fits := func(from, to *types.Type) bool { return builtins.CastAllowed(from, to, types.Assignment) }
	switch {
	case want.Family == types.VoidFamily:
		return false, nil
	case len(cols) == 0:
		return mismatch("Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.")
	case want.Family != types.TupleFamily && len(cols) != 1:
		return mismatch("Final statement must return exactly one column.")
	case want.Family != types.TupleFamily && !fits(cols[0], want):
		return mismatch("Actual return type is %s.", builtins.BareType(cols[0]))
	case want.Family != types.TupleFamily, len(cols) == 1 && cols[0].Family == types.TupleFamily && isRowOf(cols[0], want):
		return false, nil
	case want.IsRecord():
		return true, nil
	case len(cols) > len(want.Fields):
		return mismatch("Final statement returns too many columns.")
	}
	for i, col := range cols {
		if !fits(col, want.Fields[i]) {
			return mismatch("Final statement returns %s instead of %s at column %d.", builtins.BareType(col), want.Fields[i], i+1)
		}
	}
	if len(cols) < len(want.Fields) {
		return mismatch("Final statement returns too few columns.")
	}
	return true, nil
}

// isRowOf reports whether a tuple converts to another field by field.
func isRowOf(from, to *types.Type) bool {
	return to.IsRecord() || slices.EqualFunc(from.Fields, to.Fields, func(a, b *types.Type) bool { return builtins.CastAllowed(a, b, types.Assignment) })
}

// withContext adds a line to the context of a SQL error, and removes its position, which refers to
// the body and not to the client's text. Errors of other layers are returned unchanged.
func withContext(err error, format string, args ...any) error {
	var e *sqlstate.Error
	if !errors.As(err, &e) {
		return err
	}
	out := *e
	out.Position, out.Context = 0, strings.TrimPrefix(e.Context+"\n"+fmt.Sprintf(format, args...), "\n")
	return &out
}
