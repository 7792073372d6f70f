package builtins

import (
	"simulacrum/db/sql/internal/jsonpath"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func addJSONPaths(b *tables) {
	for _, params := range []string{"(jsonb, jsonpath)", "(jsonb, jsonpath, jsonb)", "(jsonb, jsonpath, jsonb, bool)"} {
		b.register(scalar.Immutable, []def{
			{"jsonb_path_exists" + params + " bool", pathExists},
			{"jsonb_path_match" + params + " bool", pathMatches},
			{"jsonb_path_query_array" + params + " jsonb", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				found, _, err := queryPath(c, a, false)
				return checkedJSON(types.ArrayJSON(found), err)
			}},
			{"jsonb_path_query_first" + params + " jsonb", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
				found, _, err := queryPath(c, a, false)
				if err != nil || len(found) == 0 {
					return nil, err
				}
				return found[0], nil
			}},
		})
		b.registerSets([]set{{"jsonb_path_query" + params, "jsonb_path_query jsonb", func(c *scalar.Context, a []types.Datum) (rows, error) {
			found, _, err := queryPath(c, a, false)
			return each(len(found), func(i int) []types.Datum { return []types.Datum{found[i]} }), err
		}}})
	}
	silently := func(f evalFunc) evalFunc {
		return func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			return f(c, []types.Datum{a[0], a[1], nil, types.Bool(true)})
		}
	}
	b.registerOperators([]def{{"@?(jsonb, jsonpath) bool", silently(pathExists)}, {"@@(jsonb, jsonpath) bool", silently(pathMatches)}})
}

func isSilent(a []types.Datum) bool { return len(a) > 3 && a[3] == types.Bool(true) }

// queryPath evaluates a path for the arguments (target, path, vars, silent). failed reports an error
// that was suppressed; found then has the earlier items. With existence, lax mode stops at the first.
func queryPath(c *scalar.Context, a []types.Datum, existence bool) (found []*types.JSON, failed bool, err error) {
	text := a[1].(types.Canonical).Text
	parsed, err := c.Memo("jsonpath "+text, func() (any, error) { return jsonpath.Parse(text) })
	if err != nil {
		return nil, false, err
	}
	path := parsed.(*jsonpath.Path)
	e := pathEvaluator{c: c, root: json(a[0]), lax: !path.Strict, lenient: !path.Strict, silent: isSilent(a), steps: new(int)}
	if len(a) == 2 {
		e.vars = types.ObjectJSON(nil, nil)
	} else if a[2] != nil {
		if e.vars = json(a[2]); e.vars.Kind != types.JSONObject {
			return nil, false, sqlstate.New(sqlstate.InvalidParameterValue, `"vars" argument is not an object`)
		}
	}
	found, err = e.collect(path.Expr, existence && e.lax)
	if isSilent(a) && isPathError(err) {
		return found, true, nil
	}
	return found, false, err
}

func pathExists(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	found, failed, err := queryPath(c, a, true)
	if failed || err != nil {
		return nil, err
	}
	return types.Bool(len(found) > 0), nil
}

func pathMatches(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	found, _, err := queryPath(c, a, false)
	switch {
	case err != nil:
		return nil, err
	case len(found) == 1 && isJSONBool(found[0]):
		return types.Bool(found[0].Kind == types.JSONTrue), nil
	case len(found) == 1 && found[0].Kind == types.JSONNull, isSilent(a):
		return nil, nil
	}
	return nil, sqlstate.New(singletonRequired, "single boolean result is expected")
}

func isJSONBool(j *types.JSON) bool { return j.Kind == types.JSONTrue || j.Kind == types.JSONFalse }
