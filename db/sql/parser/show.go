package parser

import (
	"strconv"

	"simulacrum/db/sql/tree"
)

// showLists are the forms of SHOW that take nothing but FROM, WITH COMMENT and the like.
var showLists = map[string]string{
	"databases": "DATABASES", "schemas": "SCHEMAS", "tables": "TABLES", "sequences": "SEQUENCES", "types": "TYPES", "enums": "ENUMS",
	"users": "USERS", "roles": "ROLES", "sessions": "SESSIONS", "queries": "QUERIES", "statements": "QUERIES", "jobs": "JOBS",
	"regions": "REGIONS", "locality": "LOCALITY", "functions": "FUNCTIONS", "transactions": "TRANSACTIONS", "schedules": "SCHEDULES",
	"indexes": "INDEXES", "index": "INDEXES", "keys": "KEYS", "columns": "COLUMNS", "constraints": "CONSTRAINTS", "constraint": "CONSTRAINTS",
	"partitions": "PARTITIONS", "statistics": "STATISTICS", "savepoint": "SAVEPOINT", "views": "VIEWS",
}

// showObjects are those of them whose FROM names a table.
var showObjects = set(`INDEXES COLUMNS CONSTRAINTS PARTITIONS KEYS`)

// show reads every SHOW.
func (p *parser) show(pos tree.Pos) tree.Statement {
	p.at++
	s := &tree.Show{Pos: pos}
	for p.is("experimental") || p.is("all") && p.peek(1).kind == word && (p.is("all", "local") || p.is("all", "cluster", "sessions") || p.is("all", "cluster", "queries") || p.peek(1).text == "queries" || p.peek(1).text == "sessions" || p.peek(1).text == "statements") {
		s.Options = append(s.Options, upper(p.label()))
	}
	if next := p.peek(1).text; (p.is("cluster") || p.is("local")) && (next == "queries" || next == "sessions" || next == "statements") {
		s.Options = append(s.Options, upper(p.label()))
	}
	p.accept("session")
	t := *p.tok()
	switch {
	case p.accept("cluster", "setting"):
		s.Cluster = true
		s.Name = p.variable()
		return s
	case p.accept("cluster", "settings"), p.accept("all", "cluster", "settings"), p.accept("public", "cluster", "settings"):
		s.What = "CLUSTER SETTINGS"
		return s

	case p.accept("transaction", "status"):
		s.What = "TRANSACTION STATUS"
		return s
	case p.accept("transaction", "priority"):
		s.Name = "transaction_priority"
		return s
	case p.accept("create"):
		p.showCreate(s)
		return s
	case p.accept("grants"):
		p.showGrants(s)
		return s
	case p.is("range"), p.is("ranges"), p.is("experimental_ranges"):
		p.showRanges(s)
		return s
	case p.is("zone"), p.is("all", "zone"):
		p.showZone(s)
		return s
	case p.accept("keys", "from", "table"): // the entries of all indexes as they are stored
		s.What = "KEYS"
		name := p.tableName()
		s.Table = &name
		if p.acceptOp("@") {
			s.Index = p.name()
		}
		return s
	case p.accept("histogram"):
		s.What, s.Name = "HISTOGRAM", strconv.FormatInt(p.integer(), 10)
		return s
	case p.accept("syntax"):
		s.What, s.Name = "SYNTAX", p.stringLit()
		return s
	case p.is("fingerprints"), p.is("experimental_fingerprints"), p.is("experimental_replica"), p.is("trace"), p.is("kv", "trace"), p.is("backup"), p.is("compact"):
		p.unsupported(pos, "SHOW "+upper(t.text))
	}
	if p.showRegions(s) {
		return s
	}
	if what, ok := showLists[t.text]; ok && t.kind == word {
		p.at++
		s.What = what
		p.showList(s)
		return s
	}
	s.Name = p.variable()
	if s.Name == "time zone" {
		s.Name = "timezone"
	}
	return s
}

