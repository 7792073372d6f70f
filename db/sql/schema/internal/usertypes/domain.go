package usertypes

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// CreateDomain runs CREATE DOMAIN.
func CreateDomain(e *ddl.Statement, s *tree.CreateDomain) error {
	u, err := newType(e, s.Name, false)
	if err != nil {
		return err
	}
	base, err := build.ResolveType(e.Catalog, s.Base)
	switch {
	case err != nil:
		return err
	case IsPseudoType(base):
		return sqlstate.New(sqlstate.DatatypeMismatch, "%q is not a valid base type for a domain", base)
	}
	if err := CheckColumnType(e.Catalog, u.Name, base); err != nil {
		return err
	}
	u.Domain = &catalog.Domain{Base: base, NotNull: s.NotNull, Default: DomainDefault(e.Catalog, base)}
	if s.Default != nil {
		if u.Domain.Default, err = domainText(e, u.Domain.Base, s.Default, "DEFAULT"); err != nil {
			return err
		}
	}
	for _, d := range s.Checks {
		if _, err := addDomainCheck(e, u, d); err != nil {
			return err
		}
	}
	return saveDomain(e, u)
}

// DomainDefault returns the default of a domain. It is "" if there is none, or t is not a domain.
func DomainDefault(c *lookup.Catalog, t *types.Type) string {
	if u, err := c.TypeByID(catalog.ID(t.DomainID)); err == nil && u.Domain.HasDefault() {
		return u.Domain.Default
	}
	return ""
}

// domainText returns the stored form of a default or a check of a domain over base.
func domainText(e *ddl.Statement, base *types.Type, x tree.Expr, clause string) (string, error) {
	if err := sqltext.CheckStorable(x, clause, clause == "CHECK"); err != nil {
		return "", err
	}
	site := build.Site{Table: &catalog.Table{Columns: []catalog.Column{{Name: catalog.DomainValue, Type: base}}}}
	if db, err := e.Catalog.Database(e.Session.Database); err == nil {
		site.Table.Database = db.ID
	}
	if clause != "CHECK" {
		site.Want = base
	}
	return sqltext.QualifyRoutines(e.Catalog, e.Bind(site, x)), nil
}

func domainCheckAt(u *catalog.UserType, name string) int {
	return slices.IndexFunc(u.Domain.Checks, func(k catalog.Check) bool { return k.Name == name })
}

func errDuplicateDomainCheck(u *catalog.UserType, name string) error {
	return sqlstate.New(sqlstate.DuplicateObject, "constraint %q for domain %q already exists", name, u.Name)
}

// addDomainCheck adds a constraint without looking at stored values, and returns its expression.
func addDomainCheck(e *ddl.Statement, u *catalog.UserType, d *tree.ConstraintDef) (string, error) {
	name := cmp.Or(d.Name, u.Name+"_check")
	for n := 1; domainCheckAt(u, name) >= 0; n++ {
		if d.Name != "" {
			return "", errDuplicateDomainCheck(u, name)
		}
		name = u.Name + "_check" + strconv.Itoa(n)
	}
	text, err := domainText(e, u.Domain.Base, d.Check, "CHECK")
	u.Domain.Checks = append(u.Domain.Checks, catalog.Check{Name: name, Expr: text, State: catalog.Public, Valid: !d.NotValid})
	return text, err
}

// saveDomain saves a domain, and fails if its default or a constraint does not compile.
func saveDomain(e *ddl.Statement, u *catalog.UserType) error {
	// PostgreSQL checks the constraints of a domain in the order of their names.
	slices.SortFunc(u.Domain.Checks, func(a, b catalog.Check) int { return cmp.Compare(a.Name, b.Name) })
	if err := saveType(e, u); err != nil {
		return err
	}
	return compileDomain(e, u)
}

func compileDomain(e *ddl.Statement, u *catalog.UserType) error {
	t := e.Catalog.Snapshot.LinkedType(u).Type()
	// Building a cast to the domain compiles all its constraints.
	items := []tree.SelectItem{{X: &tree.Cast{X: &tree.NullLit{}, Type: build.TypeReference(t)}}}
	if u.Domain.Default != "" {
		x, err := parser.ParseExpr(u.Domain.Default)
		if err != nil {
			return err
		}
		if err := validate.DefaultType(e, x, t); err != nil {
			return err
		}
	}
	_, _, _, err := e.Runner.Describe(&tree.Select{Body: &tree.SelectCore{Items: items}})
	return err
}

