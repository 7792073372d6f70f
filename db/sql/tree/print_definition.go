package tree

import (
	"slices"
	"strconv"
	"strings"
)

// definition writes CREATE, DROP and COMMENT of everything; false if n is none.
func (p *printer) definition(n Node) bool {
	switch s := n.(type) {
	case *CreateTable:
		p.createTable(s)
	case *CreateIndex:
		p.put("CREATE ", when(s.Unique, "UNIQUE "), when(s.Inverted && s.Method == "", "INVERTED "), "INDEX ", when(s.Concurrently, "CONCURRENTLY "), exists(s.IfNotExists, true))
		if s.Name != "" {
			p.put(name(s.Name), " ")
		}
		p.put("ON ", when(s.Table.Only, "ONLY "), s.Table, " ")
		if s.Method != "" {
			p.put("USING ", name(s.Method), " ")
		}
		p.indexBody(&s.IndexDef)
	case *IndexDef:
		p.put(when(s.Unique, "UNIQUE "), when(s.Inverted, "INVERTED "), "INDEX ")
		if s.Name != "" {
			p.put(name(s.Name), " ")
		}
		p.indexBody(s)
	case *ColumnDef:
		p.column(s)
	case *ConstraintDef:
		p.constraint(s, false)
	case *CreateView:
		p.put("CREATE ", when(s.Replace, "OR REPLACE "), when(s.Temporary, "TEMPORARY "), when(s.Materialized, "MATERIALIZED "),
			"VIEW ", exists(s.IfNotExists, true), s.Name, paren(s.Columns))
		if s.Options != nil {
			p.put(" WITH ")
			p.options(s.Options)
		}
		p.put(" AS ", s.Query, when(s.NoData, " WITH NO DATA"))
	case *Refresh:
		p.put("REFRESH MATERIALIZED VIEW ", when(s.Concurrently, "CONCURRENTLY "), s.Name, when(s.NoData, " WITH NO DATA"))
	case *CreateSequence:
		p.put("CREATE ", when(s.Temporary, "TEMPORARY "), "SEQUENCE ", exists(s.IfNotExists, true), s.Name)
		p.sequence(&s.Options)
	case *CreateDatabase:
		p.createDatabase(s)
	case *CreateSchema:
		p.put("CREATE SCHEMA ", exists(s.IfNotExists, true))
		if s.Catalog != "" {
			p.put(name(s.Catalog), ".")
		}
		p.put(name(s.Name))
		if s.Owner != "" {
			p.put(" AUTHORIZATION ", name(s.Owner))
		}
	case *CreateType:
		p.put("CREATE TYPE ", exists(s.IfNotExists, true), s.Name, " AS ENUM (")
		each(p, s.Labels, func(l string) { p.put(text(l)) })
		p.put(")")
	case *CreateCollation:
		p.put("CREATE COLLATION ", exists(s.IfNotExists, true), s.Name, " ")
		p.options(s.Options)
	case *AlterCollation:
		p.put("ALTER COLLATION ", s.Name, " OWNER TO ", name(s.Owner))
	case *CreateRange:
		p.put("CREATE TYPE ", exists(s.IfNotExists, true), s.Name, " AS RANGE (subtype = ", s.Subtype, ")")
	case *CreateExtension:
		p.createExtension(s)
	case *CreateRole:
		p.role(s)
	case *CreateStats:
		p.stats(s)
		for _, table := range s.More {
			p.put(", ", table)
		}
	case *Drop:
		p.drop(s)
	case *CommentOn:
		p.comment(s)
	default:
		return p.userType(s)
	}
	return true
}

// exists returns IF [NOT] EXISTS with a blank behind it, or nothing.
func exists(b, not bool) string {
	return when(b, "IF "+when(not, "NOT ")+"EXISTS ")
}

