package virtual

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

func timestamp(micros int64) types.Datum { return types.TimestampTZ(micros) }

// Expand replaces SHOW by the query over virtual tables that answers it, as a statement and in FROM [SHOW ...]. What has no such
// query stays as it is: the session answers it, or refuses it when it runs.
func Expand(s *parser.Statement) {
	if q := show(s.Tree, false); q != nil {
		s.Tree = q
	}
	if p, ok := s.Tree.(*tree.Prepare); ok {
		if q := show(p.Statement, false); q != nil {
			p.Statement = q
		}
	}
	for _, r := range s.Refs {
		if q := show(r.Statement, true); q != nil {
			r.Statement = q
		}
	}
}

// show is the query for a SHOW, or nil. Within FROM there must be one for session variables too.
func show(statement tree.Statement, from bool) *tree.Select {
	s, ok := statement.(*tree.Show)
	if !ok {
		return nil
	}
	text := showQuery(s)
	if text == "" && from && s.What == "" && !s.Cluster {
		text = "SELECT current_setting(" + tree.QuoteText(s.Name) + ") AS " + tree.Quote(s.Name)
	}
	if text == "" {
		return nil
	}
	query, err := parser.ParseRewrite(text, s.Pos)
	if err != nil {
		return nil // a mistake in this file, which the tests of SHOW find
	}
	return query.(*tree.Select)
}

func showQuery(s *tree.Show) (text string) {
	if s.Table == nil && (s.What == "COLUMNS" || s.What == "INDEXES" || s.What == "CONSTRAINTS") {
		return ""
	}
	switch s.What {
	case "":
		if s.Name == "all" && !s.Cluster {
			text = "SELECT variable, value FROM crdb_internal.session_variables WHERE NOT hidden ORDER BY variable"
		}
	case "DATABASES":
		text = "SELECT name AS database_name" + comment(s, "") + " FROM crdb_internal.databases ORDER BY name"
	case "SCHEMAS":
		text = "SELECT schema_name FROM crdb_internal.show_schemas WHERE database_name = " + database(s.Name) + " ORDER BY schema_name"
	case "TABLES", "SEQUENCES", "VIEWS":
		text = showTables(s)
	case "COLUMNS":
		text = "SELECT column_name, data_type, is_nullable, column_default, generation_expression, indices, is_hidden" + comment(s, "") + " FROM crdb_internal.show_columns WHERE table_id = " + tableID(s)
	case "INDEXES":
		text = "SELECT table_name, index_name, non_unique, seq_in_index, column_name, direction, storing, implicit" + comment(s, "") + " FROM crdb_internal.show_indexes WHERE "
		if s.On != "DATABASE" {
			text += "table_id = " + tableID(s)
			break
		}
		text += exists(s.Table.Table) + " AND table_id::INT8 IN (SELECT table_id FROM crdb_internal.tables WHERE database_name = " + tree.QuoteText(s.Table.Table) + ") ORDER BY 1, 2, 4"
	case "CONSTRAINTS":
		text = "SELECT table_name, constraint_name, constraint_type, details, validated FROM crdb_internal.show_constraints WHERE table_id = " + tableID(s) + " ORDER BY constraint_name"
	case "CREATE":
		if s.Table == nil {
			if s.On == "DATABASE" {
				text = "SELECT name AS database_name, 'CREATE DATABASE ' || quote_ident(name) || " + withRegions + " AS create_statement FROM crdb_internal.databases WHERE name = " + tree.QuoteText(s.Name)
				break
			}
			text = "SELECT create_statement FROM crdb_internal.create_statements WHERE database_name = current_database()"
			break
		}
		text = "SELECT " + tree.QuoteText(written(s.Table)) + " AS table_name, create_statement FROM crdb_internal.create_statements WHERE descriptor_id = " + tableID(s) + "::INT8"
	case "GRANTS":
		text = showGrantsQuery(s)
	case "USERS":
		text = "SELECT username AS user_name FROM system.users WHERE NOT \"isRole\" ORDER BY username"
	case "ROLES":
		text = "SELECT username, options, member_of FROM crdb_internal.show_roles ORDER BY username"
	case "TYPES", "ENUMS":
		text = "SELECT schema_name AS schema, name, labels AS values, owner FROM crdb_internal.show_types WHERE database_name = current_database() ORDER BY name"
	case "STATISTICS":
		if s.Table == nil || slices.Contains(s.Options, "USING JSON") {
			break
		}
		text = "SELECT statistics_name, column_names, created, row_count, distinct_count, null_count, histogram_id FROM crdb_internal.show_statistics WHERE table_id = " + tableID(s)
	case "HISTOGRAM":
		text = "SELECT upper_bound, range_rows, distinct_range_rows, equal_rows FROM crdb_internal.show_histograms WHERE histogram_id = " + s.Name
	case "JOBS":
		text = "SELECT job_id, job_type, description, statement, user_name, status, running_status, created, started, finished, modified, fraction_completed, error, coordinator_id FROM crdb_internal.jobs"
	}
	return text
}

// database is the named one, or the session's.
func database(name string) string {
	if name == "" {
		return "current_database()"
	}
	return tree.QuoteText(name)
}

