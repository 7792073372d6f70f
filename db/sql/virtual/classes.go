package virtual

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// indexOID is the OID of an index: indexes have none of their own here. IDs of descriptors are far below.
func indexOID(t *catalog.Table, x *catalog.Index) uint32 {
	return 1<<31 | uint32(t.ID)<<10 | uint32(x.ID)&(1<<10-1)
}

// constraintOID is the OID of a constraint.
func constraintOID(t *catalog.Table, name string) uint32 {
	return crc32.ChecksumIEEE([]byte(strconv.Itoa(int(t.ID))+" "+name)) | 1<<30
}

// roleOID is the OID of a role; roles are known by their names.
func roleOID(name string) uint32 { return crc32.ChecksumIEEE([]byte("role "+name)) >> 1 }

// kindLetter is the relkind of a table.
func kindLetter(t *catalog.Table) string {
	switch t.Kind {
	case catalog.ViewKind:
		return "v"
	case catalog.MaterializedViewKind:
		return "m"
	case catalog.SequenceKind:
		return "S"
	}
	if t.PartitionKey != nil {
		return "p"
	}
	return "r"
}

// public are the indexes of a table that are in use.
func public(t *catalog.Table) []*catalog.Index {
	var all []*catalog.Index
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.State == catalog.Public {
			all = append(all, x)
		}
	}
	return all
}

