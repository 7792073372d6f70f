package plpgsql

import (
	"slices"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// loop is the part that all loops share.
type loop struct {
	scope *scope
	body  []statement
}

// loopBody parses what follows the keyword LOOP, and closes the loop's scope.
func (c *compiler) loopBody(s *scope) loop {
	l := loop{s, c.statements()}
	c.expect("end", "loop")
	c.endLabel(s.label)
	c.closeScope()
	return l
}

// run executes the body for as long as advance reports true. It yields in each iteration, so that
// even an empty loop takes virtual time and can be canceled.
func (l *loop) run(f *frame, advance func() bool) (j jump, iterated bool) {
	at := f.location
	for f.err == nil {
		f.location = at
		if !f.check(f.host.Yield()) || !advance() {
			break
		}
		iterated = true
		switch j = f.execAll(l.body); {
		case j.kind == exitJump && j.target == l.scope:
			return jump{}, true
		case j.kind != noJump && j.target != l.scope:
			return j, true
		}
	}
	return jump{}, iterated
}

// runFor is run for FOR and FOREACH, which set FOUND when they end.
func (l *loop) runFor(f *frame, advance func() bool) jump {
	j, iterated := l.run(f, advance)
	f.setFound(iterated)
	return j
}

// whileLoop is WHILE or, without a condition, LOOP.
type whileLoop struct {
	loop
	condition *query
}

func (c *compiler) whileLoop(label string) *whileLoop {
	condition := c.expression("loop")
	c.expect("loop")
	return &whileLoop{c.loopBody(c.openScope(label, true)), condition}
}

func (s *whileLoop) exec(f *frame) jump {
	j, _ := s.run(f, func() bool { return s.condition == nil || f.isTrue(s.condition) })
	return j
}

// forLoop parses any form of FOR. Only the text after IN determines whether the loop declares its
// variable or assigns to existing ones.
func (c *compiler) forLoop(label string) (string, action) {
	var names [][]string
	for more := true; more; more = c.accept(",") {
		names = append(names, c.dottedName())
	}
	c.expect("in")
	if v, rest := c.scope.lookup(c.peekName()); v != nil && len(rest) == 0 && isCursor(v.typ) {
		return "FOR over cursor", c.cursorLoop(label, c.loopVariable(names, "cursor"))
	}
	name, s := "FOR over EXECUTE statement", &queryLoop{}
	if c.accept("execute") {
		s.source = c.dynamicQuery("loop")
	} else {
		reverse := c.accept("reverse")
		tokens := c.expressionTokens("..", "loop")
		if c.accept("..") {
			return "FOR with integer loop variable", c.integerLoop(label, c.loopVariable(names, "integer"), reverse, tokens)
		}
		if reverse {
			c.failf(sqlstate.SyntaxError, "cannot specify REVERSE in query FOR loop")
		}
		name, s.source = "FOR over SELECT rows", c.query("", tokens)
	}
	s.targets = c.targets(names)
	c.expect("loop")
	s.loop = c.loopBody(c.openScope(label, true))
	return name, s
}

// loopVariable returns the name of the variable that a loop of the given kind declares.
func (c *compiler) loopVariable(names [][]string, kind string) string {
	if len(names) > 1 || len(names[0]) > 1 {
		c.failf(sqlstate.SyntaxError, "%s FOR loop must have only one target variable", kind)
	}
	return names[0][0]
}

// integerLoop is FOR i IN [REVERSE] from .. to [BY step].
type integerLoop struct {
	loop
	counter        *variable
	from, to, step *query
	reverse        bool
}

func (c *compiler) integerLoop(label, name string, reverse bool, from []parser.Token) *integerLoop {
	s := &integerLoop{reverse: reverse, from: c.query("SELECT ", from), to: c.expression("by", "loop")}
	if c.accept("by") {
		s.step = c.expression("loop")
	}
	c.expect("loop")
	scope := c.openScope(label, true)
	s.counter = c.declare(name, c.namedType("integer"))
	s.loop = c.loopBody(scope)
	return s
}

func (s *integerLoop) exec(f *frame) jump {
	bound := func(q *query, what string) types.Int {
		n, ok := f.cast(f.eval(q), s.counter.typ).(types.Int)
		if !ok {
			f.failf(sqlstate.NullValueNotAllowed, "%s of FOR loop cannot be null", what)
		}
		return n
	}
	i, last, step := bound(s.from, "lower bound"), bound(s.to, "upper bound"), types.Int(1)
	if s.step != nil {
		if step = bound(s.step, "BY value"); step <= 0 {
			f.failf(sqlstate.InvalidParameterValue, "BY value of FOR loop must be greater than zero")
		}
	}
	if s.reverse {
		step = -step
	}
	overflow := false
	return s.runFor(f, func() bool {
		if overflow || s.reverse && i < last || !s.reverse && i > last {
			return false
		}
		f.values[s.counter.slot] = value{i, s.counter.typ}
		i, overflow = i+step, i+step < i != s.reverse
		return true
	})
}

// queryLoop is FOR over the rows of a static or dynamic query. The rows are read before the first
// iteration, so the body neither affects them nor loses them when it commits.
type queryLoop struct {
	loop
	targets targets
	source  rowSource
}

func (s *queryLoop) exec(f *frame) jump {
	rows := f.rowsOf(s.source)
	rowType, next := rows.rowType(), 0
	if len(rows.Values) == 0 {
		f.storeRow(s.targets, rowType, nil)
	}
	return s.runFor(f, func() bool {
		if next == len(rows.Values) {
			return false
		}
		f.storeRow(s.targets, rowType, rows.Values[next])
		next++
		return true
	})
}

// arrayLoop is FOREACH.
type arrayLoop struct {
	loop
	targets targets
	slice   int // the number of dimensions of each value
	array   *query
}

func (c *compiler) arrayLoop(label string) *arrayLoop {
	s := &arrayLoop{targets: c.targetList()}
	if c.accept("slice") {
		d, err := types.ParseText(c.peek(0).Text, types.Int4Type, nil)
		if err != nil || c.peek(0).Kind != parser.NumberToken {
			c.unexpected()
			return s
		}
		c.next()
		s.slice = int(d.(types.Int))
	}
	c.expect("in", "array")
	s.array = c.expression("loop")
	c.expect("loop")
	s.loop = c.loopBody(c.openScope(label, true))
	return s
}

func (s *arrayLoop) exec(f *frame) jump {
	v := f.eval(s.array)
	a, isArray := v.datum.(*types.Array)
	wantsArray := len(s.targets) == 1 && f.load(s.targets[0]).typ.Family == types.ArrayFamily
	switch {
	case v.datum == nil:
		f.failf(sqlstate.NullValueNotAllowed, "FOREACH expression must not be null")
	case !isArray:
		f.failf(sqlstate.DatatypeMismatch, "FOREACH expression must yield an array, not type %s", v.typ)
	case s.slice > len(a.Dimensions()):
		f.failf(sqlstate.ArraySubscriptError, "slice dimension (%d) is out of the valid range 0..%d", s.slice, len(a.Dimensions()))
	case s.slice > 0 && !wantsArray:
		f.failf(sqlstate.DatatypeMismatch, "FOREACH ... SLICE loop variable must be of an array type")
	case s.slice == 0 && wantsArray:
		f.failf(sqlstate.DatatypeMismatch, "FOREACH loop variable must not be of an array type")
	}
	if f.err != nil {
		return jump{}
	}
	dims, size := a.Dimensions()[len(a.Dimensions())-s.slice:], 1
	for _, d := range dims {
		size *= int(d.Length)
	}
	if len(dims) == 1 && dims[0].Lower == 1 {
		dims = nil
	}
	items := a.Items
	return s.runFor(f, func() bool {
		if len(items) == 0 {
			return false
		}
		item := value{items[0], v.typ.Elem}
		if s.slice > 0 {
			item = value{&types.Array{Elem: a.Elem, Items: slices.Clip(items[:size]), Dims: dims}, v.typ}
		}
		items = items[size:]
		if len(s.targets) == 1 {
			f.assign(s.targets[0], item)
		} else {
			rowType, row := f.fieldsOf(item)
			f.storeRow(s.targets, rowType, row)
		}
		return true
	})
}
