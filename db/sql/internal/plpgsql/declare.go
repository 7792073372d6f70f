package plpgsql

import (
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// declarations parses a DECLARE section and returns the variables that it creates.
func (c *compiler) declarations() (vars []*variable) {
	for !c.is("begin") && !c.atEnd() {
		if c.accept("declare") {
			continue
		}
		if c.is("<<") {
			c.failf(sqlstate.SyntaxError, "block label must be placed before DECLARE, not after")
		}
		line, name := c.line(), c.newName()
		var v *variable
		switch {
		case c.accept("alias"):
			c.alias(name)
		case c.is("cursor", "scroll", "no"):
			v = c.declareCursor(name)
		default:
			v = c.declareVariable(name)
		}
		if v != nil {
			v.line, vars = line, append(vars, v)
		}
		c.expect(";")
	}
	return vars
}

// newName parses the name of a new variable.
func (c *compiler) newName() string {
	if c.scope.names[nameOf(c.peek(0))] != nil {
		c.syntaxError("duplicate declaration")
	}
	name := c.identifier()
	if v, _ := c.scope.lookup([]string{name}); v != nil && c.fn.def.Validate {
		c.fail(extraCheck(c.cat, "shadowed_variables",
			sqlstate.New(sqlstate.DuplicateAlias, "variable %q shadows a previously defined variable", name)))
	}
	return name
}

func (c *compiler) alias(name string) {
	c.expect("for")
	parts := c.dottedName()
	v, rest := c.scope.lookup(parts)
	if v == nil || len(rest) > 0 {
		c.failf(sqlstate.UndefinedObject, "variable %q does not exist", strings.Join(parts, "."))
		return
	}
	c.scope.names[name] = v
}

func (c *compiler) declareVariable(name string) *variable {
	constant := c.accept("constant")
	t := c.dataType()
	if t.Family == types.AnyFamily || t.Family == types.VoidFamily || t.Family == types.UnknownFamily {
		c.failf(sqlstate.FeatureNotSupported, "variable %q has pseudo-type %s", name, t)
	}
	if c.accept("collate") {
		c.collation(t)
	}
	notNull := c.accept("not")
	if notNull {
		c.expect("null")
	}
	// The default is parsed first, so that it sees an outer variable of the same name.
	var initial *query
	if c.accept("default", ":=", "=") {
		initial = c.expression(";")
	} else if notNull {
		c.failf(sqlstate.NullValueNotAllowed, "variable %q must have a default value, since it's declared NOT NULL", name)
	}
	v := c.declare(name, t)
	v.constant, v.notNull, v.initial = constant, notNull, initial
	return v
}

func (c *compiler) collation(t *types.Type) {
	parts := c.dottedName()
	if t.Family != types.StringFamily && (t.Elem == nil || t.Elem.Family != types.StringFamily) {
		c.failf(sqlstate.DatatypeMismatch, "collations are not supported by type %s", t)
	} else if name := parts[len(parts)-1]; !tree.OrdersByBytes(name) {
		c.failf(sqlstate.FeatureNotSupported, "collation %q is not supported", name)
	}
}

// dataType parses and resolves a type, name%TYPE or table%ROWTYPE.
func (c *compiler) dataType() *types.Type {
	if parts := c.peekName(); parts != nil && matches(c.peek(2*len(parts)-1), "%") {
		c.at += 2 * len(parts)
		if c.expectOneOf("type", "rowtype") == "rowtype" {
			return c.rowType(parts)
		}
		return c.typeOf(parts)
	}
	tokens := c.until(";", "collate", "not", "=", ":=", "default", ",", ")")
	if len(tokens) == 0 {
		c.syntaxError("missing data type declaration")
	}
	return c.namedType(c.source(tokens))
}

func (c *compiler) namedType(text string) *types.Type {
	if strings.EqualFold(text, "record") {
		return types.RecordType
	}
	name, err := parser.ParseType(text)
	if c.fail(err); c.err != nil {
		return types.StringType
	}
	parser.Ints{name}.SetWidth(c.fn.def.NarrowInt)
	return c.resolved(c.cat.Type(name))
}

// resolved returns the type that the catalog has found, or a stand-in after an error.
func (c *compiler) resolved(t *types.Type, err error) *types.Type {
	if err != nil {
		c.fail(err)
		return types.StringType
	}
	return t
}

func (c *compiler) rowType(parts []string) *types.Type {
	if len(parts) > 3 {
		c.failf(sqlstate.SyntaxError, "improper relation name (too many dotted names): %s", strings.Join(parts, "."))
	}
	if c.err != nil {
		return types.StringType
	}
	parts = append(make([]string, 3-len(parts)), parts...)
	return c.resolved(c.cat.RowType(&tree.TableName{Catalog: parts[0], Schema: parts[1], Table: parts[2]}))
}

// typeOf resolves name%TYPE, where the name is a variable, a field of one or a column of a table.
func (c *compiler) typeOf(parts []string) *types.Type {
	row, last := types.RecordType, len(parts)-1
	switch r, ok := c.scope.resolve(parts); {
	case ok && r.field == "":
		return r.v.typ
	case ok:
		row = r.v.typ
	case last > 0:
		row = c.rowType(parts[:last])
	}
	if i := slices.Index(row.Labels, parts[last]); i >= 0 {
		return row.Fields[i]
	}
	c.failf(sqlstate.SyntaxError, `invalid type name "%s%%TYPE"`, strings.Join(parts, "."))
	return types.StringType
}

// initialize sets a variable to its initial value. This happens each time its block is entered.
func (f *frame) initialize(v *variable) {
	f.location = location{v.line, "during statement block local variable initialization"}
	f.values[v.slot] = value{typ: v.typ}
	if v.cursor != nil {
		f.values[v.slot].datum = types.String(v.name)
	} else if v.initial != nil {
		f.store(v, f.eval(v.initial))
	} else if v.typ.DomainID != 0 {
		f.store(v, nullValue())
	}
}
