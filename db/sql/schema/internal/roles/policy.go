package roles

import (
	"cmp"
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

func policyNamed(t *catalog.Table, name string) (*catalog.Policy, error) {
	if i := slices.IndexFunc(t.Policies, func(p catalog.Policy) bool { return p.Name == name }); i >= 0 {
		return &t.Policies[i], nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedObject, "policy %q for table %q does not exist", name, t.Name)
}

// editOwnedTable changes and saves a table that the user owns.
func editOwnedTable(e *ddl.Statement, table tree.TableName, change func(*catalog.Table) error) error {
	t, err := e.Catalog.OwnedTable(table)
	if err == nil {
		t, err = e.ModifyTable(t)
	}
	if err == nil {
		err = change(t)
	}
	if err != nil {
		return err
	}
	return e.SaveTable(t)
}

// DefinePolicy runs CREATE POLICY and ALTER POLICY.
func DefinePolicy(e *ddl.Statement, s *tree.DefinePolicy) error {
	return editOwnedTable(e, s.Table, func(t *catalog.Table) error {
		name := cmp.Or(s.Rename, s.Name)
		if other, _ := policyNamed(t, name); other != nil && (!s.Alter || s.Rename != "") {
			return sqlstate.New(sqlstate.DuplicateObject, "policy %q for table %q already exists", name, t.Name)
		}
		if !s.Alter {
			commands, _ := lookup.PrivilegesOf([]string{cmp.Or(s.Command, "ALL")})
			t.Policies = append(t.Policies, catalog.Policy{Name: name, Restrictive: s.Restrictive, Commands: commands & catalog.RowAccess, Roles: []string{"public"}})
		}
		p, err := policyNamed(t, s.Name)
		switch {
		case err != nil:
			return err
		case s.Check != nil && p.Commands&(catalog.Insert|catalog.Update) == 0:
			return sqlstate.New(sqlstate.SyntaxError, "WITH CHECK cannot be applied to SELECT or DELETE")
		case s.Using != nil && p.Commands == catalog.Insert:
			return sqlstate.New(sqlstate.SyntaxError, "only WITH CHECK expression allowed for INSERT")
		case s.Roles != nil:
			p.Roles, err = grantees(e.Catalog, s.Roles)
		}
		p.Name = name
		usingErr := setCondition(e, &p.Using, t, s.Using)
		checkErr := setCondition(e, &p.Check, t, s.Check)
		return cmp.Or(err, usingErr, checkErr)
	})
}

// setCondition checks and stores x, unless it is nil.
func setCondition(e *ddl.Statement, stored **catalog.View, t *catalog.Table, x tree.Expr) error {
	if x == nil {
		return nil
	}
	// The condition is stored as a query, so that package views can maintain it like a view.
	q, err := sqltext.ParseSelect(sqltext.QualifyTypes(e.Catalog, fmt.Sprintf("SELECT 1 FROM ONLY %s WHERE %s", tree.String(e.Catalog.FullName(t)), tree.String(x)), true))
	if err != nil {
		return err
	}
	uses, err := build.DirectDependencies(e.Catalog.As(records.Root), &catalog.View{Postgres: e.Session.Postgres}, q)
	if err != nil {
		return err
	}
	*stored, err = views.NewQuery(e, q, uses)
	return err
}

// DropPolicy runs DROP POLICY.
func DropPolicy(e *ddl.Statement, s *tree.DropPolicy) error {
	err := editOwnedTable(e, s.Table, func(t *catalog.Table) error {
		_, err := policyNamed(t, s.Name)
		tabledesc.RemovePolicy(t, s.Name)
		return err
	})
	if missing := sqlstate.As(err); err != nil && s.IfExists && (missing.Code == sqlstate.UndefinedObject || missing.Code == sqlstate.UndefinedTable) {
		e.Runner.Notice("%s, skipping", missing.Message)
		return nil
	}
	return err
}

// CommentOnPolicy runs COMMENT ON POLICY. name has the policy, and then the parts of the table's name.
func CommentOnPolicy(e *ddl.Statement, name []string, text string) error {
	var table tree.TableName
	for _, part := range name[1:] {
		table.Catalog = table.Schema
		table.Schema = table.Table
		table.Table = part
	}
	return editOwnedTable(e, table, func(t *catalog.Table) error {
		p, err := policyNamed(t, name[0])
		if err == nil {
			p.Comment = text
		}
		return err
	})
}

// PoliciesUsing returns the policies that use a descriptor, except for its own and those of the given tables.
func PoliciesUsing(e *ddl.Statement, id catalog.ID, except ...*catalog.Table) (all []ddl.Dependent) {
	for _, q := range views.QueriesUsing(e.Catalog, id) {
		if q.Policy != "" && q.Owner.ID != id && !slices.ContainsFunc(except, func(t *catalog.Table) bool { return t.ID == q.Owner.ID }) {
			all = append(all, ddl.Dependent{Description: fmt.Sprintf("policy %s on table %s", q.Policy, q.Owner.Name), Drop: func() error {
				return e.EditTable(q.Owner.ID, func(t *catalog.Table) error {
					tabledesc.RemovePolicy(t, q.Policy)
					return nil
				})
			}})
		}
	}
	return all
}
