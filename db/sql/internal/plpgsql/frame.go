package plpgsql

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Session is the interpreter's state for one SQL session. The zero value is ready to use.
type Session struct {
	stack          []*frame
	unnamedCursors int
	domainChecks   map[*types.Type]*Statement // see CheckDomains
}

// value is a datum with its type, which is never nil.
type value struct {
	datum types.Datum
	typ   *types.Type
}

func textValue(s string) value { return value{types.String(s), types.StringType} }

// nullValue is the result of an evaluation that has failed.
func nullValue() value { return value{typ: types.StringType} }

// location describes what a call is doing, for the context of errors.
type location struct {
	line     int    // 0 outside of statements
	activity string // the name of a statement, or a phrase that starts with "during" or "while"
}

// frame is the state of one call.
type frame struct {
	fn     *Function
	host   Host
	values []value
	// err is the pending error. While it is set no SQL runs, no variable changes and expressions
	// evaluate to NULL, so a statement need not check it after each step.
	err error
	// caught is the error of the innermost active handler.
	caught          *sqlstate.Error
	subtransactions int
	rowCount        int64
	location        location
	sql             string // the text of the SQL statement that is running

	statementTrigger bool

	resultType *types.Type
	returned   value
	set        []types.Datum
	setSize    types.Sizer
}

// Run executes the routine. The host must limit how deep calls nest.
func (f *Function) Run(h Host, call Call) (Result, error) {
	session := h.Session()
	fr := &frame{fn: f, host: h, values: make([]value, len(f.variables)), resultType: f.returns}
	session.stack = append(session.stack, fr)
	defer func() { session.stack = slices.Delete(session.stack, len(session.stack)-1, len(session.stack)) }()
	fr.enter(call)
	result := fr.finish(fr.execAll(f.body).kind == returnJump)
	if fr.err != nil {
		return Result{}, fr.err
	}
	return result, nil
}

// enter stores the arguments.
func (f *frame) enter(call Call) {
	f.location.activity = "while storing call arguments into local variables"
	for i, v := range f.fn.variables {
		f.values[i].typ = v.typ
	}
	for i, v := range f.fn.in {
		f.values[v.slot] = described(value{call.Args[i], v.typ})
	}
	f.setFound(false)
	switch {
	case f.fn.def.Kind == KindTrigger && call.Trigger == nil:
		f.failf(sqlstate.FeatureNotSupported, "trigger functions can only be called as triggers")
	case f.fn.def.Kind == KindTrigger:
		f.enterTrigger(call.Trigger)
	case call.Expected != nil && f.resultType.IsRecord():
		f.resultType = call.Expected
	}
}

func (f *frame) setFound(found bool) {
	if f.err == nil {
		f.values[f.fn.found.slot].datum = types.Bool(found)
	}
}

// check records err unless an error is pending, and reports whether execution can continue. Errors of
// lower layers stay as they are, because the session inspects them to retry the transaction.
func (f *frame) check(err error) bool {
	if f.err == nil && err != nil {
		f.err = err
		if e, ok := err.(*sqlstate.Error); ok {
			f.err = f.withContext(e)
		}
	}
	return f.err == nil
}

func (f *frame) failf(code sqlstate.Code, format string, args ...any) {
	if f.err == nil {
		f.check(sqlstate.New(code, format, args...))
	}
}

const contextPrefix = "PL/pgSQL function "

// withContext returns e with the call stack. The innermost call that sees an error adds the whole
// stack, since a handler can read it before the outer calls have returned.
func (f *frame) withContext(e *sqlstate.Error) *sqlstate.Error {
	if strings.Contains(e.Context, contextPrefix) {
		return e
	}
	out := *e
	out.Position = 0 // it refers to a text that the client has not sent
	out.Context = strings.TrimPrefix(e.Context+"\n"+f.host.Session().context(), "\n")
	return &out
}

// context describes the active calls, the innermost first.
func (s *Session) context() string {
	var lines []string
	for _, f := range slices.Backward(s.stack) {
		if f.sql != "" {
			lines = append(lines, fmt.Sprintf(`SQL statement "%.1000s"`, f.sql))
		}
		line, at := contextPrefix+f.fn.def.Signature, f.location
		if at.line > 0 {
			line += fmt.Sprintf(" line %d", at.line)
			if !strings.HasPrefix(at.activity, "during ") {
				line += " at"
			}
		}
		lines = append(lines, strings.TrimSpace(line+" "+at.activity))
	}
	return strings.Join(lines, "\n")
}
