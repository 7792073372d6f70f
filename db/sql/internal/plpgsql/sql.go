package plpgsql

import (
	"strconv"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// into is an INTO clause. Its targets are nil if there is none.
type into struct {
	targets targets
	strict  bool
}

// into parses what follows the keyword INTO.
func (c *compiler) into(clause *into) {
	if clause.targets != nil {
		c.syntaxError("INTO specified more than once")
	}
	clause.strict = c.accept("strict")
	clause.targets = c.targetList()
}

// store assigns the first row of a result. single forbids a second row even without STRICT. params
// describes the statement's parameters.
func (in *into) store(f *frame, rows *Rows, single bool, params func() []string) {
	var problem *sqlstate.Error
	var row []types.Datum
	switch n := len(rows.Values); {
	case rows.Types == nil:
		f.failf(sqlstate.SyntaxError, "INTO used with a command that cannot return data")
	case n == 0 && in.strict:
		problem = sqlstate.New(codeNoDataFound, "query returned no rows")
	case n > 1 && (in.strict || single):
		problem = tooManyRows()
	case n > 0:
		row = rows.Values[0]
	}
	if problem != nil {
		if f.fn.printParams {
			if list := params(); len(list) > 0 {
				problem.Detail = "parameters: " + strings.Join(list, ", ")
			}
		}
		f.check(problem)
	}
	f.storeRow(in.targets, rows.rowType(), row)
}

func tooManyRows() *sqlstate.Error {
	return sqlstate.New(codeTooManyRows, "query returned more than one row").WithHint("Make sure the query returns a single row, or use LIMIT 1.")
}

// describeParam formats a parameter for #print_strict_params.
func (f *frame) describeParam(name string, v value) string {
	if v.datum == nil {
		return name + " = NULL"
	}
	return name + " = '" + strings.ReplaceAll(f.format(v), "'", "''") + "'"
}

// sqlStatement is a SQL statement that PL/pgSQL passes on, less its INTO clause.
type sqlStatement struct {
	query *query
	into  into
}

func (c *compiler) sqlStatement() *sqlStatement {
	s := &sqlStatement{}
	text := c.sqlText
	if c.is("prepare", "create") { // $N belongs to the statement that is being defined
		text = c.source
	}
	var parts []string
	start := c.at
	for depth := 0; !c.atEnd() && (depth > 0 || !c.is(";")); {
		switch t := c.next(); {
		case matches(t, "("):
			depth++
		case matches(t, ")"):
			depth--
		case matches(t, "insert", "upsert", "merge"):
			c.accept("into")
		case matches(t, "into"):
			parts = append(parts, text(c.tokens[start:c.at-1]))
			c.into(&s.into)
			start = c.at
		}
	}
	s.query = c.parseSQL(strings.Join(append(parts, text(c.tokens[start:c.at])), " "))
	return s
}

func (s *sqlStatement) exec(f *frame) jump {
	statement, args := s.query.bind(f)
	if f.err != nil || !f.permits(s.query.parsed) {
		return jump{}
	}
	limit, mutation := 0, false
	switch statement.Tree.(type) {
	case *tree.Insert, *tree.Update, *tree.Delete:
		mutation = true
	}
	if s.into.targets != nil {
		limit = 1
		if s.into.strict || mutation || f.host.Setting("plpgsql.extra_errors")+f.host.Setting("plpgsql.extra_warnings") != "" {
			limit = 2
		}
	}
	rows := f.runStatement(statement, args, limit)
	f.rowCount = rows.Count
	_, isSelect := statement.Tree.(*tree.Select)
	if isSelect && !s.into.strict && len(rows.Values) > 1 && limit > 0 {
		f.rowCount = 1
		f.check(extraCheck(f.host, "too_many_rows", tooManyRows()))
	}
	if isSelect || mutation {
		f.setFound(rows.Count > 0)
	}
	if s.into.targets != nil {
		s.into.store(f, rows, mutation, func() (list []string) {
			for i, r := range s.query.params {
				list = append(list, f.describeParam(strings.TrimSuffix(r.v.name+"."+r.field, "."), value{args[i], statement.Params[i]}))
			}
			return list
		})
	} else if rows.Types != nil {
		f.check(sqlstate.New(sqlstate.SyntaxError, "query has no destination for result data").
			WithHint("If you want to discard the results of a SELECT, use PERFORM instead."))
	}
	return jump{}
}

// permits reports whether a routine can run a statement, and fails if not. It also sends the
// parser's notices about clauses that have no effect.
func (f *frame) permits(s parser.Statement) bool {
	switch s.Tree.(type) {
	case *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release:
		f.check(sqlstate.New(sqlstate.FeatureNotSupported, "unsupported transaction command in PL/pgSQL").
			WithHint("Use a block with an EXCEPTION clause, or the COMMIT and ROLLBACK of PL/pgSQL."))
	case *tree.Copy:
		f.failf(sqlstate.FeatureNotSupported, "cannot COPY to/from client in PL/pgSQL")
	}
	for _, text := range s.Notices {
		f.host.Notice(&sqlstate.Error{Severity: "NOTICE", Code: sqlstate.Successful, Message: text})
	}
	return f.err == nil
}

// perform is PERFORM.
type perform struct{ query *query }

func (s *perform) exec(f *frame) jump {
	f.rowCount = f.rowsOf(s.query).Count
	f.setFound(f.rowCount > 0)
	return jump{}
}

// dynamicQuery is the operand of EXECUTE with its USING clause.
type dynamicQuery struct {
	text  *query
	using []*query
}

func (c *compiler) dynamicQuery(terminator string) *dynamicQuery {
	d := &dynamicQuery{text: c.expression("using", terminator)}
	if c.accept("using") {
		d.using = c.expressions(terminator)
	}
	return d
}

// parse evaluates the text and the arguments, and returns the statements of the text.
func (d *dynamicQuery) parse(f *frame) (list []*Statement, args []types.Datum) {
	text, ok := f.evalText(d.text)
	if !ok {
		f.failf(sqlstate.NullValueNotAllowed, "query string argument of EXECUTE is null")
	}
	var params []*types.Type
	for _, q := range d.using {
		v := f.eval(q)
		args, params = append(args, v.datum), append(params, v.typ)
	}
	all, err := parser.Parse(f.host.TruncateNames(text))
	f.check(err)
	for _, s := range all {
		s.Ints.SetWidth(f.fn.def.NarrowInt)
		if _, into := s.Tree.(*tree.CreateTable); into && firstWord(s.Text) != "CREATE" { // PostgreSQL refuses it in these words
			f.check(sqlstate.New(sqlstate.FeatureNotSupported, "EXECUTE of SELECT ... INTO is not implemented").
				WithHint("You might want to use EXECUTE ... INTO or EXECUTE CREATE TABLE ... AS instead."))
		}
		if s.Params > len(args) && takesVariables(s.Tree) {
			f.failf(sqlstate.UndefinedParameter, "there is no parameter $%d", s.Params)
		}
		if f.permits(s) {
			list = append(list, &Statement{Tree: s.Tree, Text: s.Text, Refs: s.Refs, Params: params})
		}
	}
	return list, args
}

func (d *dynamicQuery) bind(f *frame) (*Statement, []types.Datum) {
	list, args := d.parse(f)
	if len(list) != 1 {
		f.failf(codeInvalidCursor, "cannot open multi-query plan as cursor")
		return nil, nil
	}
	return list[0], args
}

// execute is EXECUTE.
type execute struct {
	dynamicQuery
	into into
}

func (c *compiler) execute() *execute {
	s := &execute{}
	s.text = c.expression("into", "using", ";")
	for {
		switch {
		case c.accept("into"):
			c.into(&s.into)
		case s.using == nil && c.accept("using"):
			s.using = c.expressions("into", ";")
		default:
			return s
		}
	}
}

func (s *execute) exec(f *frame) jump {
	list, args := s.parse(f)
	rows := &Rows{}
	for _, statement := range list {
		rows = f.runStatement(statement, args, 0)
	}
	f.rowCount = rows.Count
	if s.into.targets != nil {
		s.into.store(f, rows, false, func() (params []string) {
			for i, t := range list[0].Params {
				params = append(params, f.describeParam("$"+strconv.Itoa(i+1), value{args[i], t}))
			}
			return params
		})
	}
	return jump{}
}
