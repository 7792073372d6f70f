package plpgsql

import (
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// variable is the declaration of a variable. Each call stores its value in frame.values[slot].
type variable struct {
	name string
	slot int
	// typ is the declared type. A record takes the type of each row that is assigned to it.
	typ               *types.Type
	constant, notNull bool
	line              int
	initial           *query
	cursor            *boundCursor
}

// scope holds the names of a block, a loop or the parameter list.
type scope struct {
	parent *scope
	label  string
	loop   bool
	names  map[string]*variable
}

// reference is a variable or, if field is not empty, a field of it.
type reference struct {
	v     *variable
	field string
}

func isComposite(t *types.Type) bool { return t.Family == types.TupleFamily }

func (c *compiler) openScope(label string, loop bool) *scope {
	c.scope = &scope{parent: c.scope, label: label, loop: loop, names: map[string]*variable{}}
	return c.scope
}

func (c *compiler) closeScope() { c.scope = c.scope.parent }

// declare adds a variable to the current scope.
func (c *compiler) declare(name string, t *types.Type) *variable {
	v := &variable{name: name, slot: len(c.fn.variables), typ: t}
	c.fn.variables = append(c.fn.variables, v)
	c.scope.names[name] = v
	return v
}

// lookup returns the variable that a dotted name starts with, optionally qualified by a label, and
// the remaining parts. Only a composite variable can be followed by more parts.
func (s *scope) lookup(parts []string) (*variable, []string) {
	for ; s != nil && len(parts) > 0; s = s.parent {
		if v := s.names[parts[0]]; v != nil && (len(parts) == 1 || isComposite(v.typ)) {
			return v, parts[1:]
		}
		if len(parts) > 1 && s.label == parts[0] {
			if v := s.names[parts[1]]; v != nil && (len(parts) == 2 || isComposite(v.typ)) {
				return v, parts[2:]
			}
		}
	}
	return nil, nil
}

// resolve returns the variable or field that a name in SQL refers to.
func (s *scope) resolve(parts []string) (reference, bool) {
	v, rest := s.lookup(parts)
	return reference{v, strings.Join(rest, "")}, v != nil && len(rest) <= 1
}

// label parses an optional <<label>>.
func (c *compiler) label() string {
	if !c.accept("<<") {
		return ""
	}
	name := c.identifier()
	c.expect(">>")
	return name
}

// endLabel parses the optional label after END.
func (c *compiler) endLabel(start string) {
	if !isIdentifier(c.peek(0)) {
		return
	}
	if end := c.identifier(); start == "" {
		c.failf(sqlstate.SyntaxError, "end label %q specified for unlabeled block", end)
	} else if end != start {
		c.failf(sqlstate.SyntaxError, "end label %q differs from block's label %q", end, start)
	}
}
