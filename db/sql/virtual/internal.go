package virtual

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// internalTables are those of crdb_internal. They are about all databases. Those whose names begin with "show_" have the rows of the
// SHOW statements.
var internalTables = []*definition{
	{schema: internal, name: "tables", columns: `table_id int8!, parent_id int8!, name text!, database_name text, schema_name text!, version int8!, owner text, locality text`, rows: func(w *writer) {
		w.each(func(db string, t relation) {
			w.add("table_id", t.ID, "parent_id", t.Database, "name", t.Name, "database_name", db, "schema_name", t.schema, "version", int64(t.Version), "owner", t.Owner, "locality", some(where(t.Table)))
		})
	}},
	{schema: internal, name: "databases", columns: "id int8!, name text!, owner text, primary_region text, regions text[], survival_goal text, comment text, restricted bool=f", rows: func(w *writer) {
		for _, d := range w.Catalog.Databases() {
			w.add("id", d.ID, "name", d.Name, "owner", d.Owner, "primary_region", some(d.PrimaryRegion), "regions", d.Regions, "survival_goal", some(d.Survive), "comment", some(d.Comment), "restricted", d.Restricted)
		}
	}},
	{schema: internal, name: "table_columns", columns: "descriptor_id int8, descriptor_name text!, column_id int8!, column_name text!, column_type text!, nullable bool!, default_expr text, hidden bool!", rows: func(w *writer) {
		w.each(func(_ string, t relation) {
			for _, c := range shown(t.Table) {
				w.add("descriptor_id", t.ID, "descriptor_name", t.Name, "column_id", c.ID, "column_name", c.Name, "column_type", w.typeSQL(c.Type), "nullable", !c.NotNull, "default_expr", some(w.shown(c.Default)), "hidden", c.Hidden)
			}
		})
	}},
	{schema: internal, name: "table_indexes", columns: "descriptor_id int8, descriptor_name text!, index_id int8!, index_name text!, index_type text!, is_unique bool!, is_inverted bool=f", rows: func(w *writer) {
		w.each(func(_ string, t relation) {
			for i, x := range public(t.Table) {
				kind := "secondary"
				if i == 0 {
					kind = "primary"
				}
				w.add("descriptor_id", t.ID, "descriptor_name", t.Name, "index_id", int(x.ID), "index_name", x.Name, "index_type", kind, "is_unique", x.Unique, "is_inverted", x.Inverted)
			}
		})
	}},
	{schema: internal, name: "create_statements", columns: "database_id int8, database_name text, schema_name text!, descriptor_id int8, descriptor_type text!, descriptor_name text!, create_statement text!, state text=PUBLIC", rows: func(w *writer) {
		w.each(func(db string, t relation) {
			kind := "table"
			if t.View != nil {
				kind = "view"
			} else if t.Sequence != nil {
				kind = "sequence"
			}
			w.add("database_id", t.Database, "database_name", db, "schema_name", t.schema, "descriptor_id", t.ID, "descriptor_type", kind, "descriptor_name", t.Name, "create_statement", w.create(t.Table))
		})
		for _, d := range definitions {
			w.add("schema_name", d.schema, "descriptor_id", d.table.ID, "descriptor_type", "table", "descriptor_name", d.name, "create_statement", w.create(d.table))
		}
	}},
	{schema: internal, name: "zones", columns: "zone_id int8!, subzone_id int8!, target text, range_name text, database_name text, table_name text, index_name text, partition_name text, raw_config_yaml text, raw_config_sql text", rows: nothing},
	{schema: internal, name: "session_variables", columns: "variable text!, value text!, hidden bool=f", rows: func(w *writer) {
		for _, v := range w.Settings {
			w.add("variable", v[0], "value", v[1])
		}
	}},
	{schema: internal, name: "jobs", columns: "job_id int8, job_type text, description text, statement text, user_name text, descriptor_ids int8[], status text, running_status text, created timestamp, started timestamp, finished timestamp, modified timestamp, fraction_completed float4, high_water_timestamp numeric, error text, coordinator_id int8", rows: func(w *writer) {
		for _, j := range w.Jobs {
			if !schema.AccessOf(w.Catalog).ActsFor(j.User) { // its text and its error can have values
				continue
			}
			var tables []int
			for _, id := range j.Tables {
				tables = append(tables, int(id))
			}
			var finished, failure, fraction any
			if j.Ended != 0 {
				finished = types.Timestamp(j.Ended)
			}
			if j.Status == schema.JobSucceeded {
				fraction = types.Float(1)
			}
			if j.Failure != nil {
				failure = j.Failure.Message
			}
			w.add("job_id", j.ID, "job_type", j.Kind, "description", j.Text, "statement", j.Text, "user_name", j.User, "descriptor_ids", tables, "status", string(j.Status), "running_status", some(j.Progress()),
				"created", types.Timestamp(j.Created), "started", types.Timestamp(j.Created), "finished", finished, "fraction_completed", fraction, "error", failure)
		}
	}},
	{schema: internal, name: "forward_dependencies", columns: "descriptor_id int8, descriptor_name text!, index_id int8, dependedonby_id int8!, dependedonby_type text!, dependedonby_index_id int8, dependedonby_name text, dependedonby_details text", rows: func(w *writer) {
		w.each(func(_ string, t relation) {
			for _, r := range t.References {
				w.add("descriptor_id", t.ID, "descriptor_name", t.Name, "dependedonby_id", r.Table, "dependedonby_type", "fk")
			}
			for _, d := range t.DependedOnBy {
				w.add("descriptor_id", t.ID, "descriptor_name", t.Name, "dependedonby_id", d.ID, "dependedonby_type", "view")
			}
		})
	}},
	{schema: internal, name: "backward_dependencies", columns: "descriptor_id int8, descriptor_name text!, index_id int8, column_id int8, dependson_id int8!, dependson_type text!, dependson_index_id int8, dependson_name text, dependson_details text", rows: func(w *writer) {
		w.each(func(_ string, t relation) {
			for i := range t.ForeignKeys {
				w.add("descriptor_id", t.ID, "descriptor_name", t.Name, "dependson_id", t.ForeignKeys[i].RefTable, "dependson_type", "fk", "dependson_name", t.ForeignKeys[i].Name)
			}
			if t.View != nil {
				for _, id := range t.View.DependsOn {
					w.add("descriptor_id", t.ID, "descriptor_name", t.Name, "dependson_id", id, "dependson_type", "view")
				}
			}
		})
	}},

	{schema: internal, name: "show_columns", columns: "table_id oid, column_name text, data_type text, is_nullable bool, column_default text, generation_expression text, indices text[], is_hidden bool, comment text", rows: showColumns},
	{schema: internal, name: "show_indexes", columns: "table_id oid, table_name text, index_name text, non_unique bool, seq_in_index int8, column_name text, direction text, storing bool, implicit bool, comment text", rows: func(w *writer) {
		w.add("table_id", 0) // so that a condition on the table is evaluated, and fails if there is none
		w.each(func(_ string, t relation) {
			for _, x := range public(t.Table) {
				for i, p := range parts(t.Table, x) {
					w.add("table_id", t.ID, "table_name", t.Name, "index_name", x.Name, "non_unique", !x.IsUnique(), "seq_in_index", i+1, "column_name", p.column, "direction", p.direction, "storing", p.storing,
						"implicit", p.implicit, "comment", some(x.Comment))
				}
			}
		})
	}},
	{schema: internal, name: "show_constraints", columns: "table_id oid, table_name text, constraint_name text, constraint_type text, details text, validated bool", rows: func(w *writer) {
		w.add("table_id", 0) // so that a condition on the table is evaluated, and fails if there is none
		w.each(func(_ string, t relation) {
			for _, c := range w.allConstraints(t.Table) {
				w.add("table_id", t.ID, "table_name", t.Name, "constraint_name", c.name, "constraint_type", c.kind, "details", c.details, "validated", c.valid)
			}
		})
	}},
	{schema: internal, name: "show_tables", columns: "database_name text, schema_name text, table_name text, type text, owner text, estimated_row_count int8, comment text", rows: func(w *writer) {
		w.each(func(db string, t relation) {
			kind := map[catalog.Kind]string{catalog.ViewKind: "view", catalog.MaterializedViewKind: "materialized view", catalog.SequenceKind: "sequence"}[t.Kind]
			row := []any{"database_name", db, "schema_name", t.schema, "table_name", t.Name, "type", cmp.Or(kind, "table"), "owner", t.Owner, "comment", t.Comment}
			if s := w.Catalog.Statistics(t.Table); s != nil {
				row = append(row, "estimated_row_count", s.Rows)
			}
			w.add(row...)
		})
		for _, d := range definitions {
			if d.schema == schema.System {
				w.add("database_name", d.schema, "schema_name", "public", "table_name", d.name, "type", "table", "comment", "")
				continue
			}
			w.add("schema_name", d.schema, "table_name", d.name, "type", "table", "comment", "")
		}
	}},
	{schema: internal, name: "show_grants", columns: "kind text, object_id int8, database_name text, schema_name text, table_name text, grantee text, privilege_type text", rows: showGrants},
	{schema: internal, name: "show_schemas", columns: "database_name text, schema_name text", rows: func(w *writer) {
		for _, d := range w.Catalog.Databases() {
			names := slices.Clone(schemaNames)
			for _, s := range w.Catalog.Schemas(d.ID) {
				names = append(names, s.Name)
			}
			slices.Sort(names)
			for _, n := range names {
				w.add("database_name", d.Name, "schema_name", n)
			}
		}
	}},
	{schema: internal, name: "show_roles", columns: "username text, options text, member_of text[], login bool", rows: func(w *writer) {
		for _, r := range w.Catalog.Roles() {
			options := ""
			for _, o := range []struct {
				on   bool
				name string
			}{{r.CreateDB, "CREATEDB"}, {r.CreateRole, "CREATEROLE"}, {!r.Login, "NOLOGIN"}} {
				if o.on && options != "" {
					options += ", "
				}
				if o.on {
					options += o.name
				}
			}
			var in []string
			for _, m := range r.MemberOf {
				in = append(in, m.Role)
			}
			w.add("username", r.Name, "options", options, "member_of", in, "login", r.Login)
		}
	}},
	{schema: internal, name: "show_types", columns: "database_name text, schema_name text, name text, labels text[], owner text", rows: func(w *writer) {
		for _, d := range w.Catalog.Databases() {
			for _, e := range w.Catalog.Enums(d.ID) {
				var labels []string
				for _, l := range e.Labels {
					labels = append(labels, l.Label)
				}
				w.add("database_name", d.Name, "schema_name", schemaName(w.Catalog.Schemas(d.ID), e.Schema), "name", e.Name, "labels", labels, "owner", e.Owner)
			}
		}
	}},
	{schema: internal, name: "show_statistics", columns: "table_id oid, statistics_name text, column_names text[], created timestamptz, row_count int8, distinct_count int8, null_count int8, histogram_id int8, avg_size int8", rows: showStatistics},
	{schema: internal, name: "show_histograms", columns: "histogram_id int8, upper_bound text, range_rows int8, distinct_range_rows float8, equal_rows int8", rows: showHistograms},
}

