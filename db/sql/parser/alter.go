package parser

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// alter reads every ALTER.
func (p *parser) alter(pos tree.Pos) tree.Statement {
	p.at++
	switch {
	case p.accept("table"):
		return p.alterTable(pos, "TABLE")
	case p.accept("index"):
		return p.alterTable(pos, "INDEX")
	case p.accept("view"):
		return p.alterTable(pos, "VIEW")
	case p.accept("materialized", "view"):
		return p.alterTable(pos, "MATERIALIZED VIEW")
	case p.accept("sequence"):
		return p.alterTable(pos, "SEQUENCE")
	case p.accept("database"):
		return p.alterDatabase(pos)
	case p.accept("schema"):
		s := &tree.AlterSchema{Pos: pos, Name: p.tableName()}
		if p.accept("rename", "to") {
			s.Rename = p.name()
		} else {
			p.expect("owner", "to")
			s.Owner = p.roleName()
		}
		return s
	case p.accept("trigger"):
		return p.alterTrigger(pos)
	case p.accept("type"):
		return p.alterType(pos)
	case p.accept("collation"):
		return p.alterCollation(pos)
	case p.accept("domain"):
		return p.alterDomain(pos)
	case p.accept("policy"):
		return p.definePolicy(pos, true)
	case p.accept("default", "privileges"):
		return p.alterDefaultPrivileges(pos)
	case p.isRoutineKind(), p.is("aggregate"), p.is("operator"):
		return p.alterRoutine(pos)
	case p.is("role"), p.is("user"), p.is("group"):
		return p.role(pos, true)
	case p.accept("range"):
		s := &tree.ConfigureZone{Pos: pos, Kind: "RANGE", Name: tree.TableName{Pos: p.pos(), Table: p.label()}}
		p.zone(s)
		return s
	case p.accept("partition"):
		s := &tree.ConfigureZone{Pos: pos, Kind: "PARTITION", Index: p.name()}
		p.expect("of")
		if !p.accept("table") {
			p.expect("index")
		}
		s.Name = p.tableName()
		s.Of = p.ofIndex()
		p.zone(s)
		return s
	}
	if t := p.tok(); t.kind == word && (creatable[t.text] || t.text == "default" || t.text == "system") {
		return p.unsupportedObject(pos, "ALTER")
	}
	p.unexpected()
	return nil
}

func (p *parser) alterCollation(pos tree.Pos) tree.Statement {
	s := &tree.AlterCollation{Pos: pos, Name: p.tableName()}
	if !p.accept("owner", "to") {
		p.unsupported(pos, "ALTER COLLATION other than OWNER TO")
	}
	s.Owner = p.roleName()
	return s
}

// zone reads CONFIGURE ZONE.
func (p *parser) zone(s *tree.ConfigureZone) {
	p.expect("configure", "zone")
	if p.accept("discard") {
		s.Discard = true
		return
	}
	p.expect("using")
	if p.accept("default") {
		return
	}
	for p.err == nil {
		o := tree.Option{Name: p.label()}
		for p.acceptOp(".") {
			o.Name += "." + p.label()
		}
		p.expectOp("=")
		if p.accept("copy", "from", "parent") {
			o.Value = "copy from parent"
		} else {
			o.Value = p.optionValue()
		}
		s.Options = append(s.Options, o)
		if !p.acceptOp(",") {
			return
		}
	}
}

func (p *parser) alterTable(pos tree.Pos, kind string) tree.Statement {
	s := &tree.AlterTable{Pos: pos, Kind: kind, IfExists: p.ifExists()}
	if kind == "INDEX" {
		s.Name, s.Index = p.indexName()
	} else {
		s.Name = p.relationName()
	}
	if p.is("configure") {
		s.Name.Only = false // zones never apply to children
		z := &tree.ConfigureZone{Pos: pos, Kind: kind, Name: s.Name, Index: s.Index}
		p.zone(z)
		return z
	}
	if kind == "SEQUENCE" && !p.is("rename") && !p.is("owner") && !p.is("set", "schema") {
		at := p.pos()
		o := p.sequenceOptions()
		s.Commands = []tree.AlterCommand{&tree.SetOptions{Pos: at, Sequence: &o}}
		return s
	}
	for p.err == nil {
		s.Commands = append(s.Commands, p.command(s))
		if !p.acceptOp(",") {
			break
		}
	}
	return s
}

