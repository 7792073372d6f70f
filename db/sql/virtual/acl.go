package virtual

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// An access control list is an array of texts in PostgreSQL's format, grantee=privileges/grantor.
// pg_dump writes the difference between an object's list and the default one as GRANT statements.

// defaultPrivileges has, for each object type of acldefault, the privileges of the owner and of PUBLIC.
var defaultPrivileges = map[string][2]string{
	"c": {}, "r": {"arwdDxt"}, "s": {"rwU"}, "d": {"CTc", "Tc"}, "f": {"X", "X"}, "l": {"U", "U"}, "L": {"rw"}, "n": {"UC"},
	"p": {"sA"}, "t": {"C"}, "F": {"U"}, "S": {"U"}, "T": {"U", "U"},
}

var privilegeLetters = map[rune]catalog.Privileges{
	'a': catalog.Insert, 'r': catalog.Select, 'w': catalog.Update, 'd': catalog.Delete, 'D': catalog.Truncate,
	'x': catalog.References, 't': catalog.Trigger, 'U': catalog.Usage, 'C': catalog.Create, 'X': catalog.Execute,
}

func aclItem(grantee, privileges, grantor string) string {
	if grantee == "public" {
		return "=" + privileges + "/" + tree.Quote(grantor)
	}
	return tree.Quote(grantee) + "=" + privileges + "/" + tree.Quote(grantor)
}

func aclDefault(s *Source, a []types.Datum) (types.Datum, error) {
	kind, owner := string(a[0].(types.String)), s.role(a[1])
	privileges, ok := defaultPrivileges[kind]
	if !ok {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "unrecognized object type abbreviation: %q", kind)
	}
	var items []types.Datum
	if privileges[1] != "" {
		items = append(items, types.String(aclItem("public", privileges[1], owner)))
	}
	if privileges[0] != "" {
		items = append(items, types.String(aclItem(owner, privileges[0], owner)))
	}
	return types.NewArray(types.StringType, items), nil
}

// acl returns the access control list of an object of a type of acldefault. It is NULL if the owner
// has all privileges and no other role has any, and without the PostgreSQL dialect.
func (s *Source) acl(h *catalog.Header, kind string) types.Datum {
	owner := aclOwner(h)
	var items []types.Datum
	add := func(g catalog.Grant) {
		letters := ""
		for _, letter := range defaultPrivileges[kind][0] {
			if g.Privileges&privilegeLetters[letter] != 0 {
				letters += string(letter)
			}
			if g.Option&privilegeLetters[letter] != 0 {
				letters += "*"
			}
		}
		if letters != "" {
			items = append(items, types.String(aclItem(g.Grantee(), letters, cmp.Or(g.Grantor(), owner))))
		}
	}
	add(catalog.Grant{Role: owner, Privileges: catalog.All &^ h.OwnerRevoked()})
	for _, g := range h.Grants {
		if !slices.Contains([]string{owner, schema.Root, schema.Admin, catalog.RevokedFromOwner}, g.Role) {
			add(g)
		}
	}
	if len(items) == 1 && h.OwnerRevoked() == 0 || !s.postgres() {
		return nil
	}
	return types.NewArray(types.StringType, items)
}

// publicACL is acl for routines and types, on which PUBLIC has the only privilege by default.
func (s *Source) publicACL(h *catalog.Header, kind string) types.Datum {
	list, ok := s.acl(h, kind).(*types.Array)
	switch owner := tree.Quote(aclOwner(h)); {
	case !s.postgres():
		return nil
	case !ok:
		return types.NewArray(types.StringType, []types.Datum{types.String(owner + "=" + defaultPrivileges[kind][0] + "/" + owner)})
	case len(list.Items) == 2 && list.Items[1] == types.String(aclItem("public", defaultPrivileges[kind][1], aclOwner(h))):
		return nil
	}
	return list
}

// aclOwner returns the owner of an object as fillOwners shows it.
func aclOwner(h *catalog.Header) string {
	if h.Owner == schema.Admin {
		return schema.Root
	}
	return h.Owner
}

func (s *Source) relationACL(t *catalog.Table) types.Datum {
	if t.Kind == catalog.SequenceKind {
		return s.acl(&t.Header, "s")
	}
	return s.acl(&t.Header, "r")
}
