package parser

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// ifNotExists reads IF NOT EXISTS, if it is there.
func (p *parser) ifNotExists() bool { return p.accept("if", "not", "exists") }

func (p *parser) ifExists() bool { return p.accept("if", "exists") }

// createTable reads CREATE TABLE behind the word TABLE.
func (p *parser) createTable(pos tree.Pos, temporary bool) tree.Statement {
	s := &tree.CreateTable{Pos: pos, Temporary: temporary, IfNotExists: p.ifNotExists(), Name: p.tableName()}
	if p.accept("partition", "of") {
		p.partitionOf(s)
	} else if p.isOp("(") {
		if p.namesOnly() {
			s.ColumnNames = p.columns()
		} else {
			p.at++
			for p.err == nil && !p.isOp(")") {
				p.element(s)
				if !p.acceptOp(",") {
					break
				}
			}
			p.expectOp(")")
		}
	}
	p.tableOptions(s)
	if s.ColumnNames != nil && !p.is("as") || p.is("as") {
		if s.Parents != nil || s.PartitionBy != nil {
			p.unexpected()
		}
		p.expect("as")
		s.Source = p.query()
		if p.accept("with", "no", "data") {
			s.NoData = true
		} else {
			p.accept("with", "data")
		}
	}
	return s
}

// namesOnly reports whether the parenthesis holds (a, b): columns of a CREATE TABLE AS.
func (p *parser) namesOnly() bool {
	end := int(p.tok().match)
	if end == 0 {
		return false
	}
	for i := p.at + 1; i < end; i += 2 {
		if t := p.toks[i]; t.kind != word && t.kind != quoted {
			return false
		}
		if t := p.toks[i+1]; t.kind != op || t.text != "," && i+1 != end {
			return false
		}
	}
	return end > p.at+1
}

// element reads a column, an index or a constraint of CREATE TABLE.
func (p *parser) element(s *tree.CreateTable) {
	switch pos := p.pos(); {
	case p.is("constraint"), p.is("primary", "key"), p.is("check") && p.peek(1).text == "(", p.is("foreign", "key"),
		p.is("unique") && p.peek(1).text != "index" && p.peek(1).text != "inverted", p.is("exclude") && (p.peek(1).text == "using" || p.peek(1).text == "("):
		s.Constraints = append(s.Constraints, p.constraint())
	case p.is("family") && (p.peek(1).text == "(" || p.peek(2).text == "("):
		p.at++
		f := tree.FamilyDef{}
		if !p.isOp("(") {
			f.Name = p.name()
		}
		f.Columns = p.columns()
		s.Families = append(s.Families, f)
	case p.accept("like"):
		l := &tree.LikeDef{Pos: pos, Table: p.tableName(), After: len(s.Columns)}
		for o := p.oneOf("including", "excluding"); o != ""; o = p.oneOf("including", "excluding") {
			l.Options = append(l.Options, o+" "+upper(p.label()))
		}
		s.Like = append(s.Like, l)
	case p.startsIndex():
		s.Indexes = append(s.Indexes, p.index())
	default:
		s.Columns = append(s.Columns, p.column())
	}
}

// startsIndex tells INDEX (a) and INDEX i (a) from a column whose name is index.
func (p *parser) startsIndex() bool {
	if p.is("unique") || p.is("inverted", "index") {
		return true
	}
	if !p.is("index") {
		return false
	}
	next := p.peek(1)
	if next.text == "(" {
		return true
	}
	_, isType := synonyms[next.text]
	return p.peek(2).text == "(" && !(next.kind == word && (isType || builtinWords[next.text]))
}

// index reads [UNIQUE] [INVERTED] INDEX within a table.
func (p *parser) index() *tree.IndexDef {
	d := &tree.IndexDef{Pos: p.pos()}
	d.Unique = p.accept("unique")
	d.Inverted = p.accept("inverted")
	p.expect("index")
	if !p.isOp("(") {
		d.Name = p.name()
	}
	p.indexBody(d)
	return d
}

