package parser

import (
	"slices"
	"strings"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// create reads every CREATE.
func (p *parser) create(pos tree.Pos) tree.Statement {
	p.at++
	replace := p.accept("or", "replace")
	if p.accept("global") || p.accept("local") {
		if !p.is("temp") && !p.is("temporary") {
			p.unexpected()
		}
	}
	temporary := p.accept("temporary") || p.accept("temp")
	if p.accept("unlogged") {
		p.ignore("UNLOGGED", "all writes are replicated")
	}
	switch {
	case p.is("view"), p.is("recursive", "view"), p.is("materialized", "view"):
		return p.createView(pos, replace, temporary)
	case !temporary && (p.is("function") || p.is("procedure")):
		return p.createRoutine(pos, replace)
	case !temporary && (p.is("trigger") || p.is("constraint", "trigger")):
		return p.createTrigger(pos, replace)
	case !temporary && p.accept("aggregate"):
		return p.createAggregate(pos, replace)
	case replace:
		return p.unsupportedCreate(pos)
	case p.accept("table"):
		return p.createTable(pos, temporary)
	case p.accept("sequence"):
		s := &tree.CreateSequence{Pos: pos, Temporary: temporary, IfNotExists: p.ifNotExists(), Name: p.tableName()}
		s.Options = p.sequenceOptions()
		return s
	case temporary:
		p.unexpected()
	case p.is("index"), p.is("unique"), p.is("inverted"):
		return p.createIndex(pos)
	case p.accept("database"):
		return p.createDatabase(pos)
	case p.accept("schema"):
		return p.createSchema(pos)
	case p.accept("type"):
		return p.createType(pos)
	case p.accept("policy"):
		return p.definePolicy(pos, false)
	case p.accept("operator"):
		return p.createOperator(pos)
	case p.accept("cast"):
		return p.createCast(pos)
	case p.accept("domain"):
		return p.createDomain(pos)
	case p.is("role"), p.is("user"), p.is("group"):
		return p.role(pos, false)
	case p.accept("statistics"):
		return p.createStats(pos)
	case p.accept("collation"):
		return p.createCollation(pos)
	case p.accept("extension"):
		return p.createExtension(pos)
	}
	return p.unsupportedCreate(pos)
}

// creatable are the things that CREATE makes elsewhere; they are refused by name.
var creatable = set(`function procedure aggregate extension rule policy publication subscription foreign server cast
	collation conversion operator language event access tablespace transform text external changefeed schedule`)

func (p *parser) unsupportedCreate(pos tree.Pos) tree.Statement {
	t := p.tok()
	if t.kind != word || !creatable[t.text] {
		p.unexpected()
		return nil
	}
	return p.unsupportedObject(pos, "CREATE")
}

// longObjectKinds are the unsupported kinds of objects whose names have several words.
var longObjectKinds = []string{
	"access method", "event trigger", "external connection", "foreign data wrapper", "foreign table", "operator class", "operator family",
	"text search configuration", "text search dictionary", "text search parser", "text search template",
}

// unsupportedObject skips the rest of a statement, and names it by its verb and the kind of object that follows.
func (p *parser) unsupportedObject(pos tree.Pos, verb string) tree.Statement {
	kind := p.tok().text
	for _, long := range longObjectKinds {
		if p.is(strings.Fields(long)...) {
			kind = long
		}
	}
	what := verb + " " + upper(kind)
	for p.tok().kind != eof {
		p.at++
	}
	return &tree.Unsupported{Pos: pos, What: what}
}

func (p *parser) createView(pos tree.Pos, replace, temporary bool) tree.Statement {
	s := &tree.CreateView{Pos: pos, Replace: replace, Temporary: temporary, Materialized: p.accept("materialized")}
	recursive := p.accept("recursive")
	p.expect("view")
	s.IfNotExists = p.ifNotExists()
	s.Name = p.tableName()
	s.Columns = p.optColumns()
	if !s.Materialized && p.accept("with") {
		s.Options = p.options()
	}
	p.expect("as")
	from := p.at
	s.Query = p.query()
	if recursive {
		all := &tree.SelectCore{Items: []tree.SelectItem{{X: &tree.Star{}}}, From: []tree.TableExpr{&tree.TableRef{Name: tree.TableName{Table: s.Name.Table}}}}
		s.Query = &tree.Select{With: &tree.With{Recursive: true, CTEs: []*tree.CTE{{Name: s.Name.Table, Columns: s.Columns, Query: s.Query}}}, Body: all}
	}
	s.Text = p.source(from, p.at)
	if !s.Materialized {
		s.Options = append(s.Options, p.checkOption()...)
		return s
	}
	if s.NoData = p.accept("with", "no", "data"); !s.NoData {
		p.accept("with", "data")
	}
	return s
}

func (p *parser) refresh(pos tree.Pos) tree.Statement {
	p.expect("materialized", "view")
	concurrently := p.accept("concurrently")
	if concurrently {
		p.ignore("CONCURRENTLY", "readers may have to wait for the refresh")
	}
	s := &tree.Refresh{Pos: pos, Name: p.tableName(), Concurrently: concurrently}
	if s.NoData = p.accept("with", "no", "data"); !s.NoData {
		p.accept("with", "data")
	}
	return s
}

func (p *parser) createIndex(pos tree.Pos) tree.Statement {
	s := &tree.CreateIndex{Pos: pos}
	s.IndexDef.Pos = p.pos()
	s.Unique = p.accept("unique")
	s.Inverted = p.accept("inverted")
	p.expect("index")
	s.Concurrently = p.accept("concurrently")
	s.IfNotExists = p.ifNotExists()
	if !p.is("on") || s.IfNotExists {
		s.Name = p.name()
	}
	p.expect("on")
	s.Table = p.relationName()
	if p.accept("using") {
		s.Method = p.name()
		s.Inverted = s.Inverted || s.Method == "gin"
		if s.Method != "gin" && s.Method != "btree" {
			p.ignore("USING "+s.Method, "the index is an ordered one")
		}
	}
	p.indexBody(&s.IndexDef)
	return s
}

func (p *parser) createDatabase(pos tree.Pos) tree.Statement {
	s := &tree.CreateDatabase{Pos: pos, IfNotExists: p.ifNotExists(), Name: p.name()}
	p.accept("with")
	for p.err == nil && p.tok().kind != eof {
		r := s.Regions
		if r == nil {
			r = &tree.Regions{}
		}
		switch {
		case p.accept("primary", "region"):
			p.acceptOp("=")
			r.Primary = p.textOrName()
		case p.accept("regions"), p.accept("region"):
			p.acceptOp("=")
			r.Names = append(r.Names, p.textOrName())
			for p.acceptOp(",") {
				r.Names = append(r.Names, p.textOrName())
			}
		case p.accept("survive"):
			r.Survive = p.survive()
		case p.accept("placement"):
			r.Placement = p.placement()
		default:
			s.Options = append(s.Options, p.databaseOption())
			continue
		}
		s.Regions = r
	}
	return s
}

// survive reads ZONE FAILURE or REGION FAILURE.
func (p *parser) survive() string {
	p.acceptOp("=")
	what := p.oneOf("zone", "region")
	if what == "" {
		p.unexpected()
	}
	p.expect("failure")
	return what
}

func (p *parser) createSchema(pos tree.Pos) tree.Statement {
	s := &tree.CreateSchema{Pos: pos, IfNotExists: p.ifNotExists()}
	if !p.is("authorization") {
		parts := p.dotted(2)
		s.Name = parts[len(parts)-1]
		if len(parts) > 1 {
			s.Catalog = parts[0]
		}
	}
	if p.accept("authorization") {
		s.Owner = p.roleName()
		if s.Name == "" {
			s.Name = s.Owner
		}
	}
	return s
}

func (p *parser) createType(pos tree.Pos) tree.Statement {
	s := &tree.CreateType{Pos: pos, IfNotExists: p.ifNotExists(), Name: p.tableName()}
	if p.matches(p.at, []string{"as", "("}) {
		p.at++
		return p.createComposite(&tree.CreateComposite{Pos: pos, IfNotExists: s.IfNotExists, Name: s.Name})
	}
	if p.accept("as", "range") {
		return p.createRange(&tree.CreateRange{Pos: pos, IfNotExists: s.IfNotExists, Name: s.Name})
	}
	if !p.accept("as", "enum") {
		p.unsupported(p.pos(), "CREATE TYPE of a base type")
	}
	p.expectOp("(")
	s.Labels = []string{}
	for p.err == nil && !p.isOp(")") {
		s.Labels = append(s.Labels, p.stringLit())
		if !p.acceptOp(",") {
			break
		}
	}
	p.expectOp(")")
	return s
}

func (p *parser) createExtension(pos tree.Pos) tree.Statement {
	s := &tree.CreateExtension{Pos: pos, IfNotExists: p.ifNotExists(), Name: p.name()}
	p.accept("with")
	for p.err == nil {
		switch {
		case p.accept("schema"):
			s.Schema = p.name()
		case p.accept("version"):
			s.Version = p.textOrName()
		case !p.accept("cascade"): // no extension requires another
			return s
		}
	}
	return s
}

func (p *parser) createCollation(pos tree.Pos) tree.Statement {
	s := &tree.CreateCollation{Pos: pos, IfNotExists: p.ifNotExists(), Name: p.tableName()}
	if p.accept("from") {
		s.Options = []tree.Option{{Name: "from", Value: p.collation()}}
	} else {
		s.Options = p.options()
	}
	return s
}

func (p *parser) createStats(pos tree.Pos) tree.Statement {
	s := &tree.CreateStats{Pos: pos}
	if t := p.tok(); t.kind == quoted && t.text == "" { // statistics need no name
		p.at++
	} else if !p.is("on") && !p.is("from") {
		s.Name = p.name()
	}
	if p.accept("on") {
		if p.isOp("(") {
			s.Columns = p.columns()
		} else {
			s.Columns = p.names()
		}
	}
	p.expect("from")
	if p.isOp("[") {
		s.Table = p.insertTarget()
	} else {
		s.Table = p.tableName()
	}
	s.AsOf = p.asOf()
	if p.accept("with", "options") {
		for p.err == nil && p.tok().kind != eof {
			if p.is("as", "of") {
				s.AsOf = p.asOf()
				continue
			}
			o := p.option()
			s.Options = append(s.Options, o)
			p.ignore("option "+o.Name, "statistics are always collected in the same way")
		}
	}
	return s
}

// droppable are the things that DROP knows, the longer names first.
var droppable = []struct {
	words []string
	kind  string
}{
	{[]string{"materialized", "view"}, "MATERIALIZED VIEW"}, {[]string{"table"}, "TABLE"}, {[]string{"view"}, "VIEW"},
	{[]string{"sequence"}, "SEQUENCE"}, {[]string{"index"}, "INDEX"}, {[]string{"schema"}, "SCHEMA"}, {[]string{"database"}, "DATABASE"},
	{[]string{"type"}, "TYPE"}, {[]string{"role"}, "ROLE"}, {[]string{"user"}, "USER"}, {[]string{"group"}, "ROLE"},
	{[]string{"extension"}, "EXTENSION"}, {[]string{"domain"}, "DOMAIN"}, {[]string{"collation"}, "COLLATION"},
}

func (p *parser) drop(pos tree.Pos) tree.Statement {
	if p.at++; p.isRoutineKind() || p.is("aggregate") || p.is("operator") || p.is("cast") {
		return p.dropRoutine(pos)
	}
	if p.accept("policy") {
		return p.dropPolicy(pos)
	}
	if p.accept("trigger") {
		return p.dropTrigger(pos)
	}
	s := &tree.Drop{Pos: pos}
	for _, d := range droppable {
		if p.accept(d.words...) {
			s.Kind = d.kind
			break
		}
	}
	if s.Kind == "" {
		if t := p.tok(); t.kind == word && (creatable[t.text] || t.text == "owned" || t.text == "statistics") {
			return p.unsupportedObject(pos, "DROP")
		}
		p.unexpected()
		return s
	}
	s.Concurrently = s.Kind == "INDEX" && p.accept("concurrently")
	s.IfExists = p.ifExists()
	for p.err == nil {
		p.dropped(s)
		if !p.acceptOp(",") {
			break
		}
	}
	s.Behavior = p.oneOf("cascade", "restrict")
	return s
}

// dropped reads one name of a DROP.
func (p *parser) dropped(s *tree.Drop) {
	switch s.Kind {
	case "ROLE", "USER":
		at := p.pos()
		s.Names = append(s.Names, tree.TableName{Pos: at, Table: p.roleName()})
	case "INDEX":
		n, index := p.indexName()
		s.Names = append(s.Names, n)
		s.Indexes = append(s.Indexes, index)
	default:
		s.Names = append(s.Names, p.tableName())
	}
}

// indexName reads table@index, or the name of an index alone: then it stands in the place of the table's, and index is "".
func (p *parser) indexName() (table tree.TableName, index string) {
	n := p.tableName()
	if p.acceptOp("@") {
		if p.accept("primary") {
			return n, "primary"
		}
		return n, p.name()
	}
	return n, ""
}

// roleName reads the name of a role. A string is one too, in CockroachDB.
func (p *parser) roleName() string {
	t := *p.tok()
	switch {
	case t.kind == str:
		p.at++
		return t.text
	case p.accept("current_user"), p.accept("session_user"), p.accept("current_role"):
		return t.text
	case t.kind == param:
		p.at++
		return "$" + t.text // no role has such a name: EXECUTE puts the right one here
	}
	return p.name()
}

// role reads CREATE and ALTER ROLE, USER and GROUP.
func (p *parser) role(pos tree.Pos, alter bool) tree.Statement {
	s := &tree.CreateRole{Pos: pos, Alter: alter, User: p.is("user")}
	p.at++
	if alter {
		s.IfExists = p.ifExists()
	} else {
		s.IfNotExists = p.ifNotExists()
	}
	s.Name = p.roleName()
	if alter && p.accept("in", "database") {
		s.Database = p.name()
	}
	if alter && (s.Database != "" || p.is("set") || p.is("reset")) {
		s.Set = p.storedSetting()
		return s
	}
	p.accept("with")
	for p.err == nil && p.tok().kind != eof {
		o := tree.Option{Name: p.label()}
		switch o.Name {
		case "password":
			o = p.password(s)
		case "encrypted":
			p.expect("password")
			o = p.password(s)
		case "valid":
			p.expect("until")
			o.Name = "valid until"
			if !p.accept("null") {
				if o.Value = p.stringLit(); o.Value == "" {
					p.failAt(pos, sqlstate.InvalidDatetimeFormat, `invalid input syntax for type timestamp with time zone: ""`)
				}
			}
		case "connection":
			p.expect("limit")
			o = tree.Option{Name: "connection limit", Value: p.optionValue()}
		case "in":
			if alter || p.oneOf("role", "group") == "" {
				p.unexpected()
			}
			s.InRoles = p.roleNames()
			continue
		case "set", "reset", "rename", "admin", "role", "user", "sysid", "add", "drop":
			p.unsupported(pos, "ROLE ... "+upper(o.Name))
		case "for":
			p.at--
			p.unexpected()
		default:
			if !roleOptions[o.Name] {
				p.at--
				p.failAt(p.pos(), sqlstate.SyntaxError, "unrecognized role option %q", o.Name)
			}
		}
		s.Options = append(s.Options, o)
	}
	return s
}

var roleOptions = set(`login nologin superuser nosuperuser createdb nocreatedb createrole nocreaterole inherit noinherit replication
	noreplication bypassrls nobypassrls createlogin nocreatelogin controljob nocontroljob controlchangefeed nocontrolchangefeed
	viewactivity noviewactivity cancelquery nocancelquery modifyclustersetting nomodifyclustersetting sqllogin nosqllogin`)

// comment reads COMMENT ON.
func (p *parser) comment(pos tree.Pos) tree.Statement {
	p.at++
	p.expect("on")
	s := &tree.CommentOn{Pos: pos, Kind: p.oneOf("table", "column", "database", "index", "schema", "constraint", "trigger", "view", "sequence", "extension", "type", "domain")}
	if s.Kind == "" && p.accept("materialized", "view") {
		s.Kind = "MATERIALIZED VIEW"
	}
	if s.Kind == "" {
		if s.Kind = p.oneOf("policy"); s.Kind == "" {
			s.Kind = p.routineKind()
		}
	}
	switch s.Kind {
	case "FUNCTION", "PROCEDURE", "ROUTINE", "AGGREGATE", "OPERATOR", "CAST":
		s.Routine = p.objectRef(s.Kind)
	case "":
		p.unsupported(p.pos(), "COMMENT ON "+upper(p.tok().text))
	case "INDEX":
		n, index := p.indexName()
		s.Name, s.Index = slices.DeleteFunc([]string{n.Catalog, n.Schema, n.Table}, func(part string) bool { return part == "" }), index
	case "CONSTRAINT", "TRIGGER", "POLICY":
		s.Name = []string{p.name()}
		p.expect("on")
		s.Name = append(s.Name, p.dotted(3)...)
	default:
		s.Name = p.dotted(4)
	}
	p.expect("is")
	if !p.accept("null") {
		text := p.stringLit()
		s.Text = &text
	}
	return s
}
