package builtins

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"simulacrum/db/sql/internal/jsonpath"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// The errors of the SQL/JSON standard.
const (
	invalidJSONSubscript sqlstate.Code = "22033"
	nonNumericItem       sqlstate.Code = "22036"
	singletonRequired    sqlstate.Code = "22038"
	jsonArrayNotFound    sqlstate.Code = "22039"
	jsonMemberNotFound   sqlstate.Code = "2203A"
	jsonNumberNotFound   sqlstate.Code = "2203B"
	jsonObjectNotFound   sqlstate.Code = "2203C"
)

// maxPathSteps limits one evaluation, which can take time exponential in the length of the path.
const maxPathSteps = 20_000_000

// errPathDone stops an evaluation whose caller needs no more items.
var errPathDone = errors.New("jsonpath: done")

// isPathError reports whether an error is caused by the data, so that it makes a predicate unknown.
func isPathError(err error) bool {
	return err != nil && strings.HasPrefix(string(sqlstate.CodeOf(err)), "22") && sqlstate.CodeOf(err) != sqlstate.InvalidRegularExpression
}

// pathEvaluator is passed by value, so that a change lasts as long as the call that made it.
type pathEvaluator struct {
	c                   *scalar.Context
	root, current, vars *types.JSON
	lax                 bool // arrays are unwrapped, and other values act as arrays of one
	lenient             bool // an accessor that does not fit a value yields nothing
	silent              bool // the caller suppresses errors that the data causes
	last                int
	steps               *int
}

type itemFunc func(*types.JSON) error

// collect returns the items of an expression. After an error it returns those before it. With
// onlyFirst it returns at most one item, which only shows that there is a result.
func (e pathEvaluator) collect(n *jsonpath.Node, onlyFirst bool) (found []*types.JSON, err error) {
	emit := func(j *types.JSON) error {
		if found = append(found, j); onlyFirst {
			return errPathDone
		}
		return nil
	}
	if onlyFirst && n.Kind == jsonpath.Sign && n.Accessors == nil {
		// As in PostgreSQL, a test for existence skips the operands that are not numbers.
		list, err := e.operands(n.Left)
		if i := slices.IndexFunc(list, func(j *types.JSON) bool { return j.Kind == types.JSONNumber }); i >= 0 && err == nil {
			found = list[i : i+1]
		}
		return found, err
	}
	if err = e.head(n, func(j *types.JSON) error { return e.access(j, n.Accessors, emit) }); err == errPathDone {
		err = nil
	}
	return found, err
}

// operands is collect, with arrays replaced by their elements in lax mode.
func (e pathEvaluator) operands(n *jsonpath.Node) (list []*types.JSON, err error) {
	found, err := e.collect(n, false)
	for _, j := range found {
		list = append(list, e.unwrapped(j)...)
	}
	return list, err
}

func (e pathEvaluator) unwrapped(j *types.JSON) []*types.JSON {
	if e.lax && j.Kind == types.JSONArray {
		return j.Items
	}
	return []*types.JSON{j}
}

func (e pathEvaluator) count(steps int) error {
	if *e.steps += steps; *e.steps > maxPathSteps {
		return sqlstate.New(sqlstate.ProgramLimitExceeded, "a jsonpath may take at most %d steps for one value", maxPathSteps)
	}
	return e.c.Spend(comparisonWork * int64(steps))
}

func eachItem(items []*types.JSON, f itemFunc) error {
	for _, j := range items {
		if err := f(j); err != nil {
			return err
		}
	}
	return nil
}

// head evaluates a node without its accessors.
func (e pathEvaluator) head(n *jsonpath.Node, emit itemFunc) error {
	switch n.Kind {
	case jsonpath.Root:
		return emit(e.root)
	case jsonpath.Current:
		return emit(e.current)
	case jsonpath.Last:
		return emit(types.IntJSON(int64(e.last)))
	case jsonpath.String:
		return emit(types.StringJSON(n.Text))
	case jsonpath.Number:
		return emit(types.NumberJSON(n.Num))
	case jsonpath.Keyword:
		if n.Text == "null" {
			return emit(types.NullJSON)
		}
		return emit(types.BoolJSON(n.Text == "true"))
	case jsonpath.Variable:
		if e.vars == nil { // the operators have no variables
			return emit(types.NullJSON)
		}
		if j := e.vars.Field(n.Text); j != nil {
			return emit(j)
		}
		return sqlstate.New(sqlstate.UndefinedObject, "could not find jsonpath variable %q", n.Text)
	case jsonpath.Sign:
		return e.signed(n, emit)
	case jsonpath.Arithmetic:
		return e.arithmetic(n, emit)
	}
	result, err := e.test(n)
	if err != nil {
		return err
	}
	return emit(result)
}