// command reads one command of ALTER TABLE.
func (p *parser) command(s *tree.AlterTable) tree.AlterCommand {
	if c := p.securityCommand(s); c != nil {
		return c
	}
	pos := p.pos()
	switch {
	case p.accept("add"):
		return p.add(pos)
	case p.accept("drop"):
		return p.dropPart(pos)
	case p.accept("alter", "primary", "key"):
		p.expect("using", "columns")
		return p.alterPrimaryKey(pos)
	case p.accept("alter", "constraint"):
		d := &tree.ConstraintDef{Pos: pos, Kind: "FOREIGN KEY", Name: p.name()}
		p.constraintState(d)
		return &tree.AlterConstraint{Pos: pos, Name: d.Name, Deferrable: d.Deferrable}
	case p.accept("alter"):
		p.accept("column")
		return p.alterColumn(pos)
	case p.accept("rename"):
		return p.rename(pos)
	case p.is("enable"), p.is("disable"):
		return p.enable(pos)
	case p.accept("validate"):
		p.expect("constraint")
		return &tree.ValidateConstraint{Pos: pos, Name: p.name()}
	case p.accept("set", "schema"):
		return &tree.SetSchema{Pos: pos, Schema: p.name()}
	case p.accept("set", "locality"):
		return &tree.SetLocality{Pos: pos, Locality: p.locality()}
	case p.is("set") && p.peek(1).text == "(", p.is("reset") && p.peek(1).text == "(":
		reset := p.is("reset")
		p.at++
		o := &tree.SetOptions{Pos: pos, Options: p.storageParameters()}
		if reset {
			for i := range o.Options {
				o.Options[i].Value = ""
			}
		}
		return o
	case p.accept("owner", "to"):
		return &tree.SetOwner{Pos: pos, Owner: p.roleName()}
	case p.is("split"), p.is("unsplit"):
		return p.split(pos)
	case p.accept("scatter"):
		c := &tree.Scatter{Pos: pos}
		if p.accept("from") {
			c.From = p.keyValues()
			p.expect("to")
			c.To = p.keyValues()
		}
		return c
	case p.accept("experimental_relocate"), p.accept("testing_relocate"), p.accept("relocate"):
		return &tree.Relocate{Pos: pos, Lease: p.oneOf("lease", "voters") == "LEASE", Rows: p.query()}
	case p.accept("inject", "statistics"):
		return &tree.InjectStatistics{Pos: pos, JSON: p.expr()}
	}
	return p.otherCommand(s)
}

// otherCommand parses the commands about hierarchies and logging, and refuses all others.
func (p *parser) otherCommand(s *tree.AlterTable) tree.AlterCommand {
	pos := p.pos()
	if c := p.hierarchyCommand(s); c != nil {
		return c
	}
	if c := p.tuneTable(); c != nil {
		return c
	}
	if p.accept("set", "logged") {
		return &tree.SetLogged{Pos: pos, Logged: true}
	}
	if p.accept("set", "unlogged") {
		p.ignore("SET UNLOGGED", "all tables are replicated and durable")
		return &tree.SetLogged{Pos: pos}
	}
	if t := p.tok(); t.kind == word && alterable[t.text] {
		p.unsupported(pos, "ALTER "+s.Kind+" ... "+upper(t.text))
	}
	p.unexpected()
	return nil
}

func (p *parser) alterPrimaryKey(pos tree.Pos) tree.AlterCommand {
	c := &tree.AlterPrimaryKey{Pos: pos, Columns: p.indexElems()}
	if p.accept("using", "hash") {
		if c.Sharded, c.Buckets = true, p.hashed(); p.accept("with") {
			p.indexParameters(&c.Buckets)
		}
	}
	if p.is("interleave") {
		p.interleave()
	}
	return c
}

// keyValues reads values in parentheses.
func (p *parser) keyValues() []tree.Expr {
	p.expectOp("(")
	list := p.exprs()
	p.expectOp(")")
	return list
}

// alterable begin commands of ALTER TABLE that are refused by name.
var alterable = set(`partition experimental_audit`)

func (p *parser) add(pos tree.Pos) tree.AlterCommand {
	switch {
	case p.is("constraint"), p.is("primary"), p.is("unique"), p.is("check") && p.peek(1).text == "(", p.is("foreign"), p.is("exclude"):
		c := &tree.AddConstraint{Pos: pos}
		if p.is("constraint", "if", "not", "exists") {
			at := p.pos()
			p.at += 4
			c.IfNotExists = true
			name := p.name()
			c.Constraint = p.constraint()
			c.Constraint.Name, c.Constraint.Pos = name, at
			return c
		}
		c.Constraint = p.constraint()
		return c
	}
	p.accept("column")
	exists := p.ifNotExists()
	return &tree.AddColumn{Pos: pos, IfNotExists: exists, Column: p.column()}
}

func (p *parser) dropPart(pos tree.Pos) tree.AlterCommand {
	if p.accept("constraint") {
		c := &tree.DropConstraint{Pos: pos, IfExists: p.ifExists(), Name: p.name()}
		c.Behavior = p.oneOf("cascade", "restrict")
		return c
	}
	p.accept("column")
	c := &tree.DropColumn{Pos: pos, IfExists: p.ifExists(), Name: p.name()}
	c.Behavior = p.oneOf("cascade", "restrict")
	return c
}