// classes are the tables of pg_catalog about tables, columns and indexes.
var classes = []*definition{
	{schema: pgCatalog, name: "pg_class", columns: `oid oid!, relname name!, relnamespace oid, reltype oid=0, reloftype oid=0, relowner oid, relam oid=0, relfilenode oid=0,
		reltablespace oid=0, relpages int4, reltuples float4, relallvisible int4=0, reltoastrelid oid=0, relhasindex bool=f, relisshared bool=f, relpersistence "char"=p,
		relistemp bool=f, relkind "char", relnatts int2=0, relchecks int2=0, relhasoids bool=f, relhaspkey bool=f, relhasrules bool=f, relhastriggers bool=f,
		relhassubclass bool=f, relrowsecurity bool=f, relforcerowsecurity bool=f, relispopulated bool=t, relreplident "char"=d, relispartition bool=f, relrewrite oid=0, relfrozenxid int8=0, relminmxid int8=0,
		relacl text[], reloptions text[], relpartbound text`, rows: pgClass},
	{schema: pgCatalog, name: "pg_attribute", columns: `attrelid oid!, attname name!, atttypid oid, attstattarget int4=0, attlen int2, attnum int2, attndims int4=0,
		attcacheoff int4=-1, atttypmod int4=-1, attbyval bool, attstorage "char", attalign "char", attnotnull bool=f, atthasdef bool=f, atthasmissing bool=f, attidentity "char"=, attgenerated "char"=,
		attisdropped bool=f, attislocal bool=t, attinhcount int4=0, attcollation oid=0, attcompression "char"=, attacl text[], attoptions text[], attfdwoptions text[], attmissingval text`, rows: pgAttribute},
	{schema: pgCatalog, name: "pg_attrdef", columns: `oid oid, adrelid oid!, adnum int2, adbin text, adsrc text`, rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, c := range w.columnsOf(t.Table) {
				if d := w.defaultOf(t.Table, c) + w.columnExpression(t.Table, c, c.Computed); d != "" {
					w.add("oid", constraintOID(t.Table, "default "+c.Name), "adrelid", t.ID, "adnum", w.attnum(t.Table, c.ID), "adbin", d, "adsrc", d)
				}
			}
		}
	}},
	{schema: pgCatalog, name: "pg_index", columns: `indexrelid oid, indrelid oid, indnatts int2, indnkeyatts int2, indisunique bool, indnullsnotdistinct bool=f, indisprimary bool, indisexclusion bool=f, indimmediate bool,
		indisclustered bool=f, indisvalid bool=t, indcheckxmin bool=f, indisready bool=t, indislive bool=t, indisreplident bool=f, indkey int2vector, indcollation oidvector,
		indclass oidvector, indoption int2vector, indexprs text, indpred text`, rows: pgIndex},
	{schema: pgCatalog, name: "pg_indexes", columns: `crdb_oid oid, schemaname name, tablename name, indexname name, tablespace name, indexdef text`, rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, x := range w.indexesOf(t.Table) {
				w.add("crdb_oid", indexOID(t.Table, x), "schemaname", t.schema, "tablename", t.Name, "indexname", x.Name, "indexdef", w.indexDefinition(t.Table, x))
			}
		}
	}},
	{schema: pgCatalog, name: "pg_tables", columns: `schemaname name, tablename name, tableowner name, tablespace name, hasindexes bool=f, hasrules bool=f, hastriggers bool=f, rowsecurity bool=f`, rows: func(w *writer) {
		for _, t := range w.relations() {
			if t.Kind == catalog.TableKind || t.Kind == catalog.VirtualKind {
				w.add("schemaname", t.schema, "tablename", t.Name, "tableowner", t.Owner, "hasindexes", len(w.indexesOf(t.Table)) > 0,
					"hastriggers", len(t.ForeignKeys)+len(t.References)+len(t.Triggers) > 0, "rowsecurity", t.RowSecurity)
			}
		}
	}},
	{schema: pgCatalog, name: "pg_views", columns: `schemaname name, viewname name, viewowner name, definition text`, rows: func(w *writer) {
		for _, t := range w.stored() {
			if t.Kind == catalog.ViewKind {
				w.add("schemaname", t.schema, "viewname", t.Name, "viewowner", t.Owner, "definition", w.viewQuery(t.Table))
			}
		}
	}},
	{schema: pgCatalog, name: "pg_matviews", columns: `schemaname name, matviewname name, matviewowner name, tablespace name, hasindexes bool, ispopulated bool=t, definition text`, rows: func(w *writer) {
		for _, t := range w.stored() {
			if t.Kind == catalog.MaterializedViewKind {
				w.add("schemaname", t.schema, "matviewname", t.Name, "ispopulated", !t.View.Unpopulated, "matviewowner", t.Owner, "hasindexes", len(t.Indexes) > 1, "definition", w.viewQuery(t.Table))
			}
		}
	}},
	{schema: pgCatalog, name: "pg_sequence", columns: `seqrelid oid, seqtypid oid, seqstart int8, seqincrement int8, seqmax int8, seqmin int8, seqcache int8, seqcycle bool`, rows: func(w *writer) {
		for _, t := range w.stored() {
			if s := t.Sequence; s != nil {
				w.add("seqrelid", t.ID, "seqtypid", sequenceType(s).OID, "seqstart", s.Start, "seqincrement", s.Increment, "seqmax", s.Max, "seqmin", s.Min, "seqcache", max(s.Cache, 1), "seqcycle", s.Cycle)
			}
		}
	}},
	{schema: pgCatalog, name: "pg_sequences", columns: `schemaname name, sequencename name, sequenceowner name, data_type regtype, start_value int8, min_value int8, max_value int8, increment_by int8, cycle bool, cache_size int8, last_value int8`, rows: func(w *writer) {
		for _, t := range w.stored() {
			if s := t.Sequence; s != nil {
				w.add("schemaname", t.schema, "sequencename", t.Name, "sequenceowner", t.Owner, "data_type", types.OID{ID: sequenceType(s).OID, Name: sequenceType(s).String()},
					"start_value", s.Start, "min_value", s.Min, "max_value", s.Max, "increment_by", s.Increment, "cycle", s.Cycle, "cache_size", max(s.Cache, 1),
					"last_value", w.LastValues[t.ID])
			}
		}
	}},
	{schema: pgCatalog, name: "pg_constraint", columns: `oid oid, conname name, connamespace oid, contype "char", condeferrable bool=f, condeferred bool=f, convalidated bool=t, conrelid oid,
		contypid oid=0, conindid oid=0, conparentid oid=0, confrelid oid=0, confupdtype "char", confdeltype "char", confmatchtype "char", conislocal bool=t, coninhcount int4=0, connoinherit bool=t,
		conkey int2[], confkey int2[], conpfeqop oid[], conppeqop oid[], conffeqop oid[], conexclop oid[], conbin text, consrc text, condef text`, rows: pgConstraint},
	{schema: pgCatalog, name: "pg_description", columns: `objoid oid, classoid oid, objsubid int4=0, description text`, rows: func(w *writer) {
		extensionComments(w)
		triggerComments(w)
		schemaComments(w)
		constraintComments(w)
		policyComments(w)
		routineComments(w)
		typeComments(w)
		class := Tables{}.Table(pgCatalog, "pg_class").ID
		for _, t := range w.stored() {
			if t.Comment != "" {
				w.add("objoid", t.ID, "classoid", class, "description", t.Comment)
			}
			for _, c := range w.columnsOf(t.Table) {
				if c.Comment != "" {
					w.add("objoid", t.ID, "classoid", class, "objsubid", w.attnum(t.Table, c.ID), "description", c.Comment)
				}
			}
			for _, x := range w.indexesOf(t.Table) {
				if x.Comment != "" {
					w.add("objoid", indexOID(t.Table, x), "classoid", class, "description", x.Comment)
				}
			}
		}
	}},
	{schema: pgCatalog, name: "pg_depend", columns: `classid oid, objid oid, objsubid int4=0, refclassid oid, refobjid oid, refobjsubid int4=0, deptype "char"`, rows: pgDepend},
}

