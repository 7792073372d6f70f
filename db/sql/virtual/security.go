package virtual

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file shows policies, the options of views, and column and default privileges.

var policyCommands = map[catalog.Privileges]struct{ letter, name string }{
	catalog.RowAccess: {"*", "ALL"}, catalog.Select: {"r", "SELECT"}, catalog.Insert: {"a", "INSERT"}, catalog.Update: {"w", "UPDATE"}, catalog.Delete: {"d", "DELETE"},
}

func policyOID(t *catalog.Table, p catalog.Policy) uint32 { return constraintOID(t, "policy "+p.Name) }

func pgPolicy(w *writer) {
	for _, t := range w.stored() {
		for _, p := range t.Policies {
			roles := []int{0}
			if !slices.Contains(p.Roles, "public") {
				roles = nil
				for _, role := range p.Roles {
					roles = append(roles, int(roleOID(role)))
				}
			}
			w.add("oid", policyOID(t.Table, p), "polname", p.Name, "polrelid", t.ID, "polcmd", policyCommands[p.Commands].letter, "polpermissive", !p.Restrictive,
				"polroles", roles, "polqual", w.policyCondition(t.Table, p.Using), "polwithcheck", w.policyCondition(t.Table, p.Check))
		}
	}
}

func pgPolicies(w *writer) {
	for _, t := range w.stored() {
		for _, p := range t.Policies {
			mode := "PERMISSIVE"
			if p.Restrictive {
				mode = "RESTRICTIVE"
			}
			w.add("schemaname", t.schema, "tablename", t.Name, "policyname", p.Name, "permissive", mode, "roles", slices.Sorted(slices.Values(p.Roles)),
				"cmd", policyCommands[p.Commands].name, "qual", w.policyCondition(t.Table, p.Using), "with_check", w.policyCondition(t.Table, p.Check))
		}
	}
}

func policyComments(w *writer) {
	for _, t := range w.Source.stored() {
		for _, p := range t.Policies {
			if p.Comment != "" {
				w.add("objoid", policyOID(t.Table, p), "classoid", postgresIDs["pg_policy"], "description", p.Comment)
			}
		}
	}
}

// policyCondition returns the text of USING or WITH CHECK, or NULL.
func (s *Source) policyCondition(t *catalog.Table, v *catalog.View) types.Datum {
	if v == nil {
		return nil
	}
	core, ref := build.SimpleQuery(&catalog.View{Query: schema.WithoutDatabase(v.Query, s.Database)})
	text := s.expression(t, tree.String(core.Where))
	if ref.Alias.Columns == nil && (ref.Alias.Name == t.Name || !strings.Contains(text, tree.Quote(ref.Alias.Name))) {
		return types.String(text)
	}
	// The condition uses earlier names of the table or its columns.
	row := &tree.SubqueryRef{Query: &tree.Select{Body: &tree.SelectCore{Items: []tree.SelectItem{{X: &tree.Star{Parts: []string{t.Name}}}}}}, Alias: ref.Alias}
	return types.String("(SELECT " + text + " FROM " + tree.String(row) + ")")
}

// viewOptions returns pg_class.reloptions of a view, or NULL.
func viewOptions(v *catalog.View) types.Datum {
	var options []types.Datum
	if v != nil && v.Barrier {
		options = append(options, types.String("security_barrier=true"))
	}
	if v != nil && v.Invoker {
		options = append(options, types.String("security_invoker=true"))
	}
	if v != nil && v.CheckOption != "" {
		options = append(options, types.String("check_option="+v.CheckOption))
	}
	if options == nil {
		return nil
	}
	return types.NewArray(types.StringType, options)
}

// updatableColumns returns the columns of a view that can be written without triggers.
func (s *Source) updatableColumns(t *catalog.Table) (names []string) {
	if t.Kind == catalog.ViewKind && s.postgres() {
		names, _ = build.UpdatableColumns(s.Catalog.As(schema.Root), t, true)
	}
	return names
}

// checkOption returns information_schema.views.check_option.
func (s *Source) checkOption(v *catalog.View) types.Datum {
	if !s.postgres() && v.CheckOption == "" {
		return nil
	}
	return types.String(strings.ToUpper(cmp.Or(v.CheckOption, "none")))
}

// addedACL is acl for grants that do not include the privileges of the owner.
func (s *Source) addedACL(owner string, grants []catalog.Grant, kind string) types.Datum {
	if grants == nil {
		return nil
	}
	if list, ok := s.acl(&catalog.Header{Owner: owner, Grants: grants}, kind).(*types.Array); ok {
		return types.NewArray(types.StringType, list.Items[1:])
	}
	return nil
}

// grantsOnColumns adds the rows of column_privileges that do not come from grants on the table.
func grantsOnColumns(w *writer, t *catalog.Table, in string) {
	for _, c := range t.Columns {
		for _, g := range t.ColumnGrants[c.ID] {
			for _, p := range schema.PrivilegeNames(g.Privileges) {
				w.add("grantee", g.Grantee(), "table_catalog", w.Database, "table_schema", in, "table_name", t.Name, "column_name", c.Name, "privilege_type", p)
			}
		}
	}
}

func pgDefaultACL(w *writer) {
	db := w.database()
	if db == nil {
		return
	}
	for _, d := range w.Catalog.DefaultGrants(db) {
		kind := map[string]string{"TABLES": "r", "SEQUENCES": "s", "FUNCTIONS": "f", "TYPES": "T", "SCHEMAS": "n"}[d.Kind]
		list := w.addedACL(d.Role, d.Grants, kind)
		if d.Schema == 0 {
			list = w.publicACL(&catalog.Header{Owner: d.Role, Grants: d.Grants}, kind)
		}
		if list != nil {
			w.add("oid", roleOID(fmt.Sprint(d.Role, " ", d.Schema, d.Kind)), "defaclrole", roleOID(d.Role), "defaclnamespace", d.Schema,
				"defaclobjtype", strings.Replace(kind, "s", "S", 1), "defaclacl", list)
		}
	}
}

// withColumnGrants adds to the header of a table the grants on the column that has_column_privilege
// names, or on all columns for has_any_column_privilege.
func (s *Source) withColumnGrants(h *catalog.Header, what string, column types.Datum) *catalog.Header {
	if h == nil || !strings.HasSuffix(what, "column") {
		return h
	}
	t, err := s.Catalog.TableByID(h.ID)
	if err != nil || len(t.ColumnGrants) == 0 {
		return h
	}
	with := *h
	for _, c := range t.Columns {
		if what == "any_column" || column == types.String(c.Name) || column == types.Int(s.attnum(t, c.ID)) {
			with.Grants = slices.Concat(with.Grants, t.ColumnGrants[c.ID])
		}
	}
	return &with
}