// showList reads what follows SHOW TABLES and its like.
func (p *parser) showList(s *tree.Show) {
	if s.What == "KEYS" && !p.is("from", "table") { // CockroachDB's other word for indexes
		s.What = "INDEXES"
	}
	if s.What == "SAVEPOINT" {
		p.expect("status")
		s.What = "SAVEPOINT STATUS"
		return
	}
	if s.What == "STATISTICS" && p.accept("using", "json") {
		s.Options = append(s.Options, "USING JSON")
	}
	if p.accept("from") || p.accept("in") || p.accept("for") {
		switch {
		case showObjects[s.What], s.What == "STATISTICS":
			if s.What != "STATISTICS" {
				if p.accept("database") {
					s.On = "DATABASE"
				} else {
					p.accept("table")
				}
			} else {
				p.expect("table")
			}
			n, index := p.tableName(), ""
			if p.acceptOp("@") {
				index = p.name()
			}
			s.Table, s.Index = &n, index
		case s.What == "TABLES", s.What == "SEQUENCES", s.What == "TYPES", s.What == "VIEWS":
			n := p.tableName() // database, database.schema or schema: the last part is in Table
			s.Table = &n
		default:
			if p.accept("database") || p.accept("cluster") || p.accept("all", "databases") {
				s.On = "DATABASE"
			}
			if p.isName() {
				s.Name = p.name()
			}
		}
	}
	if p.accept("with", "comment") {
		s.Options = append(s.Options, "WITH COMMENT")
	}
}

func (p *parser) showCreate(s *tree.Show) {
	s.What = "CREATE"
	switch {
	case p.accept("all", "tables"):
		s.Options = append(s.Options, "ALL")
		return
	case p.accept("database"):
		s.On, s.Name = "DATABASE", p.name()
		return
	}
	for _, k := range []string{"table", "view", "sequence", "type"} {
		if p.is(k) && p.peek(1).kind != eof && p.peek(1).text != "." {
			p.at++
			s.On = upper(k)
			break
		}
	}
	n := p.tableName()
	s.Table = &n
}

func (p *parser) showGrants(s *tree.Show) {
	s.What = "GRANTS"
	if p.accept("on") {
		s.On = "TABLE"
		for _, k := range []string{"role", "database", "schema", "table", "type"} {
			if p.accept(k) {
				s.On = upper(k)
				break
			}
		}
		if s.On != "ROLE" || p.isName() {
			for {
				n := p.pattern()
				if s.Table == nil {
					s.Table = &n
				} else {
					s.More = append(s.More, n)
				}
				if !p.acceptOp(",") {
					break
				}
			}
		}
	}
	if p.accept("for") {
		s.Names = p.roleNames()
	}
}

func (p *parser) showRanges(s *tree.Show) {
	single := p.is("range")
	p.at++
	s.What = "RANGES"
	if single {
		s.What = "RANGE FOR ROW"
	}
	if !p.accept("from") && !p.accept("for") {
		return
	}
	switch {
	case p.accept("database"):
		s.On, s.Name = "DATABASE", p.name()
		return
	case p.accept("index"):
		s.On = "INDEX"
	default:
		s.On = "TABLE"
		p.accept("table")
	}
	n := p.tableName()
	s.Table = &n
	if p.acceptOp("@") {
		s.Index = p.label()
	}
	if single {
		p.expect("for", "row")
		s.Row = p.keyValues()
	}
}

func (p *parser) showZone(s *tree.Show) {
	if p.accept("all") {
		s.Options = append(s.Options, "ALL")
	}
	p.expect("zone")
	s.What = "ZONE"
	if !p.accept("configurations") {
		p.expect("configuration")
	}
	if !p.accept("for") && !p.accept("from") {
		return
	}
	s.On = p.oneOf("database", "table", "index", "range", "partition")
	if s.On == "" {
		p.unexpected()
		return
	}
	if s.On == "PARTITION" {
		p.showPartition(s)
		return
	}
	if s.On == "RANGE" { // such as default, which is a reserved word
		s.Table = &tree.TableName{Pos: p.pos(), Table: p.label()}
		return
	}
	n := p.tableName()
	s.Table = &n
	if p.acceptOp("@") {
		s.Index = p.label()
	}
}