// indexBody reads the columns of an index, and what follows them.
func (p *parser) indexBody(d *tree.IndexDef) {
	d.Columns = p.indexElems()
	for p.err == nil {
		switch {
		case p.accept("using", "hash"):
			d.Buckets = p.hashed()
		case p.is("storing"), p.is("covering"), p.is("include"):
			p.at++
			d.Storing = p.columns()
		case p.is("with") && p.peek(1).text == "(":
			p.at++
			d.Options = p.indexParameters(&d.Buckets)
		case p.is("partition"):
			d.Raw = p.raw()
		case p.is("interleave"):
			p.interleave()
		case p.accept("tablespace"):
			p.tablespace()
		case p.accept("nulls", "distinct"):
		case p.accept("nulls", "not", "distinct"):
			d.NullsNotDistinct = true
		case p.accept("where"):
			d.Predicate = p.expr()
		default:
			return
		}
	}
}

// interleave reads INTERLEAVE IN PARENT t (a), which has no effect, as in CockroachDB since 21.2: rows have a place of their own.
func (p *parser) interleave() *tree.Interleave {
	p.expect("interleave", "in", "parent")
	i := &tree.Interleave{Parent: p.tableName(), Columns: p.columns()}
	if !p.accept("cascade") {
		p.accept("restrict")
	}
	return i
}

// raw reads PARTITION BY ... and keeps the text.
func (p *parser) raw() *tree.Raw {
	r := &tree.Raw{Pos: p.pos(), What: "PARTITION BY"}
	from := p.at
	p.expect("partition", "by")
	if !p.accept("nothing") {
		for p.err == nil && !p.isOp("(") {
			if p.tok().kind == eof {
				p.unexpected()
				return r
			}
			p.at++
		}
		p.skip()
		if p.isOp("(") {
			p.skip()
		}
	}
	r.Text = p.source(from, p.at)
	return r
}