func sequenceType(s *catalog.Sequence) *types.Type {
	if s.Type != nil {
		return s.Type
	}
	return types.IntType
}

// referenced is the unique index that a foreign key rests on.
func referenced(to *catalog.Table, f *catalog.ForeignKey) *catalog.Index {
	for _, x := range public(to) {
		if !x.Unique || len(x.Columns) != len(f.RefColumns) {
			continue
		}
		all := true
		for _, c := range x.Columns {
			found := false
			for _, r := range f.RefColumns {
				found = found || r == c.Column
			}
			all = all && found
		}
		if all {
			return x
		}
	}
	return nil
}

// replicaIdentity returns relreplident: the default for relations with rows, and otherwise nothing.
func replicaIdentity(t *catalog.Table) string {
	if len(t.Indexes) > 0 {
		return "d"
	}
	return "n"
}

func pgClass(w *writer) {
	compositeClasses(w)
	prefix := accessMethod("btree")
	for _, t := range w.relations() {
		am := uint32(0)
		if len(t.Indexes) > 0 && !w.postgres() {
			am = prefix
		}
		persistence := "p"
		if t.Temporary {
			persistence = "t"
		}
		w.add("oid", t.ID, "relname", t.Name, "relnamespace", t.schemaID, "relowner", roleOID(t.Owner), "reltype", w.rowTypeOID(t.Table), "relam", am, "relhasindex", len(w.indexesOf(t.Table)) > 0, "relpersistence", persistence,
			"relreplident", replicaIdentity(t.Table), "relhasrules", t.View != nil && w.postgres(),
			"relhassubclass", len(t.Children) > 0, "relispartition", t.Bound != nil, "relpartbound", some(partitionBound(t.Table)),
			"relacl", w.relationACL(t.Table), "relistemp", t.Temporary, "relkind", kindLetter(t.Table), "relnatts", w.attributeCount(t.Table), "relchecks", len(t.Checks), "relhaspkey", len(t.Indexes) > 0 && t.Kind == catalog.TableKind,
			"relforcerowsecurity", t.ForceRowSecurity, "reloptions", viewOptions(t.View), "relispopulated", t.View == nil || !t.View.Unpopulated,
			"relhastriggers", len(t.ForeignKeys)+len(t.References)+len(t.Triggers) > 0, "relrowsecurity", t.RowSecurity) // PostgreSQL keeps them by triggers, and psql looks for them only then
		for _, x := range w.indexesOf(t.Table) {
			kind := "i"
			if t.PartitionKey != nil {
				kind = "I"
			}
			am = accessMethod(x.AccessMethod())
			w.add("oid", indexOID(t.Table, x), "relname", x.Name, "relnamespace", t.schemaID, "relowner", roleOID(t.Owner), "relam", am, "relkind", kind, "relreplident", "n",
				"relispartition", x.Parent != 0, "relhassubclass", x.Link != 0 && len(t.Children) > 0, "relnatts", len(w.attributesOf(t.Table, x)))
		}
	}
}

