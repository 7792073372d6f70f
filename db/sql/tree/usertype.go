package tree

// CreateComposite is CREATE TYPE ... AS (attributes). Each attribute has only a name and a type.
type CreateComposite struct {
	Pos
	IfNotExists bool
	Name        TableName
	Attributes  []*ColumnDef
}

// AlterComposite is ALTER TYPE with ADD, DROP, ALTER or RENAME ATTRIBUTE. The commands are those that
// ALTER TABLE has for columns.
type AlterComposite struct {
	Pos
	Name     TableName
	Commands []AlterCommand
}

// CreateDomain is CREATE DOMAIN.
type CreateDomain struct {
	Pos
	Name    TableName
	Base    *TypeName
	Default Expr // may be nil
	NotNull bool
	Checks  []*ConstraintDef
}

// AlterDomain is ALTER DOMAIN. The command is the one of ALTER TABLE with the same effect; an
// AlterColumn has no name.
type AlterDomain struct {
	Pos
	Name    TableName
	Command AlterCommand
}

// userType writes the statements of this file, and reports whether n is one of them.
func (p *printer) userType(n Node) bool {
	switch s := n.(type) {
	case *CreateComposite:
		p.put("CREATE TYPE ", exists(s.IfNotExists, true), s.Name, " AS (")
		each(p, s.Attributes, func(a *ColumnDef) { p.put(a) })
		p.put(")")
	case *AlterComposite:
		p.put("ALTER TYPE ", s.Name, " ")
		each(p, s.Commands, p.attributeCommand)
	case *CreateDomain:
		p.put("CREATE DOMAIN ", s.Name, " AS ", s.Base, when(s.NotNull, " NOT NULL"))
		if s.Default != nil {
			p.put(" DEFAULT (", s.Default, ")")
		}
		for _, k := range s.Checks {
			p.put(" ", k)
		}
	case *AlterDomain:
		p.put("ALTER DOMAIN ", s.Name, " ")
		c, ok := s.Command.(*AlterColumn)
		if !ok {
			p.put(s.Command)
		} else if p.put(c.Action); c.Value != nil {
			p.put(" ", c.Value)
		}
	default:
		return false
	}
	return true
}

func (p *printer) attributeCommand(c AlterCommand) {
	switch c := c.(type) {
	case *AddColumn:
		p.put("ADD ATTRIBUTE ", c.Column)
	case *DropColumn:
		p.put("DROP ATTRIBUTE ", exists(c.IfExists, false), name(c.Name))
	case *AlterColumn:
		p.put("ALTER ATTRIBUTE ", name(c.Name), " TYPE ", c.Type)
	case *Rename:
		p.put("RENAME ATTRIBUTE ", name(c.From), " TO ", name(c.To))
	}
}
