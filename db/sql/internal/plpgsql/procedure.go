package plpgsql

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// call is CALL. It assigns the values of OUT parameters to the variables that were passed for them.
type call struct {
	query *query
	// args has an entry for each argument. Its variable is nil if the argument is another expression.
	args []reference
}

func (c *compiler) call() *call {
	c.commits++
	s := &call{query: c.query("", c.until(";"))}
	parsed, ok := s.query.parsed.Tree.(*tree.Call)
	if !ok {
		return s
	}
	for _, arg := range parsed.Procedure.Args {
		if named, ok := arg.(*tree.NamedArg); ok {
			arg = named.X
		}
		var r reference
		if name, ok := arg.(*tree.ColumnRef); ok {
			r, _ = c.scope.resolve(name.Parts)
		}
		s.args = append(s.args, r)
	}
	return s
}

func (s *call) exec(f *frame) jump {
	statement, args := s.query.bind(f)
	rows := f.runStatement(statement, args, 0)
	for i, arg := range rows.OutArgs {
		switch {
		case arg < 0 || s.args[arg].v == nil:
			f.failf(sqlstate.SyntaxError, "procedure parameter %q is an output parameter but corresponding argument is not writable", rows.Names[i])
		case s.args[arg].v.constant:
			f.check(constantError(s.args[arg].v))
		default:
			f.assign(s.args[arg], value{rows.Values[0][i], rows.Types[i]})
		}
	}
	return jump{}
}

// endTransaction is COMMIT or ROLLBACK.
type endTransaction struct{ commit, chain bool }

func (c *compiler) endTransaction(commit bool) *endTransaction {
	c.commits++
	s := &endTransaction{commit: commit}
	if c.accept("and") {
		s.chain = !c.accept("no")
		c.expect("chain")
	}
	return s
}

func (s *endTransaction) exec(f *frame) jump {
	switch kind := f.fn.def.Kind; {
	case kind == KindFunction || kind == KindTrigger:
		f.failf(codeInvalidTermination, "invalid transaction termination")
	case f.subtransactions > 0 && s.commit:
		f.failf(codeInvalidTermination, "cannot commit while a subtransaction is active")
	case f.subtransactions > 0:
		f.failf(codeInvalidTermination, "cannot roll back while a subtransaction is active")
	default:
		f.check(f.host.EndTransaction(s.commit, s.chain))
	}
	return jump{}
}