func schemaName(schemas []*catalog.Schema, id catalog.ID) string {
	for _, s := range schemas {
		if s.ID == id {
			return s.Name
		}
	}
	return ""
}

// each calls fn for the stored tables of all databases, with the database's name.
func (s *Source) each(fn func(db string, t relation)) {
	for _, d := range s.Catalog.Databases() {
		schemas := s.Catalog.Schemas(d.ID)
		for _, t := range s.Catalog.Tables(d.ID) {
			if !s.private || s.Catalog.Sees(s.User, t) {
				fn(d.Name, relation{t, schemaName(schemas, t.Schema), t.Schema})
			}
		}
	}
}

func showColumns(w *writer) {
	one := func(t *catalog.Table) {
		indices := map[string][]string{} // by column
		for _, x := range public(t) {
			for _, p := range parts(t, x) {
				indices[p.column] = append(indices[p.column], x.Name)
			}
		}
		for _, c := range shown(t) {
			w.add("table_id", t.ID, "column_name", c.Name, "data_type", w.typeSQL(c.Type), "is_nullable", !c.NotNull, "column_default", some(w.shown(c.Default)), "generation_expression", w.shown(c.Computed), "indices", indices[c.Name],
				"is_hidden", c.Hidden, "comment", some(c.Comment))
		}
	}
	w.each(func(_ string, t relation) { one(t.Table) })
	for _, d := range definitions {
		one(d.table)
	}
}