func (p *printer) createTable(s *CreateTable) {
	p.put("CREATE ", when(s.Temporary, "TEMPORARY "), "TABLE ", exists(s.IfNotExists, true), s.Name)
	if s.Bound != nil {
		if p.put(" PARTITION OF ", s.Parents[0]); len(s.Columns)+len(s.Constraints)+len(s.Indexes)+len(s.Like)+len(s.Families) > 0 {
			p.elements(s)
		}
		p.put(" ", s.Bound)
	} else if s.ColumnNames != nil {
		p.put(" ", paren(s.ColumnNames))
	} else if s.Source == nil || s.Columns != nil || s.Constraints != nil {
		p.elements(s)
	}
	if s.Bound == nil && s.Parents != nil {
		p.put(" INHERITS (")
		list(p, s.Parents)
		p.put(")")
	}
	if s.PartitionBy != nil {
		p.put(" ", s.PartitionBy)
	}
	if i := s.Interleave; i != nil {
		p.put(" INTERLEAVE IN PARENT ", i.Parent, " (")
		joined(p, i.Columns, ", ")
		p.put(")")
	}
	if s.Partition != nil {
		p.put(" ", s.Partition.Text)
	}
	if s.Options != nil {
		p.put(" WITH ")
		p.options(s.Options)
	}
	if s.OnCommit != "" {
		p.put(" ON COMMIT ", s.OnCommit)
	}
	if s.Locality != nil {
		p.put(" LOCALITY ")
		p.locality(s.Locality)
	}
	if s.Source != nil {
		p.put(" AS ", s.Source, when(s.NoData, " WITH NO DATA"))
	}
}

// elements writes what stands in the parentheses of CREATE TABLE.
func (p *printer) elements(s *CreateTable) {
	var parts []func()
	for _, c := range s.Columns {
		parts = append(parts, func() { p.put(c) })
	}
	for i, l := range s.Like {
		parts = slices.Insert(parts, min(l.After+i, len(parts)), func() {
			p.put("LIKE ", l.Table)
			for _, o := range l.Options {
				p.put(" ", o)
			}
		})
	}
	for _, c := range s.Constraints {
		parts = append(parts, func() { p.put(c) })
	}
	for _, i := range s.Indexes {
		parts = append(parts, func() { p.put(i) })
	}
	for _, f := range s.Families {
		parts = append(parts, func() {
			p.put("FAMILY ")
			if f.Name != "" {
				p.put(name(f.Name), " ")
			}
			p.put(paren(f.Columns))
		})
	}
	p.put(" (")
	each(p, parts, func(f func()) { f() })
	p.put(")")
}

func (p *printer) column(c *ColumnDef) {
	p.put(name(c.Name))
	if c.Type != nil {
		p.put(" ", c.Type)
	}
	p.put(when(c.NotNull, " NOT NULL"), when(c.Null, " NULL"), when(c.Hidden, " NOT VISIBLE"))
	if c.Default != nil {
		p.put(" DEFAULT ")
		p.restricted(c.Default)
	}
	if c.OnUpdate != nil {
		p.put(" ON UPDATE ")
		p.restricted(c.OnUpdate)
	}
	if c.Computed != nil {
		p.put(" AS (", c.Computed, ")", when(c.Virtual, " VIRTUAL"), when(!c.Virtual, " STORED"))
	}
	if c.Identity != "" {
		p.identity(c.Identity, c.IdentityOpt)
	}
	if c.Family != "" {
		p.put(" FAMILY ", name(c.Family))
	}
	for _, d := range c.Constraints {
		p.put(" ")
		p.constraint(d, true)
	}
}

func (p *printer) identity(kind string, o *SequenceOptions) {
	p.put(" GENERATED ", kind, " AS IDENTITY")
	if o != nil {
		p.put(" (")
		p.sequence(o)
		p.put(")")
	}
}

// restricted writes an expression where AND, IN and the like need parentheses.
func (p *printer) restricted(x Expr) {
	if _, quantified := x.(*Quantified); quantified || binds(x) < bindCompare || binds(x) == bindIn || inner(x) || strings.Contains(String(x), " COLLATE ") {
		p.put("(", x, ")")
		return
	}
	p.put(x)
}

// inner reports whether an expression prints with a word in it that such a place would take for its own.
func inner(x Expr) bool {
	b, ok := x.(*Binary)
	return ok && (binds(b.Left) == bindIn || binds(b.Right) == bindIn)
}