func (p *parser) alterColumn(pos tree.Pos) tree.AlterCommand {
	c := &tree.AlterColumn{Pos: pos, Name: p.name()}
	switch {
	case p.accept("set", "default"):
		c.Action, c.Value = "SET DEFAULT", p.expr()
	case p.accept("add", "generated"):
		c.Action = "ADD IDENTITY"
		c.Identity, c.Sequence = p.identity()
	case p.accept("drop", "identity"):
		c.Action, c.IfExists = "DROP IDENTITY", p.ifExists()
	case p.altersIdentity():
		p.alterIdentity(c)
	case p.accept("set", "on", "update"):
		c.Action, c.Value = "SET ON UPDATE", p.expr()
	case p.is("set", "data", "type"), p.is("type"):
		if !p.accept("type") {
			p.at += 3
		}
		c.Action, c.Type = "TYPE", p.typeName()
		if p.accept("using") {
			c.Using = p.expr()
		}
	case p.accept("set", "statistics"):
		c.Action = "SET STATISTICS"
		p.integer()
		p.ignore(c.Action, "all histograms have the same number of buckets")
	case (p.is("set") || p.is("reset")) && p.peek(1).text == "(":
		p.at++
		c.Action = "SET OPTIONS"
		for _, o := range p.options() {
			if o.Name != "n_distinct" && o.Name != "n_distinct_inherited" {
				p.failAt(pos, sqlstate.InvalidParameterValue, "unrecognized parameter %q", o.Name)
			}
			p.ignore(o.Name, "use INJECT STATISTICS to override estimates")
		}
	case p.accept("drop", "expression"):
		c.Action = "DROP STORED"
	case p.accept("set", "compression"):
		c.Action = "SET STORAGE"
		p.compression()
	case p.accept("set", "storage"):
		c.Action = "SET STORAGE"
		p.name()
		p.ignore(c.Action, "values are stored in their rows")
	default:
		for _, a := range [][]string{{"drop", "default"}, {"set", "not", "null"}, {"drop", "not", "null"}, {"drop", "stored"},
			{"set", "visible"}, {"set", "not", "visible"}, {"drop", "on", "update"}} {
			if p.is(a...) {
				p.at += len(a)
				c.Action = upper(join(a))
				return c
			}
		}
		p.unexpected()
	}
	return c
}

func (p *parser) rename(pos tree.Pos) tree.AlterCommand {
	r := &tree.Rename{Pos: pos}
	if p.accept("to") {
		n := p.tableName()
		r.To, r.New = n.Table, &n
		return r
	}
	r.What = p.oneOf("constraint", "column")
	if r.What == "" {
		r.What = "COLUMN"
	}
	r.From = p.name()
	p.expect("to")
	r.To = p.name()
	return r
}

func (p *parser) split(pos tree.Pos) tree.AlterCommand {
	s := &tree.SplitAt{Pos: pos, Unsplit: p.accept("unsplit")}
	if !s.Unsplit {
		p.accept("split")
	} else {
		p.ignore("UNSPLIT", "small ranges merge automatically")
	}
	if s.Unsplit && p.accept("all") {
		s.All = true
		return s
	}
	p.expect("at")
	s.Rows = p.query()
	if p.accept("with", "expiration") {
		s.Expires = p.expr()
		p.ignore("WITH EXPIRATION", "small ranges merge automatically")
	}
	return s
}

func (p *parser) alterDatabase(pos tree.Pos) tree.Statement {
	at := p.pos()
	s := &tree.AlterDatabase{Pos: pos, Name: p.name()}
	switch {
	case p.accept("rename", "to"):
		s.Rename = p.name()
	case p.accept("owner", "to"):
		s.Owner = p.roleName()
	case p.accept("add", "region"):
		s.Optional = p.ifNotExists()
		s.AddRegion = p.textOrName()
	case p.accept("drop", "region"):
		s.Optional = p.ifExists()
		s.DropRegion = p.textOrName()
	case p.accept("set", "primary", "region"), p.accept("primary", "region"):
		p.acceptOp("=")
		s.Primary = p.textOrName()
	case p.accept("survive"):
		s.Survive = p.survive()
	case p.accept("placement"):
		s.Placement = p.placement()
	case p.is("configure"):
		z := &tree.ConfigureZone{Pos: pos, Kind: "DATABASE", Name: tree.TableName{Pos: at, Table: s.Name}}
		p.zone(z)
		return z
	case p.is("set"), p.is("reset"):
		s.Set = p.storedSetting()
	default:
		p.unexpected()
	}
	return s
}

func (p *parser) alterType(pos tree.Pos) tree.Statement {
	s := &tree.AlterType{Pos: pos, Name: p.tableName()}
	switch {
	case p.matches(p.at, []string{"_", "attribute"}):
		return p.alterComposite(&tree.AlterComposite{Pos: pos, Name: s.Name})
	case p.accept("add", "value"):
		s.Action = "ADD VALUE"
		s.IfNotExists = p.ifNotExists()
		s.Value = p.stringLit()
		if p.accept("before") {
			s.Before = p.stringLit()
		} else if p.accept("after") {
			s.After = p.stringLit()
		}
	case p.accept("rename", "value"):
		s.Action, s.Value = "RENAME VALUE", p.stringLit()
		p.expect("to")
		s.New = p.stringLit()
	case p.accept("rename", "to"):
		s.Action, s.New = "RENAME TO", p.name()
	case p.accept("set", "schema"):
		s.Action, s.New = "SET SCHEMA", p.name()
	case p.accept("owner", "to"):
		s.Action, s.New = "OWNER TO", p.roleName()
	default:
		p.unexpected()
	}
	return s
}