func (e pathEvaluator) signed(n *jsonpath.Node, emit itemFunc) error {
	list, err := e.operands(n.Left)
	if err != nil {
		return err
	}
	return eachItem(list, func(j *types.JSON) error {
		if j.Kind != types.JSONNumber {
			return sqlstate.New(jsonNumberNotFound, "operand of unary jsonpath operator %s is not a numeric value", n.Text)
		}
		if n.Text == "-" {
			j = types.NumberJSON(new(apd.Decimal).Neg(j.Num))
		}
		return emit(j)
	})
}

func (e pathEvaluator) arithmetic(n *jsonpath.Node, emit itemFunc) error {
	left, err := e.operands(n.Left)
	if err != nil {
		return err
	}
	right, err := e.operands(n.Right)
	if err != nil {
		return err
	}
	var sides [2]*apd.Decimal
	for i, list := range [][]*types.JSON{left, right} {
		if len(list) != 1 || list[0].Kind != types.JSONNumber {
			return sqlstate.New(singletonRequired, "%s operand of jsonpath operator %s is not a single numeric value", []string{"left", "right"}[i], n.Text)
		}
		sides[i] = list[0].Num
	}
	divide := func(a, b *apd.Decimal) (*apd.Decimal, error) { return divDecimals(postgresContext(), a, b) }
	operations := []func(a, b *apd.Decimal) (*apd.Decimal, error){addDecimals, subDecimals, mulDecimals, divide, modDecimals}
	result, err := decimal(operations[strings.Index("+-*/%", n.Text)](sides[0], sides[1]))
	if err != nil {
		return err
	}
	return emit(types.NumberJSON(number(result)))
}

// postgresContext returns a context in the PostgreSQL dialect: a path means the same in every session.
func postgresContext() *scalar.Context {
	c := &scalar.Context{Settings: scalar.DefaultSettings()}
	c.Settings.Postgres = true
	return c
}

// mismatch returns the error for an accessor that does not fit a value, unless such errors are ignored.
func (e pathEvaluator) mismatch(code sqlstate.Code, format string, args ...any) error {
	if e.lenient {
		return nil
	}
	return sqlstate.New(code, format, args...)
}

// access applies a chain of accessors to a value.
func (e pathEvaluator) access(j *types.JSON, chain []*jsonpath.Node, emit itemFunc) error {
	if err := e.count(1); err != nil {
		return err
	}
	if len(chain) == 0 {
		return emit(j)
	}
	n, rest := chain[0], e
	next := func(j *types.JSON) error { return rest.access(j, chain[1:], emit) }
	switch {
	case n.Kind == jsonpath.Descendants:
		rest.lenient = true
		return e.descend(j, n, 0, next)
	case n.Kind == jsonpath.AllElements || n.Kind == jsonpath.Elements:
		return e.elements(j, n, next)
	case n.Kind == jsonpath.Method && n.Text == "type":
		return next(types.StringJSON(jsonTypeNames[j.Kind]))
	case n.Kind == jsonpath.Method && n.Text == "size":
		if j.Kind != types.JSONArray && !e.lax {
			return e.mismatch(jsonArrayNotFound, "jsonpath item method .size() can only be applied to an array")
		} else if j.Kind != types.JSONArray {
			return next(types.IntJSON(1))
		}
		return next(types.IntJSON(int64(len(j.Items))))
	}
	return eachItem(e.unwrapped(j), func(j *types.JSON) error { return e.accessItem(j, n, next) })
}

var jsonTypeNames = map[types.JSONKind]string{
	types.JSONNull: "null", types.JSONString: "string", types.JSONNumber: "number", types.JSONFalse: "boolean", types.JSONTrue: "boolean",
	types.JSONArray: "array", types.JSONObject: "object",
}

// accessItem applies an accessor of the kind that unwraps arrays in lax mode.
func (e pathEvaluator) accessItem(j *types.JSON, n *jsonpath.Node, next itemFunc) error {
	switch n.Kind {
	case jsonpath.Member:
		if j.Kind != types.JSONObject {
			return e.mismatch(jsonMemberNotFound, "jsonpath member accessor can only be applied to an object")
		}
		if member := j.Field(n.Text); member != nil {
			return next(member)
		}
		return e.mismatch(jsonMemberNotFound, "JSON object does not contain key %q", n.Text)
	case jsonpath.AllMembers:
		if j.Kind != types.JSONObject {
			return e.mismatch(jsonObjectNotFound, "jsonpath wildcard member accessor can only be applied to an object")
		}
		return eachItem(j.Items, next)
	case jsonpath.Filter:
		e.current = j
		if result, err := e.test(n.Left); result != types.TrueJSON {
			return err
		}
		return next(j)
	}
	if n.Text == "keyvalue" {
		return e.keyValues(j, next)
	}
	result, err := numericMethod(j, n.Text)
	if err != nil {
		return err
	}
	return next(types.NumberJSON(result))
}