// constraint writes a constraint; behind a column its columns go without saying.
func (p *printer) constraint(d *ConstraintDef, column bool) {
	if d.Name != "" {
		p.put("CONSTRAINT ", name(d.Name), " ")
	}
	switch {
	case d.Kind == "CHECK":
		p.put("CHECK (", d.Check, ")", when(d.NoInherit, " NO INHERIT"))
	case d.Kind == "FOREIGN KEY" && column:
	case d.Kind == "FOREIGN KEY":
		p.put("FOREIGN KEY (")
		p.indexElems(d.Columns)
		p.put(") ")
	default:
		p.put(d.Kind, when(d.NoIndex, " WITHOUT INDEX"))
		if d.Method != "" {
			p.put(" USING ", name(d.Method))
		}
		p.put(when(d.NullsNotDistinct, " NULLS NOT DISTINCT"))
		switch {
		case d.UsingIndex != "":
			p.put(" USING INDEX ", name(d.UsingIndex))
		case column:
			p.put(when(d.Columns[0].Desc, " DESC"))
		default:
			p.put(" (")
			p.indexElems(d.Columns)
			p.put(")")
		}
		p.put(usingHash(d.Buckets))
	}
	if d.Storing != nil {
		p.put(" STORING ", paren(d.Storing))
	}
	if d.Predicate != nil {
		p.put(" WHERE ", d.Predicate)
	}
	if r := d.Ref; r != nil {
		p.put("REFERENCES ", r.Table, paren(r.Columns), when(r.Match != "", " MATCH "+r.Match))
		p.put(when(r.OnDelete != "", " ON DELETE "+r.OnDelete), paren(r.SetColumns), when(r.OnUpdate != "", " ON UPDATE "+r.OnUpdate))
	}
	p.put(word(d.Deferrable), when(d.NotValid, " NOT VALID"))
}

func (p *printer) indexElems(list []IndexElem) {
	each(p, list, func(e IndexElem) {
		if e.X == nil {
			p.put(name(e.Name))
		} else {
			p.put("(", e.X, ")")
		}
		if e.OpClass != "" {
			p.put(" ", name(e.OpClass), when(e.Parameters != "", " ("+e.Parameters+")"))
		}
		p.put(when(e.Desc, " DESC"), when(e.Nulls != "", " NULLS "+e.Nulls), when(e.Operator != "", " WITH "+e.Operator))
	})
}

func usingHash(buckets int) string {
	return when(buckets > 0, " USING HASH WITH BUCKET_COUNT = "+strconv.Itoa(buckets))
}

func (p *printer) indexBody(d *IndexDef) {
	p.put("(")
	p.indexElems(d.Columns)
	p.put(")", usingHash(d.Buckets))
	if d.Storing != nil {
		p.put(" STORING ", paren(d.Storing))
	}
	p.put(when(d.NullsNotDistinct, " NULLS NOT DISTINCT"))
	if d.Raw != nil {
		p.put(word(d.Raw.Text))
	}
	if d.Options != nil {
		p.put(" WITH ")
		p.options(d.Options)
	}
	if d.Predicate != nil {
		p.put(" WHERE ", d.Predicate)
	}
}

func (p *printer) locality(l *Locality) {
	switch {
	case l.Kind == "GLOBAL":
		p.put("GLOBAL")
	case l.Kind == "ROW":
		p.put("REGIONAL BY ROW")
		if l.Column != "" {
			p.put(" AS ", name(l.Column))
		}
	case l.Region != "":
		p.put("REGIONAL BY TABLE IN ", name(l.Region))
	default:
		p.put("REGIONAL BY TABLE")
	}
}

// sequence writes the options of a sequence, each with a blank before it.
func (p *printer) sequence(o *SequenceOptions) {
	number := func(what string, n *int64) {
		if n != nil {
			p.put(" ", what, " ", *n)
		}
	}
	if o.Name != nil {
		p.put(" SEQUENCE NAME ", o.Name)
	}
	if o.As != nil {
		p.put(" AS ", o.As)
	}
	number("INCREMENT BY", o.Increment)
	number("MINVALUE", o.MinValue)
	number("MAXVALUE", o.MaxValue)
	p.put(when(o.NoMin, " NO MINVALUE"), when(o.NoMax, " NO MAXVALUE"))
	number("START WITH", o.Start)
	number("RESTART WITH", o.Restart)
	p.put(when(o.RestartIt, " RESTART"))
	number("CACHE", o.Cache)
	if o.Cycle != nil {
		p.put(when(!*o.Cycle, " NO"), " CYCLE")
	}
	if o.OwnedBy != nil {
		p.put(" OWNED BY ")
		joined(p, o.OwnedBy, ".")
	}
	p.put(when(o.Virtual, " VIRTUAL"))
}