// size is the typlen of a type: bytes, or -1.
func size(t *types.Type) int {
	if t.Family == types.EnumFamily {
		return 4
	}
	if d := t.Family.Definition(); d != nil && d.Length > 0 {
		return d.Length
	}
	switch t.OID {
	case types.OIDBool, types.OIDChar:
		return 1
	case types.OIDInt2:
		return 2
	case types.OIDInt4, types.OIDFloat4, types.OIDDate, types.OIDOID, types.OIDRegClass, types.OIDRegProc, types.OIDRegType, types.OIDRegNamespace, types.OIDRegRole, types.OIDRegProcedure:
		return 4
	case types.OIDInt8, types.OIDXID8, types.OIDFloat8, types.OIDTime, types.OIDTimestamp, types.OIDTimestampTZ:
		return 8
	case types.OIDTimeTZ:
		return 12
	case types.OIDInterval, types.OIDUUID:
		return 16
	case types.OIDName:
		return 64
	}
	return -1
}

// modifier is the atttypmod of a type.
func modifier(t *types.Type) int {
	if t.DomainID != 0 { // the modifiers are part of the domain
		return -1
	}
	if t.Family == types.ArrayFamily {
		return modifier(t.Elem)
	}
	switch t.OID {
	case types.OIDInterval:
		return intervalModifier(t)
	case types.OIDVarchar, types.OIDBPChar:
		if t.Width > 0 {
			return int(t.Width) + 4
		}
	case types.OIDBit, types.OIDVarBit:
		if t.Width > 0 {
			return int(t.Width)
		}
	case types.OIDNumeric:
		if t.Precision > 0 {
			return int(t.Precision)<<16 + int(t.Scale) + 4
		}
	case types.OIDTime, types.OIDTimeTZ, types.OIDTimestamp, types.OIDTimestampTZ:
		if t.Precision > 0 || t.PrecisionSet {
			return int(t.Precision)
		}
	}
	return -1
}

// collationOf returns the OID of the collation of t, or 0 if it cannot have one.
func collationOf(t *types.Type) uint32 {
	if t.Family == types.ArrayFamily {
		return collationOf(t.Elem)
	}
	if c := t.Collation(); c != nil {
		return collationOID(c)
	}
	if t.Family == types.StringFamily && t.OID != types.OIDChar || t.Extension() == "citext" {
		return defaultCollation
	}
	return 0
}

func pgAttribute(w *writer) {
	column := func(relation any, number catalog.ColumnID, c *catalog.Column, parents int) {
		generated, identity := "", map[string]string{"ALWAYS": "a", "BY DEFAULT": "d"}[c.Identity]
		if c.Computed != "" {
			generated = "s"
		}
		w.add("attrelid", relation, "attname", c.Name, "atttypid", w.typeOID(c.Type), "attlen", size(c.Type), "attbyval", size(c.Type) > 0 && size(c.Type) <= 8,
			"attstorage", storage(c.Type), "attalign", alignment(c.Type), "attstattarget", -1, "attnum", number, "attnotnull", c.NotNull,
			"attislocal", !c.Inherited || parents == 0, "attinhcount", parents,
			"atthasdef", c.Default != "" && (c.Identity == "" || !w.postgres()) || c.Computed != "", "attidentity", identity, "attgenerated", generated, "atttypmod", modifier(c.Type), "attcollation", collationOf(c.Type))
	}
	for _, u := range w.userTypes() {
		for i, a := range u.Attributes {
			column(u.ID, catalog.ColumnID(i+1), &catalog.Column{Name: a.Name, Type: a.Type}, 0)
		}
	}
	for _, t := range w.relations() {
		columns := w.columnsOf(t.Table)
		for _, c := range columns {
			column(t.ID, w.attnum(t.Table, c.ID), c, len(w.Catalog.Hierarchy().Sources(t.Table, catalog.HeritableColumn(c.Name))))
			w.rows[len(w.rows)-1][w.of.at["attacl"]] = w.addedACL(t.Owner, t.ColumnGrants[c.ID], "r")
		}
		// PostgreSQL numbers the columns without gaps, and pg_dump relies on that.
		for id := catalog.ColumnID(1); int(id) <= len(t.Attributes) && w.postgres(); id++ {
			if !slices.ContainsFunc(columns, func(c *catalog.Column) bool { return c.ID == t.Attributes[id-1] }) {
				w.add("attrelid", t.ID, "attname", fmt.Sprintf("........pg.dropped.%d........", id), "attnum", id, "atttypid", 0, "attlen", -1,
					"attstorage", "x", "attalign", "i", "attisdropped", true)
			}
		}
		for _, x := range w.indexesOf(t.Table) {
			var names []string
			for i, id := range w.attributesOf(t.Table, x) {
				if c := t.Column(id); c != nil {
					c = w.indexAttribute(c, names)
					names = append(names, c.Name)
					column(indexOID(t.Table, x), catalog.ColumnID(i+1), c, 0)
					if i >= len(w.keyOf(x)) { // INCLUDE does not compare
						w.rows[len(w.rows)-1][w.of.at["attcollation"]] = types.OID{}
					}
				}
			}
		}
	}
}