func showGrants(w *writer) {
	list := func(kind string, id catalog.ID, db, in, table any, all []catalog.Grant) {
		for _, g := range all {
			for _, p := range schema.PrivilegeNames(g.Privileges) {
				w.add("kind", kind, "object_id", id, "database_name", db, "schema_name", in, "table_name", table, "grantee", g.Role, "privilege_type", p)
			}
		}
	}
	for _, d := range w.Catalog.Databases() {
		all := slices.DeleteFunc(grants(&d.Header), func(g catalog.Grant) bool { // every user has these
			return g.Role == "public" && g.Privileges&^(catalog.Connect|catalog.Temporary) == 0
		})
		for i := range all {
			if all[i].Privileges&catalog.CreateSchema != 0 { // both dialects call it CREATE
				all[i].Privileges |= catalog.Create
			}
		}
		names := append([]string{"public"}, schemaNames...) // CockroachDB shows the privileges on a database for each schema that it has by itself
		for _, n := range names {
			list("DATABASE", d.ID, d.Name, n, nil, all)
		}
		for _, s := range w.Catalog.Schemas(d.ID) {
			list("SCHEMA", s.ID, d.Name, s.Name, nil, grants(&s.Header))
		}
	}
	w.each(func(db string, t relation) { list("TABLE", t.ID, db, t.schema, t.Name, grants(&t.Header)) })
	for _, d := range definitions {
		if d.schema == schema.System {
			const own = catalog.Select | catalog.Granting
			list("TABLE", d.table.ID, d.schema, "public", d.name, []catalog.Grant{{Role: schema.Admin, Privileges: own}, {Role: schema.Root, Privileges: own}})
			continue
		}
		list("TABLE", d.table.ID, w.Database, d.schema, d.name, []catalog.Grant{{Role: "public", Privileges: catalog.Select}})
	}
}