func (p *parser) indexElems() []tree.IndexElem {
	p.expectOp("(")
	var list []tree.IndexElem
	for {
		list = append(list, p.indexElem())
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp(")")
	return list
}

func (p *parser) indexElem() tree.IndexElem {
	e := tree.IndexElem{Pos: p.pos()}
	switch x := p.climb(precCollate+1, false).(type) {
	case *tree.ColumnRef:
		if len(x.Parts) == 1 {
			e.Name = x.Parts[0]
		} else {
			e.X = x
		}
	default:
		e.X = x
	}
	if p.accept("collate") {
		if e.X == nil {
			e.X = &tree.ColumnRef{Pos: e.Pos, Parts: []string{e.Name}}
		}
		e.X, e.Name = &tree.Collate{Pos: e.Pos, X: e.X, Locale: p.collation()}, ""
	}
	if t := p.tok(); t.kind == quoted || t.kind == word && t.class == tree.Plain && t.text != "nulls" && t.text != "with" {
		parts := p.dotted(2)
		e.OpClass = parts[len(parts)-1]
		p.ignore("operator class "+e.OpClass, "an index serves the operators of its column's type")
		if p.isOp("(") {
			e.Parameters = p.classParameters()
		}
	}
	if e.Desc = p.accept("desc"); !e.Desc {
		p.accept("asc")
	}
	if p.accept("nulls") {
		if e.Nulls = p.oneOf("first", "last"); e.Nulls == "" {
			p.unexpected()
		}
		if (e.Nulls == "FIRST") == e.Desc {
			p.ignore("NULLS "+e.Nulls, "an index stores NULL as the lowest value")
		}
	}
	return e
}

// tableOptions reads what follows the parentheses of CREATE TABLE.
func (p *parser) tableOptions(s *tree.CreateTable) {
	for p.err == nil {
		switch {
		case p.is("partition"):
			p.partitionBy(s)
		case p.is("interleave"):
			s.Interleave = p.interleave()
		case p.is("with") && p.peek(1).text == "(":
			p.at++
			s.Options = append(s.Options, p.storageParameters()...)
		case p.accept("locality"):
			s.Locality = p.locality()
		case p.accept("on", "commit"):
			switch {
			case p.accept("drop"):
				s.OnCommit = "DROP"
			case !p.accept("preserve", "rows"):
				p.unsupported(p.pos(), "ON COMMIT DELETE ROWS")
			}
		case p.accept("without", "oids"), p.accept("using", "heap"):
		case p.accept("tablespace"):
			p.tablespace()
		case s.Parents == nil && p.accept("inherits"):
			p.inherits(s)
		default:
			return
		}
	}
}

func (p *parser) locality() *tree.Locality {
	if p.accept("global") {
		return &tree.Locality{Kind: "GLOBAL"}
	}
	l := &tree.Locality{Kind: "TABLE"}
	p.expect("regional")
	if !p.accept("by") {
		if p.accept("in") {
			l.Region = p.textOrName()
		}
		return l
	}
	if p.accept("row") {
		l.Kind = "ROW"
		if p.accept("as") {
			l.Column = p.name()
		}
		return l
	}
	p.expect("table")
	if p.accept("in") {
		if !p.accept("primary", "region") {
			l.Region = p.textOrName()
		}
	}
	return l
}

// textOrName reads a name that may also stand in the quotes of strings: of a region or a password.
func (p *parser) textOrName() string {
	if t := *p.tok(); t.kind == param {
		p.at++
		return "$" + t.text
	}
	if p.tok().kind == str {
		return p.stringLit()
	}
	return p.name()
}

// column reads a column with its constraints.
func (p *parser) column() *tree.ColumnDef {
	c := &tree.ColumnDef{Pos: p.pos(), Name: p.name()}
	if t := p.tok(); !p.accept("with", "options") && (t.kind == quoted || t.kind == word && t.class != tree.Reserved) {
		if !columnWords[t.text] {
			c.Type = p.typeName()
		}
	}
	for p.err == nil && p.columnPart(c) {
	}
	if c.Null && c.NotNull {
		p.failAt(c.Pos, sqlstate.SyntaxError, "conflicting NULL/NOT NULL declarations for column %q", c.Name)
	}
	return c
}

// columnDefault reads the expression after DEFAULT. A COLLATE at its end belongs to the column.
func (p *parser) columnDefault(c *tree.ColumnDef) {
	c.Default = p.exprB()
	if c.Type == nil || p.matches(p.at-1, []string{")"}) {
		return
	}
	last := &c.Default
	for b, ok := (*last).(*tree.Binary); ok; b, ok = (*last).(*tree.Binary) {
		last = &b.Right
	}
	if x, ok := (*last).(*tree.Collate); ok {
		c.Type.Collate, *last = x.Locale, x.X
	} else if x, ok := (*last).(*tree.Cast); ok && x.Type != nil && x.Type.Collate != "" {
		c.Type.Collate, x.Type.Collate = x.Type.Collate, ""
	}
}

// columnWords continue a column that has no type, as in CREATE TABLE AS.
var columnWords = set(`family generated storing`)

// columnPart reads one constraint or property of a column; false if there is none left.
func (p *parser) columnPart(c *tree.ColumnDef) bool {
	pos := p.pos()
	name := ""
	if p.accept("constraint") {
		name = p.name()
	}
	switch {
	case p.accept("not", "null"):
		c.NotNull = true
	case p.accept("null"):
		c.Null = true
	case p.accept("not", "visible"):
		c.Hidden = true
	case p.accept("default"):
		if c.Default != nil {
			p.failAt(pos, sqlstate.SyntaxError, "multiple default values specified for column %q", c.Name)
		}
		p.columnDefault(c)
	case p.accept("on", "update"):
		c.OnUpdate = p.exprB()
	case p.accept("as"):
		p.computed(c)
	case p.accept("generated"):
		p.generated(c)
	case p.accept("create"):
		p.ifNotExists()
		p.expect("family")
		if p.isName() {
			c.Family = p.name()
		}
	case p.accept("compression"):
		p.compression()
	case p.accept("family"):
		c.Family = p.name()
	case p.accept("collate"):
		if c.Type != nil {
			c.Type.Collate = p.collation()
		}
	case p.is("primary"), p.is("unique"), p.is("check"), p.is("references"):
		c.Constraints = append(c.Constraints, p.columnConstraint(c.Name, name, pos))
	default:
		if name != "" {
			p.unexpected()
		}
		return false
	}
	return true
}

func (p *parser) computed(c *tree.ColumnDef) {
	p.expectOp("(")
	c.Computed = p.expr()
	p.expectOp(")")
	if c.Virtual = p.accept("virtual"); !c.Virtual {
		p.expect("stored")
	}
}

func (p *parser) generated(c *tree.ColumnDef) {
	if p.is("always", "as") && p.peek(2).text == "(" {
		p.at += 2
		p.computed(c)
		return
	}
	c.Identity, c.IdentityOpt = p.identity()
}
