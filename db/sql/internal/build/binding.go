package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Views, policies and the expressions of tables are stored as text, and resolved in the session of
// the calling user. This file keeps that user's own objects from taking the place of the intended
// ones, where they would see hidden values or defeat a condition.

// enclosingQuery returns the view or policy whose own text is being built, or nil.
func (b *Builder) enclosingQuery() *catalog.View {
	if len(b.views) == 0 || b.inStored || b.uses != nil {
		return nil
	}
	return b.views[len(b.views)-1]
}

// boundRoutines returns the candidates that the enclosing query has used since its creation. If
// there is none, a name without a schema means a built-in function or operator. One with a schema
// comes from a routine that has been replaced, such as the default of a parameter.
func (b *Builder) boundRoutines(all []*catalog.Routine, qualified bool) []*catalog.Routine {
	v := b.enclosingQuery()
	if v == nil {
		return all
	}
	bound := slices.DeleteFunc(slices.Clone(all), func(r *catalog.Routine) bool { return !slices.Contains(v.DependsOn, r.ID) })
	if len(bound) == 0 && qualified {
		return all
	}
	return bound
}

// boundTable resolves the name of a table. A stored query lacks its schema if a WITH query has the same name.
func (b *Builder) boundTable(n tree.TableName) (*catalog.Table, error) {
	t, err := b.cat.Table(n)
	v := b.enclosingQuery()
	if v == nil || n.Schema != "" || n.ID != 0 || err == nil && slices.Contains(v.DependsOn, t.ID) {
		return t, err
	}
	for _, id := range v.DependsOn {
		if bound, err := b.cat.TableByID(id); err == nil && bound.Name == n.Table {
			return bound, nil
		}
	}
	return t, err
}

// boundEnum returns the enum that the enclosing query names without its schema, or nil.
func (b *Builder) boundEnum(n *tree.TypeName) *catalog.UserType {
	if v := b.enclosingQuery(); v != nil && len(n.Name) == 1 && types.Named(n.Name[0]) == nil {
		for _, id := range v.DependsOn {
			if u, err := b.cat.TypeByID(id); err == nil && u.IsEnum() && u.Name == n.Name[0] {
				return u
			}
		}
	}
	return nil
}

// shadowsBuiltin reports whether a call without a schema, in an expression of a table, means a built-in
// function although a routine fits better. Site.Bind gives the call of a routine its schema. Older texts
// lack that, so a routine still counts if it was beside the table when that was created, and its owner
// may alter the table.
func (b *Builder) shadowsBuiltin(p *place, name []string, site *callSite, c *candidate) bool {
	cat, ok := b.cat.(catalog.SecurityReader)
	if !ok || !p.stored || c == nil || len(name) > 1 || b.lastTable == nil || b.binder != nil && b.binder.isNew {
		return false
	}
	if _, _, _, err := builtins.ResolveFunction(name[0], typesOf(site.args)); err != nil {
		return false
	}
	t := b.lastTable
	return c.desc.ID > t.ID || c.desc.Schema != t.Schema || cat.ForRole(c.desc.Owner).Check(t, catalog.Create) != nil
}
