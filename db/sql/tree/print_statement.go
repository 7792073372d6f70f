package tree

import (
	"slices"
	"strings"
)

// mutation writes the statements that change rows; false if n is none.
func (p *printer) mutation(n Node) bool {
	switch s := n.(type) {
	case *Insert:
		p.insert(s)
	case *Update:
		p.with(s.With)
		p.put("UPDATE ", &s.Table, " SET ")
		p.assignments(s.Set)
		if s.From != nil {
			p.put(" FROM ")
			list(p, s.From)
		}
		p.rows(s.Where, s.OrderBy, s.Limit, s.Returning)
	case *Delete:
		p.with(s.With)
		p.put("DELETE FROM ", &s.Table)
		if s.Using != nil {
			p.put(" USING ")
			list(p, s.Using)
		}
		p.rows(s.Where, s.OrderBy, s.Limit, s.Returning)
	case *Truncate:
		p.put("TRUNCATE TABLE ")
		each(p, s.Tables, p.relation)
		p.put(when(s.Restart, " RESTART IDENTITY"), when(s.Cascade, " CASCADE"))
	case *Copy:
		p.copy(s)
	default:
		return false
	}
	return true
}

func (p *printer) insert(s *Insert) {
	p.with(s.With)
	p.put(when(s.Upsert, "UPSERT"), when(!s.Upsert, "INSERT"), " INTO ", s.Table)
	if s.Alias != "" {
		p.put(" AS ", name(s.Alias))
	}
	p.put(paren(s.Columns), when(s.Overriding != "", " OVERRIDING "+s.Overriding+" VALUE"))
	if s.Source == nil {
		p.put(" DEFAULT VALUES")
	} else {
		p.put(" ", s.Source)
	}
	if c := s.OnConflict; c != nil {
		p.put(" ON CONFLICT ")
		if c.Constraint != "" {
			p.put("ON CONSTRAINT ", name(c.Constraint), " ")
		}
		if c.Columns != nil {
			p.put("(")
			list(p, c.Columns)
			p.put(") ")
		}
		if c.Predicate != nil {
			p.put("WHERE ", c.Predicate, " ")
		}
		if c.Update == nil {
			p.put("DO NOTHING")
		} else {
			p.put("DO UPDATE SET ")
			p.assignments(c.Update)
		}
		if c.Where != nil {
			p.put(" WHERE ", c.Where)
		}
	}
	p.returning(s.Returning)
}

func (p *printer) assignments(list []*Assignment) {
	each(p, list, func(a *Assignment) {
		if len(a.Columns) == 1 {
			p.put(name(a.Columns[0]))
			for _, s := range a.Subscripts {
				p.brackets(s)
			}
			for _, f := range a.Fields {
				p.put(".", name(f))
			}
			p.put(" = ", a.X)
			return
		}
		p.put(paren(a.Columns), " = ", a.X)
	})
}

func (p *printer) rows(where Expr, order []*Order, limit Expr, returning []SelectItem) {
	if where != nil {
		p.put(" WHERE ", where)
	}
	p.orderBy(order)
	if limit != nil {
		p.put(" LIMIT ", limit)
	}
	p.returning(returning)
}

func (p *printer) copy(s *Copy) {
	p.put("COPY ")
	if s.Query != nil {
		p.put("(", s.Query, ")")
	} else {
		p.put(s.Table, paren(s.Columns))
	}
	p.put(when(s.To, " TO "), when(!s.To, " FROM "))
	switch {
	case s.File != "":
		p.put(text(s.File))
	case s.To:
		p.put("STDOUT")
	default:
		p.put("STDIN")
	}
	if s.Options != nil {
		p.put(" WITH ")
		p.options(s.Options)
	}
}

// options writes (name = value, ...).
func (p *printer) options(list []Option) {
	p.put("(")
	each(p, list, p.option)
	p.put(")")
}

func (p *printer) option(o Option) {
	for i, n := range strings.Split(o.Name, ".") {
		p.put(when(i > 0, "."), name(n))
	}
	if o.Value != "" {
		p.put(" = ", text(o.Value))
	}
}