// AlterDomain runs ALTER DOMAIN, and checks stored values against a new constraint.
func AlterDomain(e *ddl.Statement, s *tree.AlterDomain) error {
	u, err := modifyType(e, s.Name)
	if err != nil {
		return err
	}
	if u.Domain == nil {
		return errNotDomain(u)
	}
	violation := "" // a condition that no stored value may meet
	switch c := s.Command.(type) {
	case *tree.SetSchema:
		return moveType(e, u, c.Schema, u.Name)
	case *tree.SetOwner:
		err = e.SetOwner(&u.Header, c.Owner)
	case *tree.Rename:
		if c.What == "" {
			return moveType(e, u, "", c.To)
		}
		err = renameDomainCheck(u, c)
	case *tree.AlterColumn:
		violation, err = alterDomainValue(e, u.Domain, c)
	case *tree.AddConstraint:
		var check string
		check, err = addDomainCheck(e, u, c.Constraint)
		if !c.Constraint.NotValid {
			violation = "NOT (" + check + ")"
		}
	case *tree.ValidateConstraint:
		i := domainCheckAt(u, c.Name)
		if i < 0 {
			return errNoDomainCheck(u, c.Name)
		}
		u.Domain.Checks[i].Valid = true
		violation = "NOT (" + u.Domain.Checks[i].Expr + ")"
	case *tree.DropConstraint:
		if i := domainCheckAt(u, c.Name); i >= 0 {
			u.Domain.Checks = slices.Delete(u.Domain.Checks, i, i+1)
			break
		}
		err = errNoDomainCheck(u, c.Name)
		if c.IfExists {
			e.Runner.Notice("%v, skipping", err)
			return nil
		}
	}
	if err == nil {
		err = saveDomain(e, u)
	}
	if err != nil || violation == "" {
		return err
	}
	return validateDomain(e, u, violation)
}

func errNotDomain(u *catalog.UserType) error {
	return sqlstate.New(sqlstate.WrongObjectType, "%q is not a domain", u.Name)
}

func errNoDomainCheck(u *catalog.UserType, name string) error {
	return sqlstate.New(sqlstate.UndefinedObject, "constraint %q of domain %q does not exist", name, u.Name)
}

func renameDomainCheck(u *catalog.UserType, c *tree.Rename) error {
	i := domainCheckAt(u, c.From)
	switch {
	case i < 0:
		return errNoDomainCheck(u, c.From)
	case domainCheckAt(u, c.To) >= 0:
		return errDuplicateDomainCheck(u, c.To)
	}
	u.Domain.Checks[i].Name = c.To
	return nil
}

// valueIsNull is the violation of NOT NULL. Unlike IS NULL it is false for a row of NULLs.
const valueIsNull = catalog.DomainValue + " IS NOT DISTINCT FROM NULL"

// alterDomainValue changes the default or NOT NULL. It returns the condition that validateDomain needs, or "".
func alterDomainValue(e *ddl.Statement, d *catalog.Domain, c *tree.AlterColumn) (violation string, err error) {
	switch c.Action {
	case "SET DEFAULT":
		d.Default, err = domainText(e, d.Base, c.Value, "DEFAULT")
	case "DROP DEFAULT":
		d.Default = ""
	case "SET NOT NULL":
		d.NotNull = true
		violation = valueIsNull
	case "DROP NOT NULL":
		d.NotNull = false
	}
	return violation, err
}

// validateDomain fails if a stored value of a domain meets a condition on VALUE.
func validateDomain(e *ddl.Statement, u *catalog.UserType, violation string) error {
	for _, c := range columnsUsing(e.Catalog, u.ID) {
		if len(c.table.Indexes) == 0 || c.State != catalog.Public {
			continue
		}
		if !isOfDomain(e.Catalog, c.Type, u.ID) { // PostgreSQL does not look into arrays and rows either
			return errStored(u, c)
		}
		query := fmt.Sprintf("SELECT 1 FROM (SELECT %s AS %s FROM [%d AS t]) AS t WHERE %s LIMIT 1", tree.Quote(c.Name), catalog.DomainValue, c.table.ID, violation)
		err := validate.NoRows(e.Runner, query, func(string) error {
			err := sqlstate.New(sqlstate.CheckViolation, "column %q of table %q contains values that violate the new constraint", c.Name, c.table.Name)
			if violation == valueIsNull {
				err = sqlstate.New(sqlstate.NotNullViolation, "column %q of table %q contains null values", c.Name, c.table.Name)
			}
			err.Table = c.table.Name
			err.Column = c.Name
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isOfDomain reports whether t is a domain, or another domain over it.
func isOfDomain(c *lookup.Catalog, t *types.Type, id catalog.ID) bool {
	u, err := c.TypeByID(catalog.ID(t.DomainID))
	return err == nil && (u.ID == id || isOfDomain(c, u.Domain.Base, id))
}

// DomainsUsing returns the constraints and defaults of the domains of a database for whose text uses is true.
func DomainsUsing(e *ddl.Statement, db catalog.ID, uses func(u *catalog.UserType, text string) bool) (all []ddl.Dependent) {
	for _, u := range e.Catalog.Types(db) {
		if u.Domain == nil {
			continue
		}
		if uses(u, u.Domain.Default) {
			all = append(all, ddl.Dependent{Description: "type " + u.Name, Drop: func() error { return DropByID(e, u.ID, true) }})
		}
		for _, k := range u.Domain.Checks {
			if !uses(u, k.Expr) {
				continue
			}
			all = append(all, ddl.Dependent{Description: "constraint " + k.Name, Drop: func() error {
				return editType(e, u.ID, func(u *catalog.UserType) {
					u.Domain.Checks = slices.DeleteFunc(u.Domain.Checks, func(o catalog.Check) bool { return o.Name == k.Name })
				})
			}})
		}
	}
	return all
}

// DomainCalls reports whether a stored text of a domain may call a routine. It does not distinguish overloads.
func DomainCalls(c *lookup.Catalog, text string, r *catalog.Routine) (found bool) {
	n := c.RoutineName(r)
	sqltext.RewriteCalls(text, func(name []string) []string {
		found = found || slices.Equal(name, []string{n.Schema, n.Table})
		return name
	})
	return found
}