// comment adds the column for WITH COMMENT.
func comment(s *tree.Show, column string) string {
	for _, o := range s.Options {
		if o == "WITH COMMENT" {
			return ", comment" + column
		}
	}
	return ""
}

// written is a name as the statement had it.
func written(n *tree.TableName) string {
	var parts []string
	for _, p := range []string{n.Catalog, n.Schema, n.Table} {
		if p != "" {
			parts = append(parts, tree.Quote(p))
		}
	}
	return strings.Join(parts, ".")
}

// tableID is an expression that finds the table, or fails with 42P01 or 42501. It is a subquery, so that it is computed once and not for each row.
func tableID(s *tree.Show) string {
	return "(SELECT crdb_internal.shown_table(" + regclass(s.Table) + "))"
}

func regclass(n *tree.TableName) string {
	return tree.QuoteText(tree.String(n)) + "::REGCLASS::OID"
}

// showTables lists tables of a database, a schema, or a schema of a database.
func showTables(s *tree.Show) string {
	text, where := "SELECT table_name"+comment(s, ""), "type != 'sequence'"
	switch s.What {
	case "SEQUENCES":
		text, where = "SELECT table_name AS sequence_name", "type = 'sequence'"
	case "VIEWS":
		where = "type = 'view'"
	}
	n := s.Table
	if n != nil && n.Schema == "" && !slices.Contains(schemaNames, n.Table) {
		where += " AND (EXISTS (SELECT 1 FROM crdb_internal.show_schemas WHERE database_name = current_database() AND schema_name = " + tree.QuoteText(n.Table) + ") OR " + exists(n.Table) + ")"
	}
	text += " FROM crdb_internal.show_tables WHERE " + where
	switch {
	case n == nil:
		text += " AND database_name = current_database() AND schema_name = 'public'"
	case n.Schema != "": // database.schema
		text += " AND coalesce(database_name, " + tree.QuoteText(n.Schema) + ") = " + tree.QuoteText(n.Schema) + " AND schema_name = " + tree.QuoteText(n.Table)
	case slices.Contains(schemaNames, n.Table):
		text += " AND schema_name = " + tree.QuoteText(n.Table)
	default: // a schema of this database, or else another database
		q := tree.QuoteText(n.Table)
		text += " AND (database_name = current_database() AND schema_name = " + q + " OR database_name = " + q + " AND schema_name = 'public'" +
			" AND NOT EXISTS (SELECT 1 FROM crdb_internal.show_schemas WHERE database_name = current_database() AND schema_name = " + q + "))"
	}
	return text + " ORDER BY table_name"
}

// exists is a condition that fails with 3D000 if there is no such database.
func exists(database string) string {
	return "has_database_privilege(" + tree.QuoteText(database) + ", 'CONNECT') IS NOT NULL"
}

func showGrantsQuery(s *tree.Show) string {
	if s.On == "ROLE" {
		where := "true"
		if s.Table != nil {
			roles := []string{s.Table.Table}
			for _, n := range s.More {
				roles = append(roles, n.Table)
			}
			where = `"role"` + among(roles)
		}
		if s.Names != nil {
			where += " AND member" + among(s.Names)
		}
		return `SELECT "role" AS role_name, member, "isAdmin" AS is_admin FROM system.role_members WHERE ` + where + " ORDER BY 1, 2"
	}
	columns, where := "database_name, schema_name, table_name, grantee, privilege_type", "kind = 'TABLE' AND database_name = current_database()"
	if s.On == "DATABASE" || s.On == "SCHEMA" {
		columns = "database_name, schema_name, grantee, privilege_type"
	}
	if s.Table != nil {
		var each []string
		for _, n := range append([]tree.TableName{*s.Table}, s.More...) {
			each = append(each, grantedOn(s.On, &n))
		}
		where = "(" + strings.Join(each, " OR ") + ")"
	}
	if s.Names != nil {
		where += " AND grantee" + among(s.Names)
	}
	return "SELECT " + columns + " FROM crdb_internal.show_grants WHERE " + where + " ORDER BY " + columns
}

// grantedOn is the condition for the grants on one name, of a kind.
func grantedOn(kind string, n *tree.TableName) string {
	switch {
	case kind == "DATABASE":
		return exists(n.Table) + " AND kind = 'DATABASE' AND database_name = " + tree.QuoteText(n.Table)
	case kind == "SCHEMA":
		return "kind = 'SCHEMA' AND database_name = current_database() AND schema_name = " + tree.QuoteText(n.Table)
	case n.Table != "*":
		return "kind = 'TABLE' AND object_id = " + regclass(n) + "::INT8"
	case n.Catalog != "" || n.Schema == "":
		return "kind = 'TABLE' AND database_name = " + database(n.Catalog) + " AND schema_name = " + tree.QuoteText(cmp.Or(n.Schema, "public"))
	}
	q := tree.QuoteText(n.Schema) // a schema of this database, or another database
	return "kind = 'TABLE' AND (database_name = current_database() AND schema_name = " + q + " OR database_name = " + q + " AND schema_name = 'public')"
}

// among is IN with a list of texts.
func among(names []string) string {
	var quoted []string
	for _, n := range names {
		quoted = append(quoted, tree.QuoteText(n))
	}
	return " IN (" + strings.Join(quoted, ", ") + ")"
}
