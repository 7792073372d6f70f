package plpgsql

import (
	"errors"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// block is [DECLARE ...] BEGIN ... [EXCEPTION ...] END.
type block struct {
	scope     *scope
	variables []*variable
	body      []statement
	handlers  []handler
	// code and message are SQLSTATE and SQLERRM.
	code, message *variable
}

// handler is one WHEN clause of an EXCEPTION section.
type handler struct {
	codes  []sqlstate.Code
	others bool
	body   []statement
}

func (c *compiler) block(label string) *block {
	b := &block{scope: c.openScope(label, false)}
	defer c.closeScope()
	if c.accept("declare") {
		b.variables = c.declarations()
	}
	c.expect("begin")
	b.body = c.statements()
	if c.accept("exception") {
		b.code, b.message = c.declare("sqlstate", types.StringType), c.declare("sqlerrm", types.StringType)
		b.code.constant, b.message.constant = true, true
		c.expect("when")
		for more := true; more; more = c.accept("when") {
			b.handlers = append(b.handlers, c.handler())
		}
	}
	c.expect("end")
	c.endLabel(label)
	return b
}

func (c *compiler) handler() (h handler) {
	for more := true; more; more = c.accept("or") {
		if c.accept("others") {
			h.others = true
		} else {
			_, codes := c.condition()
			h.codes = append(h.codes, codes...)
		}
	}
	c.expect("then")
	h.body = c.statements()
	return h
}

// condition parses a condition name or SQLSTATE 'xxxxx'. It returns at least one code.
func (c *compiler) condition() (name string, codes []sqlstate.Code) {
	if c.accept("sqlstate") {
		if t := c.peek(0); t.Kind != parser.StringToken || !isCode(t.Text) {
			c.syntaxError("invalid SQLSTATE code")
		}
		name = c.next().Text
		return name, []sqlstate.Code{sqlstate.Code(name)}
	}
	name = c.identifier()
	if codes = conditionCodes(name); codes == nil {
		c.fail(unknownCondition(name))
		return name, []sqlstate.Code{codeRaiseException}
	}
	return name, codes
}

// names reports whether the handler names the code or its class.
func (h *handler) names(code sqlstate.Code) bool {
	return slices.Contains(h.codes, code) || slices.Contains(h.codes, code[:2]+"000")
}

// catches reports whether the handler applies to an error code.
func (h *handler) catches(code sqlstate.Code) bool {
	return h.names(code) || h.others && code != sqlstate.QueryCanceled && code != codeAssertFailure
}

// Recoverable reports whether an exception handler may catch an error. It may not if the error
// means that the transaction must restart (class 40), that the statement was canceled or the node is
// shutting down (57), or that the outcome of a request is unknown (08, 58, XX). The same codes can
// be caught if RAISE has produced them.
func Recoverable(e *sqlstate.Error) bool {
	if errors.Is(e.Cause, ErrRaised) {
		return true
	}
	return e.Code != sqlstate.SchemaChangeOccurred && !slices.ContainsFunc([]string{"08", "40", "57", "58", "XX"},
		func(class string) bool { return strings.HasPrefix(string(e.Code), class) })
}

func (b *block) exec(f *frame) jump {
	for _, v := range b.variables {
		f.initialize(v)
	}
	var j jump
	if b.handlers == nil {
		j = f.execAll(b.body)
	} else if f.err == nil {
		j = b.try(f)
	}
	if j.target == b.scope {
		return jump{}
	}
	return j
}

// try runs the body in a subtransaction. Variables keep their values when that is rolled back.
func (b *block) try(f *frame) jump {
	f.location.activity = "during statement block entry"
	savepoint, err := f.host.Savepoint()
	if !f.check(err) {
		return jump{}
	}
	f.subtransactions++
	j := f.execAll(b.body)
	f.subtransactions--
	if f.err == nil {
		f.check(savepoint.Release())
		return j
	}
	e := f.withContext(f.host.Translate(f.err))
	if !Recoverable(e) {
		return jump{}
	}
	if err := savepoint.Rollback(); err != nil {
		f.err = err
		return jump{}
	}
	i := slices.IndexFunc(b.handlers, func(h handler) bool { return h.catches(e.Code) })
	if i < 0 {
		return jump{}
	}
	if e.Code == sqlstate.FeatureNotSupported && !b.handlers[i].names(e.Code) && !errors.Is(e.Cause, ErrRaised) {
		// PostgreSQL may have run the statement, so the user must learn that it had no effect here.
		f.host.Notice(&sqlstate.Error{Severity: "WARNING", Code: e.Code, Message: "WHEN OTHERS caught: " + e.Message, Context: e.Context})
	}
	outer := f.caught
	f.err, f.caught = nil, e
	f.values[b.code.slot], f.values[b.message.slot] = textValue(string(e.Code)), textValue(e.Message)
	j = f.execAll(b.handlers[i].body)
	f.caught = outer
	return j
}