func (p *printer) createDatabase(s *CreateDatabase) {
	p.put("CREATE DATABASE ", exists(s.IfNotExists, true), name(s.Name))
	for _, o := range s.Options {
		p.put(" ")
		p.option(o)
	}
	r := s.Regions
	if r == nil {
		return
	}
	if r.Primary != "" {
		p.put(" PRIMARY REGION ", name(r.Primary))
	}
	if r.Names != nil {
		p.put(" REGIONS ", names(r.Names))
	}
	p.put(when(r.Survive != "", " SURVIVE "+r.Survive+" FAILURE"), when(r.Placement != "", " PLACEMENT "+r.Placement))
}

func (p *printer) role(s *CreateRole) {
	p.put(when(s.Alter, "ALTER "), when(!s.Alter, "CREATE "), when(s.User, "USER "), when(!s.User, "ROLE "))
	p.put(exists(s.IfExists, false), exists(s.IfNotExists, true), name(s.Name), when(s.Options != nil, " WITH"))
	p.put(when(s.InRoles != nil, " IN ROLE "), names(s.InRoles))
	if s.Database != "" {
		p.put(" IN DATABASE ", name(s.Database))
	}
	if s.Set != nil {
		p.put(" ", s.Set)
	}
	for _, o := range s.Options {
		switch o.Name {
		case "password", "valid until":
			p.put(" ", o.Name, " ")
			switch password := o.Name == "password"; {
			case password && s.PasswordParam != 0:
				p.put("$", strconv.Itoa(s.PasswordParam))
			case o.Value != "" || password && s.EmptyPassword:
				p.put(text(o.Value))
			default:
				p.put("NULL")
			}
		case "connection limit":
			p.put(" ", o.Name, " ", o.Value)
		default:
			p.put(" ", o.Name)
		}
	}
}

func (p *printer) stats(s *CreateStats) {
	if s.Analyze {
		p.put("ANALYZE")
		if s.Table.Table != "" {
			p.put(" ", s.Table, paren(s.Columns))
		}
		return
	}
	p.put("CREATE STATISTICS")
	if s.Name != "" {
		p.put(" ", name(s.Name))
	}
	if s.Columns != nil {
		p.put(" ON ", names(s.Columns))
	}
	p.put(" FROM ", s.Table)
	if s.AsOf != nil {
		p.put(" AS OF SYSTEM TIME ", s.AsOf)
	}
	for i, o := range s.Options {
		p.put(when(i == 0, " WITH OPTIONS"), " ")
		p.option(o)
	}
}

func (p *printer) drop(s *Drop) {
	p.put("DROP ", s.Kind, " ", when(s.Concurrently, "CONCURRENTLY "), exists(s.IfExists, false))
	for i, n := range s.Names {
		p.put(when(i > 0, ", "))
		if s.Kind == "INDEX" {
			p.index(n, s.Indexes[i])
		} else {
			p.put(n)
		}
	}
	p.put(word(s.Behavior))
}

// index writes table@index, or the index alone with its schema.
func (p *printer) index(table TableName, index string) {
	if index == "" {
		p.put(table)
		return
	}
	p.put(table, "@", name(index))
}

func (p *printer) comment(s *CommentOn) {
	p.put("COMMENT ON ", s.Kind, " ")
	switch {
	case s.Routine != nil:
		p.put(s.Routine)
	case s.Index != "":
		joined(p, s.Name, ".")
		p.put("@", name(s.Index))
	case s.Kind == "CONSTRAINT", s.Kind == "TRIGGER", s.Kind == "POLICY":
		p.put(name(s.Name[0]), " ON ")
		joined(p, s.Name[1:], ".")
	default:
		joined(p, s.Name, ".")
	}
	if s.Text == nil {
		p.put(" IS NULL")
		return
	}
	p.put(" IS ", text(*s.Text))
}