// session writes what steers transactions, the session and prepared statements; false if n is none.
func (p *printer) session(n Node) bool {
	switch s := n.(type) {
	case *Begin:
		p.put("BEGIN TRANSACTION")
		p.modes(s.Modes)
	case *Commit:
		p.put("COMMIT TRANSACTION", when(s.Chain, " AND CHAIN"))
	case *Rollback:
		p.put("ROLLBACK TRANSACTION", when(s.Chain, " AND CHAIN"))
		if s.To != "" {
			p.put(" TO SAVEPOINT ", name(s.To))
		}
	case *Savepoint:
		p.put("SAVEPOINT ", name(s.Name))
	case *Release:
		p.put("RELEASE SAVEPOINT ", name(s.Name))
	case *SetTransaction:
		p.put("SET ", when(s.Session, "SESSION CHARACTERISTICS AS "), "TRANSACTION")
		p.modes(s.Modes)
	case *SetConstraints:
		p.put("SET CONSTRAINTS ", when(s.Names == nil, "ALL"))
		list(p, s.Names)
		p.put(when(s.Deferred, " DEFERRED"), when(!s.Deferred, " IMMEDIATE"))
	case *Set:
		p.set(s)
	case *Show:
		p.show(s)
	case *Explain:
		p.put("EXPLAIN ")
		if s.Options != nil {
			p.put("(", strings.Join(s.Options, ", "), ") ")
		}
		p.put(s.Statement)
	case *Prepare:
		p.put("PREPARE ", name(s.Name))
		if s.Types != nil {
			p.put(" (")
			list(p, s.Types)
			p.put(")")
		}
		p.put(" AS ", s.Statement)
	case *Execute:
		p.put("EXECUTE ", name(s.Name))
		if s.Args != nil {
			p.put(" (")
			list(p, s.Args)
			p.put(")")
		}
		p.put(when(s.DiscardRows, " DISCARD ROWS"))
	case *Deallocate:
		p.put("DEALLOCATE ")
		p.nameOrAll(s.Name)
	case *Discard:
		p.put("DISCARD ", s.What)
	case *Listen:
		p.put("LISTEN ", name(s.Channel))
	case *Notify:
		if p.put("NOTIFY ", name(s.Channel)); s.Payload != "" {
			p.put(", ", text(s.Payload))
		}
	case *Unlisten:
		if p.put("UNLISTEN "); s.Channel == "" {
			p.put("*")
		} else {
			p.put(name(s.Channel))
		}
	case *DeclareCursor:
		p.put("DECLARE ", name(s.Name), when(s.Binary, " BINARY"), when(s.NoScroll, " NO SCROLL"), when(s.Scroll, " SCROLL"), " CURSOR", when(s.Hold, " WITH HOLD"), " FOR ", s.Query)
	case *Fetch:
		p.fetch(s)
	case *CloseCursor:
		p.put("CLOSE ")
		p.nameOrAll(s.Name)
	default:
		return p.utility(n)
	}
	return true
}

func (p *printer) nameOrAll(n string) {
	if n == "" {
		p.put("ALL")
		return
	}
	p.put(name(n))
}

func (p *printer) modes(m Modes) {
	comma := " "
	mode := func(parts ...any) {
		p.put(comma)
		p.put(parts...)
		comma = ", "
	}
	if m.Isolation != "" {
		mode("ISOLATION LEVEL ", m.Isolation)
	}
	if m.Priority != "" {
		mode("PRIORITY ", m.Priority)
	}
	if m.ReadOnly != nil {
		mode(when(*m.ReadOnly, "READ ONLY"), when(!*m.ReadOnly, "READ WRITE"))
	}
	if m.AsOf != nil {
		mode("AS OF SYSTEM TIME ", m.AsOf)
	}
	if m.Deferrable != nil {
		mode(when(!*m.Deferrable, "NOT "), "DEFERRABLE")
	}
}

func (p *printer) set(s *Set) {
	n := func() {
		joined(p, strings.Split(s.Name, "."), ".")
	}
	if s.Reset && !s.Local {
		p.put("RESET ", when(s.Cluster, "CLUSTER SETTING "))
		n()
		return
	}
	p.put("SET ", when(s.Cluster, "CLUSTER SETTING "), when(s.Local, "LOCAL "))
	n()
	p.put(" = ", when(s.Reset, "DEFAULT"))
	list(p, s.Values)
}

func (p *printer) fetch(s *Fetch) {
	p.put(when(s.Move, "MOVE "), when(!s.Move, "FETCH "), s.Direction)
	switch {
	case s.All:
		p.put(" ALL")
	case s.Direction == "ABSOLUTE", s.Direction == "RELATIVE", s.Direction == "FORWARD", s.Direction == "BACKWARD":
		p.put(" ", s.Count)
	}
	p.put(" FROM ", name(s.Name))
}

