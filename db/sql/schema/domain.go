package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"simulacrum/db/sql/build"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

func (e *Editor) createDomain(s *tree.CreateDomain) error {
	u, err := e.newType(s.Name, false)
	if err != nil {
		return err
	}
	base, err := build.ResolveType(e, s.Base)
	switch {
	case err != nil:
		return err
	case isPseudoType(base):
		return sqlstate.New(sqlstate.DatatypeMismatch, "%q is not a valid base type for a domain", base)
	}
	if err := e.checkColumnType(u.Name, base); err != nil {
		return err
	}
	u.Domain = &catalog.Domain{Base: base, NotNull: s.NotNull, Default: e.domainDefault(base)}
	if s.Default != nil {
		if u.Domain.Default, err = e.domainText(s.Default, "DEFAULT"); err != nil {
			return err
		}
	}
	for _, d := range s.Checks {
		if _, err := e.addDomainCheck(u, d); err != nil {
			return err
		}
	}
	return e.saveDomain(u)
}

// domainDefault returns the default of a domain. It is "" if there is none, or t is not a domain.
func (c *Catalog) domainDefault(t *types.Type) string {
	if u, err := c.TypeByID(catalog.ID(t.DomainID)); err == nil {
		return u.Domain.Default
	}
	return ""
}

// domainText returns the stored form of a default or a check. Its names do not depend on the search path.
func (e *Editor) domainText(x tree.Expr, clause string) (string, error) {
	if err := storable(x, clause, clause == "CHECK"); err != nil {
		return "", err
	}
	return e.qualifyTypes(e.qualifyRoutines(tree.String(x)), true), nil
}

func domainCheckAt(u *catalog.UserType, name string) int {
	return slices.IndexFunc(u.Domain.Checks, func(k catalog.Check) bool { return k.Name == name })
}

func errDuplicateDomainCheck(u *catalog.UserType, name string) error {
	return sqlstate.New(sqlstate.DuplicateObject, "constraint %q for domain %q already exists", name, u.Name)
}

// addDomainCheck adds a constraint without looking at stored values, and returns its expression.
func (e *Editor) addDomainCheck(u *catalog.UserType, d *tree.ConstraintDef) (string, error) {
	name := cmp.Or(d.Name, u.Name+"_check")
	for n := 1; domainCheckAt(u, name) >= 0; n++ {
		if d.Name != "" {
			return "", errDuplicateDomainCheck(u, name)
		}
		name = u.Name + "_check" + strconv.Itoa(n)
	}
	text, err := e.domainText(d.Check, "CHECK")
	u.Domain.Checks = append(u.Domain.Checks, catalog.Check{Name: name, Expr: text, State: catalog.Public, Valid: !d.NotValid})
	return text, err
}

// saveDomain saves a domain, and fails if its default or a constraint does not compile.
func (e *Editor) saveDomain(u *catalog.UserType) error {
	slices.SortFunc(u.Domain.Checks, func(a, b catalog.Check) int { return cmp.Compare(a.Name, b.Name) })
	if err := e.saveType(u); err != nil {
		return err
	}
	return e.compileDomain(u)
}

func (e *Editor) compileDomain(u *catalog.UserType) error {
	t := e.snap.linkedType(u).Type()
	items := []tree.SelectItem{{X: &tree.Cast{X: &tree.NullLit{}, Type: build.TypeReference(t)}}}
	if u.Domain.Default != "" {
		x, err := parser.ParseExpr(u.Domain.Default)
		if err != nil {
			return err
		}
		if err := e.checkDefaultType(x, t); err != nil {
			return err
		}
	}
	_, _, _, err := e.run.Describe(&tree.Select{Body: &tree.SelectCore{Items: items}})
	return err
}

