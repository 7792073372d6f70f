package plpgsql

import (
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// diagnostics is GET [CURRENT | STACKED] DIAGNOSTICS.
type diagnostics struct {
	stacked bool
	items   []diagnosticsItem
}

type diagnosticsItem struct {
	target reference
	name   string
}

// stackedItems returns the items of GET STACKED DIAGNOSTICS for an error.
func stackedItems(e *sqlstate.Error) map[string]string {
	return map[string]string{
		"returned_sqlstate": string(e.Code), "message_text": e.Message, "column_name": e.Column, "constraint_name": e.Constraint,
		"pg_datatype_name": e.DataType, "table_name": e.Table, "schema_name": e.Schema, "pg_exception_detail": e.Detail,
		"pg_exception_hint": e.Hint, "pg_exception_context": e.Context,
	}
}

func (c *compiler) diagnostics() (string, action) {
	s := &diagnostics{stacked: !c.accept("current") && c.accept("stacked")}
	c.expect("diagnostics")
	for more := true; more; more = c.accept(",") {
		target := c.assignable(c.dottedName())
		if (targets{target}).isRow() {
			c.failf(sqlstate.SyntaxError, "%q is not a scalar variable", target.v.name)
		}
		c.expectOneOf("=", ":=")
		name := c.peek(0).Text
		switch _, stacked := stackedItems(&sqlstate.Error{})[name]; {
		case !stacked && name != "row_count" && name != "pg_context":
			c.syntaxError("unrecognized GET DIAGNOSTICS item")
		case s.stacked && name == "row_count":
			c.failf(sqlstate.SyntaxError, "diagnostics item ROW_COUNT is not allowed in GET STACKED DIAGNOSTICS")
		case !s.stacked && stacked:
			c.failf(sqlstate.SyntaxError, "diagnostics item %s is not allowed in GET CURRENT DIAGNOSTICS", strings.ToUpper(name))
		}
		c.identifier()
		s.items = append(s.items, diagnosticsItem{target, name})
	}
	if s.stacked {
		return "GET STACKED DIAGNOSTICS", s
	}
	return "GET DIAGNOSTICS", s
}

func (s *diagnostics) exec(f *frame) jump {
	if s.stacked && f.caught == nil {
		f.failf(codeNoActiveHandler, "GET STACKED DIAGNOSTICS cannot be used outside an exception handler")
		return jump{}
	}
	for _, item := range s.items {
		switch item.name {
		case "row_count":
			f.assign(item.target, value{types.Int(f.rowCount), types.IntType})
		case "pg_context":
			f.assign(item.target, textValue(f.host.Session().context()))
		default:
			f.assign(item.target, textValue(stackedItems(f.caught)[item.name]))
		}
	}
	return jump{}
}