func showStatistics(w *writer) {
	w.add("table_id", 0) // as in show_indexes
	w.each(func(_ string, t relation) {
		s := w.Catalog.Statistics(t.Table)
		if s == nil || schema.AccessOf(w.Catalog).CheckReadAll(t.Table) != nil {
			return
		}
		for _, c := range slices.Concat(s.Earlier, s.Columns) {
			var names []string
			for _, id := range c.Columns {
				if col := t.Column(id); col != nil {
					names = append(names, col.Name)
				}
			}
			at, rows, histogram := c.At, c.Rows, any(nil)
			if at == 0 {
				at, rows = s.At, s.Rows
			}
			if len(c.Buckets) > 0 {
				histogram = histogramID(t.Table, &c)
			}
			w.add("table_id", t.ID, "statistics_name", some(c.Name), "column_names", names, "created", timestamp(at), "histogram_id", histogram, "row_count", rows, "distinct_count", c.Distinct, "null_count", c.Nulls, "avg_size", c.AvgSize)
		}
	})
}

// histogramID names a column's histogram for SHOW HISTOGRAM.
func histogramID(t *catalog.Table, c *catalog.ColumnStatistics) int64 {
	return int64(t.ID)<<32 | int64(c.Columns[0])
}

func showHistograms(w *writer) {
	w.each(func(_ string, t relation) {
		s := w.Catalog.Statistics(t.Table)
		if s == nil || schema.AccessOf(w.Catalog).CheckReadAll(t.Table) != nil {
			return
		}
		for _, c := range s.Columns {
			col := t.Column(c.Columns[0])
			if col == nil {
				continue
			}
			for _, b := range c.Buckets {
				if d, err := row.DecodeKey(col.Type, b.Upper); err == nil {
					w.add("histogram_id", histogramID(t.Table, &c), "upper_bound", types.FormatText(d, col.Type, nil), "range_rows", b.Less, "distinct_range_rows", float64(b.DistinctLess), "equal_rows", b.Equal)
				}
			}
		}
	})
}