func pgIndex(w *writer) {
	for _, t := range w.stored() {
		for _, x := range w.indexesOf(t.Table) {
			var keys, collations, options, ops []int
			var expressions []string
			for _, id := range w.attributesOf(t.Table, x) {
				if c := t.Column(id); indexed(c) {
					id, expressions = 0, append(expressions, w.expression(t.Table, c.Computed))
				}
				keys = append(keys, int(w.attnum(t.Table, id)))
			}
			for _, k := range w.keyOf(x) {
				collations, ops = append(collations, int(collationOf(t.Column(k.Column).Type))), append(ops, int(classOf(t.Table, x, k).OID))
				options = append(options, w.indexOption(k))
			}
			w.add("indexrelid", indexOID(t.Table, x), "indrelid", t.ID, "indnatts", len(keys), "indnkeyatts", len(options), "indisvalid", !x.Invalid, "indisunique", x.IsUnique(), "indnullsnotdistinct", x.NullsNotDistinct,
				"indisprimary", x == cmp.Or(t.DeferrablePrimaryKey(), t.Primary()), "indimmediate", x.Unique || w.postgres() && x.Deferrable == nil && (x.Exclusion == nil || !x.Exclusion.Deferrable), "indisexclusion", x.Exclusion != nil, "indkey", keys, "indcollation", collations, "indclass", ops, "indoption", options,
				"indexprs", some(strings.Join(expressions, ", ")), "indpred", some(w.expression(t.Table, x.Predicate)))
		}
	}
}

// indexOption returns the flags of a key column in pg_index.
func (s *Source) indexOption(k catalog.IndexColumn) (flags int) {
	const descending, nullsFirst = 1, 2
	if k.Desc {
		flags = descending
	}
	if s.nullsFirst(k) {
		flags |= nullsFirst
	}
	return flags
}

func pgDepend(w *writer) {
	id := func(name string) catalog.ID { return Tables{}.Table(pgCatalog, name).ID }
	class := id("pg_class")
	extensionDependencies(w)
	routineDependencies(w)
	typeDependencies(w)
	for _, t := range w.stored() {
		triggerDependencies(w, t.Table)
		parentDependencies(w, t.Table)
		expressionDependencies(w, t.Table)
		if s := t.Sequence; s != nil && s.OwnerTable != 0 {
			kind, column := "a", s.OwnerColumn
			if owner, err := w.Catalog.TableByID(s.OwnerTable); err == nil {
				column = w.attnum(owner, column)
			}
			if w.isIdentitySequence(t.Table) {
				kind = "i"
			}
			w.add("classid", class, "objid", t.ID, "refclassid", class, "refobjid", s.OwnerTable, "refobjsubid", column, "deptype", kind)
		}
		for i := range t.ForeignKeys {
			f := &t.ForeignKeys[i]
			if to, err := w.Catalog.TableByID(f.RefTable); err == nil {
				if x := referenced(to, f); x != nil {
					w.add("classid", id("pg_constraint"), "objid", constraintOID(t.Table, f.Name), "refclassid", class, "refobjid", indexOID(to, x), "deptype", "n")
				}
			}
		}
		for _, c := range w.columnsOf(t.Table) {
			for _, seq := range c.Sequences {
				if c.Identity == "" {
					w.add("classid", id("pg_attrdef"), "objid", constraintOID(t.Table, "default "+c.Name), "refclassid", class, "refobjid", seq, "deptype", "n")
				}
			}
			w.dependOnType(address{"pg_class", uint32(t.ID), w.attnum(t.Table, c.ID)}, c.Type)
		}
		if t.View != nil && w.postgres() {
			for _, used := range t.View.DependsOn {
				w.depend(address{class: "pg_class", oid: uint32(t.ID)}, w.addressOf(used), "n")
			}
		}
	}
}

