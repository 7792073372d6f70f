package virtual

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
)

// yes writes a truth value as information_schema has it.
func yes(b bool) string {
	if b {
		return "YES"
	}
	return "NO"
}

// informationTables are those of information_schema. Their catalog is the session's database.
var informationTables = []*definition{
	{schema: information, name: "schemata", columns: "catalog_name text!, schema_name text!, schema_owner text, default_character_set_name text, sql_path text", rows: func(w *writer) {
		for _, n := range w.systemSchemas() {
			w.add("catalog_name", w.Database, "schema_name", n)
		}
		if db := w.database(); db != nil {
			for _, s := range w.Catalog.Schemas(db.ID) {
				w.add("catalog_name", w.Database, "schema_name", s.Name, "schema_owner", s.Owner)
			}
		}
	}},
	{schema: information, name: "tables", columns: `table_catalog text!, table_schema text!, table_name text!, table_type text!, self_referencing_column_name text, reference_generation text,
		user_defined_type_catalog text, user_defined_type_schema text, user_defined_type_name text, is_insertable_into text!, is_typed text=NO, commit_action text, version int8`, rows: func(w *writer) {
		for _, t := range w.relations() {
			kind := "BASE TABLE"
			switch t.Kind {
			case catalog.SequenceKind, catalog.MaterializedViewKind:
				continue
			case catalog.ViewKind:
				kind = "VIEW"
			case catalog.VirtualKind:
				kind = "SYSTEM VIEW"
			}
			if t.Temporary {
				kind = "LOCAL TEMPORARY"
			}
			w.add("table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "table_type", kind, "is_insertable_into", yes(t.Kind == catalog.TableKind || w.updatableColumns(t.Table) != nil), "version", int64(t.Version))
		}
	}},
	{schema: information, name: "columns", columns: `table_catalog text!, table_schema text!, table_name text!, column_name text!, ordinal_position int8!, column_default text, is_nullable text!, data_type text!,
		character_maximum_length int8, character_octet_length int8, numeric_precision int8, numeric_precision_radix int8, numeric_scale int8, datetime_precision int8, interval_type text,
		interval_precision int8, character_set_catalog text, character_set_schema text, character_set_name text, collation_catalog text, collation_schema text, collation_name text,
		domain_catalog text, domain_schema text, domain_name text, udt_catalog text, udt_schema text, udt_name text, scope_catalog text, scope_schema text, scope_name text, maximum_cardinality int8,
		dtd_identifier text, is_self_referencing text, is_identity text=NO, identity_generation text, identity_start text, identity_increment text, identity_maximum text, identity_minimum text,
		identity_cycle text, is_generated text=NEVER, generation_expression text=, is_updatable text, is_hidden text!, crdb_sql_type text!,
		column_comment text?`, rows: columns},
	{schema: information, name: "views", columns: `table_catalog text!, table_schema text!, table_name text!, view_definition text!, check_option text, is_updatable text=NO, is_insertable_into text=NO,
		is_trigger_updatable text=NO, is_trigger_deletable text=NO, is_trigger_insertable_into text=NO`, rows: func(w *writer) {
		for _, t := range w.stored() {
			if t.Kind == catalog.ViewKind {
				updatable := yes(w.updatableColumns(t.Table) != nil)
				w.add("table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "view_definition", w.viewQuery(t.Table),
					"check_option", w.checkOption(t.View), "is_updatable", updatable, "is_insertable_into", updatable,
					"is_trigger_updatable", yes(hasInsteadOf(t.Table, catalog.OnUpdate)), "is_trigger_deletable", yes(hasInsteadOf(t.Table, catalog.OnDelete)),
					"is_trigger_insertable_into", yes(hasInsteadOf(t.Table, catalog.OnInsert)))
			}
		}
	}},
	{schema: information, name: "sequences", columns: `sequence_catalog text!, sequence_schema text!, sequence_name text!, data_type text!, numeric_precision int8=64, numeric_precision_radix int8=2, numeric_scale int8=0,
		start_value text!, minimum_value text!, maximum_value text!, increment text!, cycle_option text!`, rows: func(w *writer) {
		for _, t := range w.stored() {
			if s := t.Sequence; s != nil && !(w.postgres() && w.isIdentitySequence(t.Table)) {
				number := func(n int64) string { return types.FormatText(types.Int(n), types.IntType, nil) }
				w.add("sequence_catalog", w.Database, "sequence_schema", t.schema, "sequence_name", t.Name, "data_type", sequenceType(s).String(), "start_value", number(s.Start),
					"numeric_precision", int(sequenceType(s).Width), "minimum_value", number(s.Min), "maximum_value", number(s.Max), "increment", number(s.Increment), "cycle_option", yes(s.Cycle))
			}
		}
	}},
	{schema: information, name: "table_constraints", columns: `constraint_catalog text!, constraint_schema text!, constraint_name text!, table_catalog text!, table_schema text!, table_name text!, constraint_type text!,
		is_deferrable text=NO, initially_deferred text=NO`, rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, c := range w.standardConstraints(t.Table) {
				w.add("constraint_catalog", w.Database, "constraint_schema", t.schema, "constraint_name", c.name, "table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "constraint_type", c.kind,
					"is_deferrable", yes(c.deferrable), "initially_deferred", yes(c.deferred))
			}
		}
	}},
	{schema: information, name: "check_constraints", columns: "constraint_catalog text!, constraint_schema text!, constraint_name text!, check_clause text!", rows: func(w *writer) {
		seen := map[[3]string]bool{} // equal checks of two tables are one row
		w.domainChecks(func(u *catalog.UserType, k *catalog.Check, _, definition string) {
			w.add("constraint_catalog", w.Database, "constraint_schema", w.Catalog.TypeName(u).Schema, "constraint_name", k.Name, "check_clause", strings.TrimPrefix(definition, "CHECK "))
		})
		for _, t := range w.stored() {
			for _, c := range w.standardConstraints(t.Table) {
				if key := [3]string{t.schema, c.name, c.details}; c.letter == "c" && !seen[key] {
					seen[key] = w.postgres()
					clause := strings.TrimPrefix(c.details, "CHECK ")
					w.add("constraint_catalog", w.Database, "constraint_schema", t.schema, "constraint_name", c.name, "check_clause", clause)
				}
			}
		}
	}},
	{schema: information, name: "key_column_usage", columns: `constraint_catalog text!, constraint_schema text!, constraint_name text!, table_catalog text!, table_schema text!, table_name text!, column_name text!,
		ordinal_position int8!, position_in_unique_constraint int8`, rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, c := range w.constraints(t.Table) {
				for i, id := range c.columns {
					if c.letter == "c" {
						continue
					}
					row := []any{"constraint_catalog", w.Database, "constraint_schema", t.schema, "constraint_name", c.name, "table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name,
						"column_name", t.Column(id).Name, "ordinal_position", i + 1}
					if c.letter == "f" {
						row = append(row, "position_in_unique_constraint", w.referencedPosition(c.foreign, i))
					}
					w.add(row...)
				}
			}
		}
	}},
	{schema: information, name: "constraint_column_usage", columns: "table_catalog text!, table_schema text!, table_name text!, column_name text!, constraint_catalog text!, constraint_schema text!, constraint_name text!", rows: constraintColumns},
	{schema: information, name: "referential_constraints", columns: `constraint_catalog text!, constraint_schema text!, constraint_name text!, unique_constraint_catalog text!, unique_constraint_schema text!,
		unique_constraint_name text, match_option text!, update_rule text!, delete_rule text!, table_name text!, referenced_table_name text!`, rows: referential},
	{schema: information, name: "statistics", columns: `table_catalog text!, table_schema text!, table_name text!, non_unique text!, index_schema text!, index_name text!, seq_in_index int8!, column_name text!,
		collation text, cardinality int8, direction text!, storing text!, implicit text!`, rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, x := range public(t.Table) {
				for i, p := range parts(t.Table, x) {
					w.add("table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "non_unique", yes(!x.IsUnique()), "index_schema", t.schema, "index_name", x.Name, "seq_in_index", i+1,
						"column_name", p.column, "direction", p.direction, "storing", yes(p.storing), "implicit", yes(p.implicit))
				}
			}
		}
	}},
	{schema: information, name: "table_privileges", columns: privilegeColumns, rows: tablePrivileges},
	{schema: information, name: "role_table_grants", columns: privilegeColumns, rows: tablePrivileges},
	{schema: information, name: "schema_privileges", columns: "grantee text!, table_catalog text!, table_schema text!, privilege_type text!, is_grantable text", rows: func(w *writer) {
		if db := w.database(); db != nil {
			for _, s := range w.Catalog.Schemas(db.ID) {
				for _, g := range grants(&s.Header) {
					for _, p := range schema.PrivilegeNames(g.Privileges) {
						w.add("grantee", g.Role, "table_catalog", w.Database, "table_schema", s.Name, "privilege_type", p)
					}
				}
			}
		}
	}},
	{schema: information, name: "applicable_roles", columns: "grantee text!, role_name text!, is_grantable text!", rows: roles},
	{schema: information, name: "administrable_role_authorizations", columns: "grantee text!, role_name text!, is_grantable text!", rows: roles},
	{schema: information, name: "enabled_roles", columns: "role_name text!", rows: func(w *writer) {
		for _, r := range w.Catalog.Roles() {
			if w.Catalog.IsMember(w.User, r.Name) {
				w.add("role_name", r.Name)
			}
		}
	}},
	{schema: information, name: "character_sets", columns: "character_set_catalog text, character_set_schema text, character_set_name text!, character_repertoire text!, form_of_use text!, default_collate_name text", rows: func(w *writer) {
		w.add("character_set_name", "UTF8", "character_repertoire", "UCS", "form_of_use", "UTF8", "default_collate_name", "default")
	}},
	{schema: information, name: "routines", columns: routineColumns, rows: informationRoutines},
	{schema: information, name: "parameters", columns: parameterColumns, rows: informationParameters},
	{schema: information, name: "triggers", columns: `trigger_catalog text, trigger_schema text, trigger_name text, event_manipulation text, event_object_catalog text,
		event_object_schema text, event_object_table text, action_order int4, action_condition text, action_statement text, action_orientation text, action_timing text,
		action_reference_old_table text, action_reference_new_table text, action_reference_old_row text, action_reference_new_row text, created timestamptz`, rows: informationTriggers},
}

