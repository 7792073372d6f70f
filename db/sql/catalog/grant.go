package catalog

import (
	"slices"
	"strconv"
	"strings"
)

// Grant.Role has four forms. No role has a slash in its name, so a build that knows only the first
// form reads the others and gives them to no role.
//
//	bob      granted to bob by the owner or an admin
//	bob/ann  granted to bob by ann, under her grant option
//	/        see RevokedFromOwner
//	/...     see SetPartOwner

// RevokedFromOwner is the Role of the entry with the privileges that the owner has given up.
const RevokedFromOwner = "/"

// CreateSchema is PostgreSQL's CREATE on a database. Unlike Create, which implies it, it does not
// extend to the schema public or to new tables. It shares its bit with Trigger, which databases lack.
const CreateSchema = Trigger

// GrantRole returns the Role of a grant. The grantor "" stands for the owner.
func GrantRole(grantee, grantor string) string {
	if grantor == "" {
		return grantee
	}
	return grantee + "/" + grantor
}

// Grantee returns the role that has the privileges, or "" if the entry is no grant.
func (g Grant) Grantee() string {
	grantee, _, _ := strings.Cut(g.Role, "/")
	return grantee
}

// Grantor returns the role that has passed the privileges on, or "" if they come from the owner.
func (g Grant) Grantor() string {
	_, grantor, _ := strings.Cut(g.Role, "/")
	return grantor
}

// OwnerRevoked returns the privileges that the owner has given up.
func (h *Header) OwnerRevoked() Privileges {
	for _, g := range h.Grants {
		if g.Role == RevokedFromOwner {
			return g.Privileges
		}
	}
	return 0
}

// partPrefix precedes the owner in the Role of the entry for a collation or extension.
func partPrefix(kind, name string) string { return "/" + kind + " " + strconv.Quote(name) + "/" }

// PartOwner returns the owner of a "collation" or "extension" in the schema, or "" if the build that
// created it recorded none.
func (s *Schema) PartOwner(kind, name string) string {
	for _, g := range s.Grants {
		if owner, ok := strings.CutPrefix(g.Role, partPrefix(kind, name)); ok {
			return owner
		}
	}
	return ""
}

// SetPartOwner records the owner of a collation or extension, which has no descriptor of its own.
// The owner "" removes the record.
func (s *Schema) SetPartOwner(kind, name, owner string) {
	prefix := partPrefix(kind, name)
	s.Grants = slices.DeleteFunc(s.Grants, func(g Grant) bool { return strings.HasPrefix(g.Role, prefix) })
	if owner != "" {
		s.Grants = append(s.Grants, Grant{Role: prefix + owner, Privileges: Drop})
	}
}
