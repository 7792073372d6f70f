package plpgsql

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

type (
	// returnValue is RETURN. The expression is nil where none is allowed.
	returnValue struct{ expr *query }
	// returnNext is RETURN NEXT. The expression is nil if the function has OUT parameters.
	returnNext struct{ expr *query }
	// returnQuery is RETURN QUERY [EXECUTE].
	returnQuery struct{ source rowSource }
)

func (c *compiler) returnStatement() (string, action) {
	fn := c.fn
	// In a function that returns a set, RETURN QUERY wins against a variable named query.
	if v, _ := c.scope.lookup(c.peekName()); (v == nil || fn.def.Set) && c.is("next", "query") {
		return c.returnRows()
	}
	var problem *sqlstate.Error
	switch {
	case fn.def.Set:
		problem = sqlstate.New(sqlstate.DatatypeMismatch, "RETURN cannot have a parameter in function returning set").
			WithHint("Use RETURN NEXT or RETURN QUERY.")
	case fn.def.Kind == KindProcedure:
		problem = sqlstate.New(sqlstate.SyntaxError, "RETURN cannot have a parameter in a procedure")
	case len(fn.out) > 0:
		problem = sqlstate.New(sqlstate.DatatypeMismatch, "RETURN cannot have a parameter in function with OUT parameters")
	case fn.returns.Family == types.VoidFamily:
		problem = sqlstate.New(sqlstate.DatatypeMismatch, "RETURN cannot have a parameter in function returning void")
	default:
		return "RETURN", &returnValue{c.expression(";")}
	}
	if !c.is(";") {
		c.fail(problem)
	}
	return "RETURN", &returnValue{}
}

// returnRows parses the rest of RETURN NEXT or RETURN QUERY.
func (c *compiler) returnRows() (string, action) {
	name := "RETURN QUERY"
	if c.next().Text == "next" {
		name = "RETURN NEXT"
	}
	switch {
	case !c.fn.def.Set:
		c.failf(sqlstate.DatatypeMismatch, "cannot use %s in a non-SETOF function", name)
	case name == "RETURN QUERY" && c.accept("execute"):
		return name, &returnQuery{c.dynamicQuery(";")}
	case name == "RETURN QUERY":
		return name, &returnQuery{c.query("", c.expressionTokens(";"))}
	case len(c.fn.out) == 0:
		return name, &returnNext{c.expression(";")}
	case !c.is(";"):
		c.failf(sqlstate.DatatypeMismatch, "RETURN NEXT cannot have a parameter in function with OUT parameters")
	}
	return name, &returnNext{}
}

// exec leaves the conversion of the value to finish, so that no handler catches its failure.
func (s *returnValue) exec(f *frame) jump {
	if s.expr != nil {
		f.returned = f.eval(s.expr)
	}
	return jump{kind: returnJump}
}

func (s *returnNext) exec(f *frame) jump {
	if s.expr == nil {
		f.appendResult(f.outValue())
		return jump{}
	}
	v := f.eval(s.expr)
	if v.datum == nil && isComposite(f.resultType) {
		f.appendResult(&types.Tuple{Items: make([]types.Datum, len(f.resultType.Fields))})
	} else {
		f.appendResult(f.convertResult(v, "wrong record type supplied in RETURN NEXT"))
	}
	return jump{}
}

func (s *returnQuery) exec(f *frame) jump {
	rows := f.rowsOf(s.source)
	have := rows.rowType()
	if f.resultType.IsRecord() {
		f.resultType = have
	}
	want := f.resultType
	if !isComposite(want) {
		want = types.TupleOf([]*types.Type{want}, nil)
	}
	f.checkRowType(have, want, "structure of query does not match function result type")
	for _, row := range rows.Values {
		if converted := f.convertRow(have, row, want); isComposite(f.resultType) {
			f.appendResult(converted)
		} else {
			f.appendResult(converted.Items[0])
		}
	}
	f.rowCount = int64(len(rows.Values))
	f.setFound(f.rowCount > 0)
	return jump{}
}

func (f *frame) appendResult(d types.Datum) {
	if f.err == nil && f.check(f.setSize.Add(d)) {
		f.set = append(f.set, d)
	}
}

// outValue returns the current values of the OUT parameters as the routine's result.
func (f *frame) outValue() types.Datum {
	if len(f.fn.out) == 1 && f.fn.def.Kind == KindFunction {
		return f.values[f.fn.out[0].slot].datum
	}
	row := &types.Tuple{}
	for _, v := range f.fn.out {
		row.Items = append(row.Items, f.values[v.slot].datum)
	}
	return row
}

// finish returns the result of the call. returned reports whether it ended with RETURN.
func (f *frame) finish(returned bool) Result {
	f.location = location{}
	var d types.Datum
	switch {
	case f.err != nil:
	case f.fn.def.Set:
		return Result{f.resultType, f.set}
	case len(f.fn.out) > 0:
		d = f.outValue()
	case f.resultType.Family == types.VoidFamily:
	case !returned && f.fn.def.Kind == KindTrigger:
		f.failf(codeNoReturnStatement, "control reached end of trigger procedure without RETURN")
	case !returned:
		f.failf(codeNoReturnStatement, "control reached end of function without RETURN")
	case f.statementTrigger && isComposite(f.returned.typ): // the row is ignored, whatever its fields
	case f.fn.def.Kind == KindTrigger:
		f.location.activity = "during function exit"
		d = f.convertResult(f.returned, "returned row structure does not match the structure of the triggering table")
	default:
		f.location.activity = "while casting return value to function's return type"
		d = f.convertResult(f.returned, "returned record type does not match expected record type")
	}
	return Result{f.resultType, []types.Datum{d}}
}

// convertResult converts a value to the result type. mismatch is the message for a row of another
// structure.
func (f *frame) convertResult(v value, mismatch string) types.Datum {
	if !isComposite(f.resultType) || v.datum == nil {
		return f.cast(v, f.resultType)
	}
	row, ok := v.datum.(*types.Tuple)
	if !ok {
		f.failf(sqlstate.DatatypeMismatch, "cannot return non-composite value from function returning composite type")
		return nil
	}
	if f.resultType.IsRecord() {
		f.resultType = v.typ
	}
	f.checkRowType(v.typ, f.resultType, mismatch)
	return f.convertRow(v.typ, row.Items, f.resultType)
}

// checkRowType fails unless rows of type have can be returned as rows of type want.
func (f *frame) checkRowType(have, want *types.Type, mismatch string) {
	if len(have.Fields) != len(want.Fields) {
		f.check(sqlstate.New(sqlstate.DatatypeMismatch, "%s", mismatch).
			WithDetail("Number of returned columns (%d) does not match expected column count (%d).", len(have.Fields), len(want.Fields)))
		return
	}
	for i, t := range have.Fields {
		if !f.returnable(t, want.Fields[i]) {
			f.check(sqlstate.New(sqlstate.DatatypeMismatch, "%s", mismatch).
				WithDetail("Returned type %s does not match expected type %s in column %d.", t, want.Fields[i], i+1))
		}
	}
}

// returnable reports whether a column of type have can be returned as type want. PostgreSQL requires
// the same type. The other dialect gives literals other widths, so the same family is enough there.
func (f *frame) returnable(have, want *types.Type) bool {
	if have.Family == types.UnknownFamily || have.OID == want.OID {
		return true
	}
	return !f.host.Format().Postgres && types.Equivalent(have, want)
}