func (e pathEvaluator) descend(j *types.JSON, n *jsonpath.Node, level int, next itemFunc) error {
	onlyLeaves := n.From == jsonpath.LastLevel && n.To == jsonpath.LastLevel
	if level >= n.From || onlyLeaves && level > 0 && scalarJSON(j) {
		// As in PostgreSQL, a suppressed error on the starting container does not end the descent.
		if err := next(j); err != nil && !(level == 0 && e.silent && !scalarJSON(j) && isPathError(err)) {
			return err
		}
	}
	if level >= n.To {
		return nil
	}
	return eachItem(j.Items, func(item *types.JSON) error { return e.descend(item, n, level+1, next) })
}

func (e pathEvaluator) elements(j *types.JSON, n *jsonpath.Node, next itemFunc) error {
	if j.Kind != types.JSONArray && !e.lax {
		return e.mismatch(jsonArrayNotFound, "jsonpath array accessor can only be applied to an array")
	}
	list := j.Items
	if j.Kind != types.JSONArray {
		list = []*types.JSON{j}
	}
	if n.Kind == jsonpath.AllElements {
		return eachItem(list, next)
	}
	e.last = len(list) - 1
	for _, s := range n.Subscripts {
		from, err := e.index(s.From)
		to := from
		if err == nil && s.To != nil {
			to, err = e.index(s.To)
		}
		if err == nil && (from < 0 || from > to || to > e.last) {
			err = e.mismatch(invalidJSONSubscript, "jsonpath array subscript is out of bounds")
		}
		if from, to = max(from, 0), min(to, e.last); err == nil && from <= to {
			err = eachItem(list[from:to+1], next)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (e pathEvaluator) index(n *jsonpath.Node) (int, error) {
	found, err := e.collect(n, false)
	if err != nil {
		return 0, err
	}
	if len(found) != 1 || found[0].Kind != types.JSONNumber {
		return 0, sqlstate.New(invalidJSONSubscript, "jsonpath array subscript is not a single numeric value")
	}
	i, err := truncated(found[0].Num, apd.New(1, 0)).Int64()
	if err != nil || i != int64(int32(i)) {
		return 0, sqlstate.New(invalidJSONSubscript, "jsonpath array subscript is out of integer range")
	}
	return int(i), nil
}

// keyValues implements keyvalue(). The id of the root is 0; other ids differ between visits of objects.
func (e pathEvaluator) keyValues(j *types.JSON, next itemFunc) error {
	if j.Kind != types.JSONObject {
		return sqlstate.New(jsonObjectNotFound, "jsonpath item method .keyvalue() can only be applied to an object")
	}
	id := types.IntJSON(0)
	if j != e.root {
		id = types.IntJSON(int64(*e.steps))
	}
	for i, key := range j.Keys {
		if err := next(types.ObjectJSON([]string{"id", "key", "value"}, []*types.JSON{id, types.StringJSON(key), j.Items[i]})); err != nil {
			return err
		}
	}
	return nil
}

func numericMethod(j *types.JSON, name string) (*apd.Decimal, error) {
	if name == "double" && (j.Kind == types.JSONString || j.Kind == types.JSONNumber) {
		text := j.Str
		if j.Kind == types.JSONNumber {
			text = j.Num.String()
		}
		f, err := types.ParseText(text, types.FloatType, nil)
		if err != nil || math.IsInf(float(f), 0) || math.IsNaN(float(f)) {
			return nil, sqlstate.New(nonNumericItem, "argument of jsonpath item method .double() is not a valid double precision number")
		}
		if j.Kind == types.JSONNumber {
			return j.Num, nil
		}
		d, _, err := apd.NewFromString(strconv.FormatFloat(float(f), 'g', 15, 64))
		return d, err
	}
	if j.Kind != types.JSONNumber {
		return nil, sqlstate.New(nonNumericItem, "jsonpath item method .%s() can only be applied to a numeric value", name)
	}
	if name == "abs" {
		return new(apd.Decimal).Abs(j.Num), nil
	}
	whole := truncated(j.Num, apd.New(1, 0))
	if c := types.CompareDecimals(j.Num, whole); c < 0 && name == "floor" || c > 0 && name == "ceiling" {
		return addDecimals(whole, apd.New(int64(c), 0))
	}
	whole.Negative = whole.Negative && !whole.IsZero()
	return whole, nil
}

// test evaluates a predicate to types.TrueJSON, types.FalseJSON or, for unknown, types.NullJSON.
func (e pathEvaluator) test(n *jsonpath.Node) (*types.JSON, error) {
	e.silent = true
	switch n.Kind {
	case jsonpath.Comparison, jsonpath.LikeRegex:
		result, err := e.compare(n)
		if isPathError(err) {
			return types.NullJSON, nil
		}
		return result, err
	case jsonpath.Exists:
		found, err := e.collect(n.Left, e.lax)
		if isPathError(err) {
			return types.NullJSON, nil
		} else if err != nil {
			return nil, err
		}
		return types.BoolJSON(len(found) > 0), nil
	}
	left, err := e.test(n.Left)
	decisive := types.BoolJSON(n.Text == "||")
	switch {
	case err != nil:
		return nil, err
	case n.Kind == jsonpath.IsUnknown:
		return types.BoolJSON(left == types.NullJSON), nil
	case n.Kind == jsonpath.Not && left != types.NullJSON:
		return types.BoolJSON(left == types.FalseJSON), nil
	case n.Kind == jsonpath.Not, left == decisive:
		return left, nil
	}
	right, err := e.test(n.Right)
	if err != nil || right == decisive || right == types.NullJSON {
		return right, err
	}
	return left, nil
}

// compare tests all pairs of items. If one pair is true and another unknown, the mode decides.
func (e pathEvaluator) compare(n *jsonpath.Node) (*types.JSON, error) {
	left, err := e.operands(n.Left)
	right := []*types.JSON{nil}
	switch {
	case err != nil || n.Kind == jsonpath.LikeRegex:
	case n.Text == "starts with":
		right, err = e.collect(n.Right, false)
	default:
		right, err = e.operands(n.Right)
	}
	if err == nil {
		err = e.count(len(left) * len(right))
	}
	if err != nil {
		return nil, err
	}
	result, decisive := types.FalseJSON, types.NullJSON
	if e.lax {
		decisive = types.TrueJSON
	}
	for _, a := range left {
		if err := e.c.Spend(comparisonWork * int64(len(right))); err != nil {
			return nil, err
		}
		for _, b := range right {
			r, err := e.comparePair(n, a, b)
			if err != nil || r == decisive {
				return r, err
			}
			if r != types.FalseJSON {
				result = r
			}
		}
	}
	return result, nil
}

func (e pathEvaluator) comparePair(n *jsonpath.Node, a, b *types.JSON) (*types.JSON, error) {
	switch {
	case n.Kind == jsonpath.LikeRegex && a.Kind == types.JSONString:
		re, err := e.c.Memo("like_regex "+n.Flags+" "+n.Text, func() (any, error) { return compileRegexp(postgresContext(), n.Text, regexpFlags(n.Flags)) })
		if err != nil {
			return nil, err
		}
		matched, err := matchRegexp(e.c, re.(*regexp.Regexp), a.Str)
		return types.BoolJSON(matched), err
	case n.Kind == jsonpath.LikeRegex:
		return types.NullJSON, nil
	case n.Text == "starts with" && a.Kind == types.JSONString && b.Kind == types.JSONString:
		return types.BoolJSON(strings.HasPrefix(a.Str, b.Str)), nil
	case n.Text == "starts with":
		return types.NullJSON, nil
	case a.Kind != b.Kind && (a.Kind == types.JSONNull || b.Kind == types.JSONNull):
		return types.BoolJSON(n.Text == "!="), nil
	case jsonTypeNames[a.Kind] != jsonTypeNames[b.Kind] || !scalarJSON(a):
		return types.NullJSON, nil
	}
	holding := [][]string{{"<", "<=", "!="}, {"==", "<=", ">="}, {">", ">=", "!="}}
	return types.BoolJSON(slices.Contains(holding[a.Compare(b)+1], n.Text)), nil
}

// regexpFlags translates the flags of like_regex, which are XQuery's, to those of regexp_like.
func regexpFlags(xquery string) string {
	flags := ""
	if strings.Contains(xquery, "i") {
		flags = "i"
	}
	switch dotAll, multiline := strings.Contains(xquery, "s"), strings.Contains(xquery, "m"); {
	case strings.Contains(xquery, "q"):
		return flags + "q"
	case dotAll && multiline:
		return flags + "w"
	case dotAll:
		return flags + "s"
	case multiline:
		return flags + "n"
	}
	return flags + "p"
}