func (e *Editor) alterDomain(s *tree.AlterDomain) error {
	u, err := e.modifyType(s.Name)
	if err != nil {
		return err
	}
	if u.Domain == nil {
		return errNotDomain(u)
	}
	violation := "" // a condition that no stored value may meet
	switch c := s.Command.(type) {
	case *tree.SetSchema:
		return e.moveType(u, c.Schema, u.Name)
	case *tree.SetOwner:
		err = e.setOwner(&u.Header, c.Owner)
	case *tree.Rename:
		if c.What == "" {
			return e.moveType(u, "", c.To)
		}
		err = renameDomainCheck(u, c)
	case *tree.AlterColumn:
		violation, err = e.alterDomainValue(u.Domain, c)
	case *tree.AddConstraint:
		var check string
		if check, err = e.addDomainCheck(u, c.Constraint); !c.Constraint.NotValid {
			violation = "NOT (" + check + ")"
		}
	case *tree.ValidateConstraint:
		i := domainCheckAt(u, c.Name)
		if i < 0 {
			return errNoDomainCheck(u, c.Name)
		}
		u.Domain.Checks[i].Valid, violation = true, "NOT ("+u.Domain.Checks[i].Expr+")"
	case *tree.DropConstraint:
		if i := domainCheckAt(u, c.Name); i >= 0 {
			u.Domain.Checks = slices.Delete(u.Domain.Checks, i, i+1)
		} else if err = errNoDomainCheck(u, c.Name); c.IfExists {
			e.run.Notice("%v, skipping", err)
			return nil
		}
	}
	if err == nil {
		err = e.saveDomain(u)
	}
	if err != nil || violation == "" {
		return err
	}
	return e.validateDomain(u, violation)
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
func (e *Editor) alterDomainValue(d *catalog.Domain, c *tree.AlterColumn) (violation string, err error) {
	switch c.Action {
	case "SET DEFAULT":
		d.Default, err = e.domainText(c.Value, "DEFAULT")
	case "DROP DEFAULT":
		d.Default = ""
	case "SET NOT NULL":
		d.NotNull, violation = true, valueIsNull
	case "DROP NOT NULL":
		d.NotNull = false
	}
	return violation, err
}

// validateDomain fails if a stored value of a domain meets a condition on VALUE.
func (e *Editor) validateDomain(u *catalog.UserType, violation string) error {
	for _, c := range e.columnsUsing(u.ID) {
		if len(c.table.Indexes) == 0 || c.State != catalog.Public {
			continue
		}
		if !e.isOfDomain(c.Type, u.ID) { // PostgreSQL does not look into arrays and rows either
			return errStored(u, c)
		}
		query := fmt.Sprintf("SELECT 1 FROM (SELECT %s AS %s FROM [%d AS t]) AS t WHERE %s LIMIT 1", tree.Quote(c.Name), catalog.DomainValue, c.table.ID, violation)
		err := e.none(query, func(string) error {
			err := sqlstate.New(sqlstate.CheckViolation, "column %q of table %q contains values that violate the new constraint", c.Name, c.table.Name)
			if violation == valueIsNull {
				err = sqlstate.New(sqlstate.NotNullViolation, "column %q of table %q contains null values", c.Name, c.table.Name)
			}
			err.Table, err.Column = c.table.Name, c.Name
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isOfDomain reports whether t is a domain, or another domain over it.
func (c *Catalog) isOfDomain(t *types.Type, id catalog.ID) bool {
	u, err := c.TypeByID(catalog.ID(t.DomainID))
	return err == nil && (u.ID == id || c.isOfDomain(u.Domain.Base, id))
}

// domainTexts returns the stored expressions of a domain, and nil for other types.
func domainTexts(u *catalog.UserType) (all []*string) {
	if u.Domain == nil {
		return nil
	}
	for i := range u.Domain.Checks {
		all = append(all, &u.Domain.Checks[i].Expr)
	}
	return append(all, &u.Domain.Default)
}

// domainsUsing returns the constraints and defaults of the domains of a database for whose text uses is true.
func (e *Editor) domainsUsing(db catalog.ID, uses func(u *catalog.UserType, text string) bool) (all []dependent) {
	for _, u := range e.Types(db) {
		if u.Domain == nil {
			continue
		}
		if uses(u, u.Domain.Default) {
			all = append(all, dependent{"type " + u.Name, func() error { return e.dropType(u.ID, true) }})
		}
		for _, k := range u.Domain.Checks {
			if !uses(u, k.Expr) {
				continue
			}
			all = append(all, dependent{"constraint " + k.Name, func() error {
				return e.editType(u.ID, func(u *catalog.UserType) {
					u.Domain.Checks = slices.DeleteFunc(u.Domain.Checks, func(o catalog.Check) bool { return o.Name == k.Name })
				})
			}})
		}
	}
	return all
}

// domainCalls reports whether a stored text of a domain may call a routine. It does not distinguish overloads.
func (c *Catalog) domainCalls(text string, r *catalog.Routine) (found bool) {
	n := c.RoutineName(r)
	RewriteCalls(text, func(name []string) []string {
		found = found || slices.Equal(name, []string{n.Schema, n.Table})
		return name
	})
	return found
}