// utility writes the rest of the statements without rows.
func (p *printer) utility(n Node) bool {
	switch s := n.(type) {
	case *Vacuum:
		p.put("VACUUM", when(s.Analyze, " ANALYZE"), when(s.Tables != nil, " "))
		list(p, s.Tables)
	case *Reindex:
		p.put("REINDEX ", s.Kind, when(s.Concurrently, " CONCURRENTLY"), " ", s.Name)
	case *Lock:
		p.put("LOCK TABLE ")
		each(p, s.Tables, p.relation)
		p.put(" IN ", s.Mode, " MODE", when(s.NoWait, " NOWAIT"))
	case *Cancel:
		p.put(s.Verb, " ", s.What, when(s.IfExists, " IF EXISTS"), " ", s.X)
	case *Unsupported:
		p.put(s.What)
	case *Grant:
		p.grant(s)
	default:
		return false
	}
	return true
}

func (p *printer) grant(s *Grant) {
	option := "ADMIN OPTION"
	if s.On != "" {
		option = "GRANT OPTION"
	}
	if s.Revoke {
		p.put("REVOKE ", when(s.Option, option+" FOR "))
	} else {
		p.put("GRANT ")
	}
	if s.On == "" {
		p.put(names(s.Roles))
	} else {
		p.put(strings.Join(s.Privileges, ", "), when(s.Privileges != nil && s.Columns != nil, ", "))
		each(p, s.Columns, func(c ColumnPrivilege) { p.put(c.Privilege, " ", paren(c.Columns)) })
		p.put(" ON ", s.On, when(s.Names != nil || s.Routines != nil, " "))
		list(p, s.Names)
		list(p, s.Routines)
	}
	p.put(when(s.Revoke, " FROM "), when(!s.Revoke, " TO "), names(s.To))
	p.put(when(s.Option && !s.Revoke, " WITH "+option), when(s.Cascade, " CASCADE"), when(s.Restrict, " RESTRICT"))
}

func (p *printer) show(s *Show) {
	p.put("SHOW ")
	switch s.What {
	case "":
		p.put(when(s.Cluster, "CLUSTER SETTING "))
		joined(p, strings.Split(s.Name, "."), ".")
		return
	case "SYNTAX":
		p.put("SYNTAX ", text(s.Name))
		return
	case "RANGE FOR ROW":
		p.put("RANGE FROM ", s.On, " ")
		p.shown(s)
		p.put(" FOR ROW ")
		p.keyValues(s.Row)
		return
	case "STATISTICS":
		p.put("STATISTICS", when(slices.Contains(s.Options, "USING JSON"), " USING JSON"))
		if s.Table != nil {
			p.put(" FOR TABLE ", s.Table)
		}
		return
	case "ZONE":
		p.put(when(s.Options != nil, "ALL "), "ZONE CONFIGURATIONS")
		if s.On == "PARTITION" {
			p.put(" FOR PARTITION ")
			p.partition(s.Name, *s.Table, s.Index)
		} else if s.Table != nil {
			p.put(" FOR ", s.On, " ")
			p.shown(s)
		}
		return
	}
	suffix := ""
	for _, o := range s.Options {
		if o == "WITH COMMENT" {
			suffix = " " + o
		} else if s.What != "CREATE" {
			p.put(o, " ")
		}
	}
	p.put(s.What)
	switch {
	case s.What == "HISTOGRAM":
	case s.What == "CREATE":
		p.put(when(s.Options != nil, " ALL TABLES"), word(s.On))
	case s.What == "GRANTS":
		p.put(when(s.On != "", " ON"), word(s.On))
	case s.Table != nil || s.Name != "" || s.On != "":
		p.put(" FROM")
		if s.On != "TABLE" {
			p.put(word(s.On))
		}
		p.put(when(s.What == "KEYS" || s.On == "TABLE", " TABLE"))
	}
	if s.Table != nil || s.Name != "" {
		p.put(" ")
		p.shown(s)
	}
	for _, n := range s.More {
		p.put(", ", n)
	}
	if s.Names != nil {
		p.put(" FOR ", names(s.Names))
	}
	p.put(suffix)
}

// shown writes what a SHOW is about.
func (p *printer) shown(s *Show) {
	if s.Table == nil {
		if s.What == "HISTOGRAM" { // a number
			p.put(s.Name)
			return
		}
		p.put(name(s.Name))
		return
	}
	p.put(s.Table)
	if s.Index != "" {
		p.put("@", name(s.Index))
	}
}