const privilegeColumns = "grantor text, grantee text!, table_catalog text!, table_schema text!, table_name text!, privilege_type text!, is_grantable text, with_hierarchy text"

func tablePrivileges(w *writer) {
	for _, t := range w.relations() {
		list := grants(&t.Header)
		if t.Kind == catalog.VirtualKind {
			list = []catalog.Grant{{Role: "public", Privileges: catalog.Select}}
		}
		for _, g := range list {
			for _, p := range schema.PrivilegeNames(g.Privileges) {
				w.add("grantee", g.Role, "table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "privilege_type", p, "with_hierarchy", yes(p == "SELECT"))
			}
		}
	}
}

func roles(w *writer) {
	for _, r := range w.Catalog.Roles() {
		for _, m := range r.MemberOf {
			if w.Catalog.IsMember(w.User, r.Name) {
				w.add("grantee", r.Name, "role_name", m.Role, "is_grantable", yes(m.Admin))
			}
		}
	}
}

// postgresColumn returns the values of information_schema.columns that only the PostgreSQL dialect has.
func (s *Source) postgresColumn(t *catalog.Table, c *catalog.Column) []any {
	row := []any{"dtd_identifier", strconv.Itoa(int(t.Attnum(c.ID))), "identity_cycle", "NO", "is_self_referencing", "NO"}
	if c.Computed != "" {
		row = append(row, "is_updatable", "YES")
	}
	if c.Type.Family == types.IntervalFamily {
		row = append(row, "interval_type", some(intervalFields(c.Type)))
	}
	if n, ok := s.userTypeName(c.Type); ok && c.Type.IsUserArray() {
		row = append(row, "udt_schema", n.Schema, "udt_name", "_"+n.Table)
	}
	return row
}

// standardConstraints adds to the constraints of t the checks by which PostgreSQL's information_schema
// shows NOT NULL.
func (s *Source) standardConstraints(t *catalog.Table) []constraint {
	all := s.constraints(t)
	for _, c := range s.columnsOf(t) {
		if c.NotNull && s.postgres() && t.Kind == catalog.TableKind {
			name := fmt.Sprintf("%d_%d_%d_not_null", t.Schema, t.ID, t.Attnum(c.ID))
			all = append(all, constraint{name: name, letter: "c", kind: "CHECK", details: "CHECK " + c.Name + " IS NOT NULL"})
		}
	}
	return all
}

// referencedPosition returns the position, in the referenced key, of the ith column of a foreign key.
func (s *Source) referencedPosition(f *catalog.ForeignKey, i int) int {
	if to, err := s.Catalog.TableByID(f.RefTable); err == nil {
		if x := referenced(to, f); x != nil {
			i = slices.IndexFunc(x.Columns, func(k catalog.IndexColumn) bool { return k.Column == f.RefColumns[i] })
		}
	}
	return i + 1
}

// isIdentitySequence reports whether a sequence belongs to an identity column.
func (s *Source) isIdentitySequence(t *catalog.Table) bool {
	owner, err := s.Catalog.TableByID(t.Sequence.OwnerTable)
	if err != nil {
		return false
	}
	c := owner.Column(t.Sequence.OwnerColumn)
	return c != nil && c.Identity != "" && slices.Contains(c.Sequences, t.ID)
}

func columns(w *writer) {
	for _, t := range w.relations() {
		if w.postgres() && (t.Kind == catalog.SequenceKind || t.Kind == catalog.MaterializedViewKind) {
			continue
		}
		for i, c := range w.columnsOf(t.Table) {
			row := []any{"table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "column_name", c.Name, "ordinal_position", i + 1, "column_default", some(w.defaultOf(t.Table, c)),
				"is_nullable", yes(!c.NotNull), "data_type", dataType(c.Type), "udt_catalog", w.Database, "udt_schema", w.typeSchema(c.Type), "udt_name", c.Type.Internal(), "is_updatable", yes(c.Computed == "" && t.Kind == catalog.TableKind || slices.Contains(w.updatableColumns(t.Table), c.Name)),
				"is_hidden", yes(c.Hidden), "crdb_sql_type", w.typeSQL(c.Type), "generation_expression", w.shown(c.Computed), "is_identity", yes(c.Identity != ""), "identity_generation", some(c.Identity)}
			if row = append(row, "column_comment", some(c.Comment), "collation_name", some(collationName(c.Type))); c.Computed != "" {
				row = append(row, "is_generated", "ALWAYS")
			}
			if w.postgres() { // tools pass the position to col_description, so it is attnum
				row = append(row, "ordinal_position", t.Attnum(c.ID), "generation_expression", some(w.columnExpression(t.Table, c, c.Computed)))
				row = append(row, w.postgresColumn(t.Table, c)...)
			}
			if c.Identity != "" && len(c.Sequences) > 0 {
				if seq, err := w.Catalog.TableByID(c.Sequences[0]); err == nil {
					s, text := seq.Sequence, func(n int64) string { return strconv.FormatInt(n, 10) }
					row = append(row, "identity_start", text(s.Start), "identity_increment", text(s.Increment), "identity_maximum", text(s.Max),
						"identity_minimum", text(s.Min), "identity_cycle", yes(s.Cycle))
				}
			}
			w.add(slices.Concat(row, w.sizes(c.Type.WithCollation(nil)), w.domainColumns(c.Type))...)
		}
	}
}

// dataType is a type without its modifiers, by the names of the standard.
func dataType(t *types.Type) string {
	switch {
	case t.Family == types.ArrayFamily:
		return "ARRAY"
	case t.TypeID != 0, t.Elem == nil && t.Extension() != "", t.CompositeID() != 0:
		return "USER-DEFINED"
	}
	if plain := types.ByOID(t.OID); plain != nil {
		return plain.String()
	}
	return t.String()
}

// sizes returns the columns of information_schema.columns that limit the values of a type.
func (s *Source) sizes(t *types.Type) []any {
	switch t.Family {
	case types.StringFamily, types.BitFamily:
		switch {
		case s.postgres() && t.Width == 0 && (t.OID == types.OIDText || t.OID == types.OIDVarchar || t.OID == types.OIDBPChar):
			return []any{"character_octet_length", 1 << 30}
		case s.postgres() && t.Width > 0 && t.Family == types.BitFamily:
			return []any{"character_maximum_length", int(t.Width)}
		case t.Width > 0:
			return []any{"character_maximum_length", int(t.Width), "character_octet_length", int(t.Width) * 4}
		}
	case types.IntFamily:
		return []any{"numeric_precision", int(t.Width), "numeric_precision_radix", 2, "numeric_scale", 0}
	case types.FloatFamily:
		return []any{"numeric_precision", map[int32]int{32: 24, 64: 53}[t.Width], "numeric_precision_radix", 2}
	case types.DecimalFamily:
		if t.Precision > 0 {
			return []any{"numeric_precision", int(t.Precision), "numeric_precision_radix", 10, "numeric_scale", int(t.Scale)}
		}
		return []any{"numeric_precision_radix", 10}
	case types.TimeFamily, types.TimeTZFamily, types.TimestampFamily, types.TimestampTZFamily, types.IntervalFamily:
		if t.PrecisionSet || t.Precision > 0 {
			return []any{"datetime_precision", int(t.Precision)}
		}
		return []any{"datetime_precision", 6}
	case types.DateFamily:
		return []any{"datetime_precision", 0}
	}
	return nil
}

func constraintColumns(w *writer) {
	for _, t := range w.stored() {
		for _, c := range w.constraints(t.Table) {
			to, ids, in := t.Table, c.columns, t.schema
			if c.foreign != nil {
				var err error
				if to, err = w.Catalog.TableByID(c.foreign.RefTable); err != nil {
					continue
				}
				ids, in = c.foreign.RefColumns, w.Catalog.FullName(to).Schema
			}
			for _, id := range ids {
				w.add("table_catalog", w.Database, "table_schema", in, "table_name", to.Name, "column_name", to.Column(id).Name, "constraint_catalog", w.Database, "constraint_schema", t.schema, "constraint_name", c.name)
			}
		}
	}
}

func referential(w *writer) {
	rule := func(a catalog.Action) string {
		if n := actionNames[a]; n != "" {
			return n
		}
		return "NO ACTION"
	}
	for _, t := range w.stored() {
		for i := range t.ForeignKeys {
			f := &t.ForeignKeys[i]
			to, err := w.Catalog.TableByID(f.RefTable)
			if err != nil {
				continue
			}
			name, match := any(nil), "NONE"
			if x := referenced(to, f); x != nil {
				name = x.Name
			}
			if f.Full {
				match = "FULL"
			}
			w.add("constraint_catalog", w.Database, "constraint_schema", t.schema, "constraint_name", f.Name, "unique_constraint_catalog", w.Database, "unique_constraint_schema", w.Catalog.FullName(to).Schema,
				"unique_constraint_name", name, "match_option", match, "update_rule", rule(f.OnUpdate), "delete_rule", rule(f.OnDelete), "table_name", t.Name, "referenced_table_name", to.Name)
		}
	}
}

// part is a column in an index, as SHOW INDEXES lists it.
type part struct {
	column, direction string
	storing, implicit bool
}

// parts are the columns of an index: those of its key, those that are stored, and those of the primary key that are there as well.
func parts(t *catalog.Table, x *catalog.Index) []part {
	var all []part
	for _, k := range x.Columns {
		p := part{column: t.Column(k.Column).Name, direction: "ASC"}
		if k.Desc {
			p.direction = "DESC"
		}
		all = append(all, p)
	}
	for _, id := range x.Storing {
		all = append(all, part{column: t.Column(id).Name, direction: "N/A", storing: true})
	}
	for _, id := range x.Suffix {
		all = append(all, part{column: t.Column(id).Name, direction: "ASC", implicit: true})
	}
	return all
}
