package plpgsql

import (
	"cmp"
	"errors"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
)

// ErrRaised is the Cause of every error that RAISE or ASSERT produces. Whatever its code, such an
// error does not mean that the transaction has failed.
var ErrRaised = errors.New("raised by a PL/pgSQL statement")

// raise is RAISE with at least one clause.
type raise struct {
	severity  string // empty for EXCEPTION
	condition string // as written
	code      sqlstate.Code
	// literals are the parts of the format around its placeholders; nil if there is no format.
	literals []string
	args     []*query
	options  []raiseOption
}

// raiseOption is an item of USING.
type raiseOption struct {
	name string // in upper case
	expr *query
}

// reraise is RAISE without any clause.
type reraise struct{}

func (c *compiler) raise() action {
	if c.is(";") {
		return reraise{}
	}
	s := &raise{}
	if !c.accept("exception") && c.is("debug", "log", "info", "notice", "warning") {
		s.severity = strings.ToUpper(c.next().Text)
	}
	if c.peek(0).Kind == parser.StringToken {
		s.literals = splitFormat(c.next().Text)
		if c.accept(",") {
			s.args = c.expressions("using", ";")
		}
		if len(s.args) < len(s.literals)-1 {
			c.failf(sqlstate.SyntaxError, "too few parameters specified for RAISE")
		} else if len(s.args) >= len(s.literals) {
			c.failf(sqlstate.SyntaxError, "too many parameters specified for RAISE")
		}
	} else if !c.is("using") {
		name, codes := c.condition()
		s.condition, s.code = name, codes[0]
	}
	for more := c.accept("using"); more; more = c.accept(",") {
		if !c.is("errcode", "message", "detail", "hint", "column", "constraint", "datatype", "table", "schema") {
			c.syntaxError("unrecognized RAISE statement option")
		}
		name := strings.ToUpper(c.next().Text)
		c.expectOneOf("=", ":=")
		s.options = append(s.options, raiseOption{name, c.expression(",", ";")})
	}
	return s
}

// splitFormat cuts a format at each %, and replaces %% by %.
func splitFormat(format string) (literals []string) {
	var b strings.Builder
	for i := 0; i < len(format); i++ {
		switch {
		case format[i] != '%':
			b.WriteByte(format[i])
		case strings.HasPrefix(format[i:], "%%"):
			b.WriteByte('%')
			i++
		default:
			literals = append(literals, b.String())
			b.Reset()
		}
	}
	return append(literals, b.String())
}

func (s *raise) exec(f *frame) jump {
	fields := map[string]string{}
	if s.literals != nil {
		fields["MESSAGE"] = s.message(f)
	}
	if s.code != "" {
		fields["ERRCODE"] = s.condition
	}
	for _, o := range s.options {
		text, ok := f.evalText(o.expr)
		if _, given := fields[o.name]; !ok {
			f.failf(sqlstate.NullValueNotAllowed, "RAISE statement option cannot be null")
		} else if given {
			f.failf(sqlstate.SyntaxError, "RAISE option already specified: %s", o.name)
		}
		fields[o.name] = text
	}
	e := &sqlstate.Error{Severity: s.severity, Code: s.errorCode(f, fields), Detail: fields["DETAIL"], Hint: fields["HINT"],
		Column: fields["COLUMN"], Constraint: fields["CONSTRAINT"], DataType: fields["DATATYPE"], Table: fields["TABLE"], Schema: fields["SCHEMA"]}
	var given bool
	if e.Message, given = fields["MESSAGE"]; !given {
		e.Message = cmp.Or(fields["ERRCODE"], string(e.Code))
	}
	if s.severity == "" {
		e.Cause = ErrRaised
		f.check(e)
	} else if f.err == nil {
		f.host.Notice(f.withContext(e))
	}
	return jump{}
}

func (s *raise) message(f *frame) string {
	parts := []string{s.literals[0]}
	for i, q := range s.args {
		text, ok := f.evalText(q)
		if !ok {
			text = "<NULL>"
		}
		parts = append(parts, text, s.literals[i+1])
	}
	return strings.Join(parts, "")
}

// errorCode returns the code that the statement gives, or else the default of its severity.
func (s *raise) errorCode(f *frame, fields map[string]string) sqlstate.Code {
	name, given := fields["ERRCODE"]
	code := cmp.Or(s.code, sqlstate.Successful)
	if isCode(name) {
		code = sqlstate.Code(name)
	} else if given && s.code == "" {
		if codes := conditionCodes(name); codes != nil {
			code = codes[0]
		} else {
			f.check(unknownCondition(name))
		}
	}
	switch {
	case code == sqlstate.Successful && s.severity == "":
		return codeRaiseException
	case code == sqlstate.Successful && s.severity == "WARNING":
		return sqlstate.Warning
	}
	return code
}

func (reraise) exec(f *frame) jump {
	if f.caught == nil {
		f.failf(codeNoActiveHandler, "RAISE without parameters cannot be used outside an exception handler")
	} else {
		f.check(f.caught)
	}
	return jump{}
}

// assert is ASSERT.
type assert struct{ condition, message *query }

func (c *compiler) assert() *assert {
	s := &assert{condition: c.expression(",", ";")}
	if c.accept(",") {
		s.message = c.expression(";")
	}
	return s
}

func (s *assert) exec(f *frame) jump {
	if !isOn(cmp.Or(f.host.Setting("plpgsql.check_asserts"), "on")) || f.isTrue(s.condition) {
		return jump{}
	}
	e := &sqlstate.Error{Code: codeAssertFailure, Message: "assertion failed", Cause: ErrRaised}
	if s.message != nil {
		if text, ok := f.evalText(s.message); ok {
			e.Message = text
		}
	}
	f.check(e)
	return jump{}
}