var actionLetters = map[catalog.Action]string{catalog.NoAction: "a", catalog.Restrict: "r", catalog.Cascade: "c", catalog.SetNull: "n", catalog.SetDefault: "d"}

// blankActions sets the actions of constraints other than foreign keys to a space, as in PostgreSQL.
func blankActions(w *writer) {
	for _, name := range []string{"confupdtype", "confdeltype", "confmatchtype"} {
		at := w.of.at[name]
		for _, row := range w.rows {
			if row[at] == nil {
				row[at] = types.String(" ")
			}
		}
	}
}

func pgConstraint(w *writer) {
	if w.postgres() {
		defer blankActions(w)
	}
	domainConstraints(w)
	for _, t := range w.stored() {
		for _, c := range w.allConstraints(t.Table) {
			row := []any{"oid", constraintOID(t.Table, c.name), "conname", c.name, "connamespace", t.schemaID, "contype", c.letter, "convalidated", c.valid, "conrelid", t.ID,
				"conkey", w.attnums(t.Table, c.columns), "condef", c.details, "condeferrable", c.deferrable, "condeferred", c.deferred}
			if c.index != nil {
				row = append(row, "conindid", indexOID(t.Table, c.index))
			}
			if c.letter == "c" {
				row = append(row, "conbin", c.check, "consrc", c.check, "connoinherit", c.noInherit || !w.postgres())
			}
			if f := c.foreign; f != nil {
				match := "s"
				if f.Full {
					match = "f"
				}
				row = append(row, "confrelid", f.RefTable, "confupdtype", actionLetters[f.OnUpdate], "confdeltype", actionLetters[f.OnDelete], "confmatchtype", match)
				if to, err := w.Catalog.TableByID(f.RefTable); err == nil {
					row = append(row, "confkey", w.attnums(to, f.RefColumns))
					if x := referenced(to, f); x != nil {
						row = append(row, "conindid", indexOID(to, x))
					}
				}
			}
			w.add(append(row, w.constraintOrigin(t.Table, &c)...)...)
		}
		for _, g := range t.Triggers {
			if g.Constraint != "" {
				w.add("oid", constraintOID(t.Table, g.Constraint), "conname", g.Constraint, "connamespace", t.schemaID, "contype", "t", "convalidated", true, "conrelid", t.ID,
					"condef", "TRIGGER"+deferrability(g.Deferrable, g.Deferred), "condeferrable", g.Deferrable, "condeferred", g.Deferred)
			}
		}
	}
}

// columnNames are the names of columns, quoted where they must be.
func columnNames(t *catalog.Table, ids []catalog.ColumnID) string {
	var names []string
	for _, id := range ids {
		if c := t.Column(id); c != nil {
			names = append(names, tree.Quote(c.Name))
		}
	}
	return strings.Join(names, ", ")
}

// ReadableSequences returns the sequences whose last value pg_sequences shows to the user.
func (s *Source) ReadableSequences() (all []*catalog.Table) {
	for _, t := range s.stored() {
		if t.Sequence != nil && (s.Catalog.Has(s.User, &t.Header, catalog.Select) || s.Catalog.Has(s.User, &t.Header, catalog.Usage)) {
			all = append(all, t.Table)
		}
	}
	return all
}
