package catalog

import "strings"

// Grant.Role has three forms. No role has a slash in its name, so a build that knows only the first
// form reads the others and gives them to no role.
//
//	bob      granted to bob by the owner or an admin
//	bob/ann  granted to bob by ann, under her grant option
//	/        see RevokedFromOwner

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

// Grantee returns the role that has the privileges, or "" for RevokedFromOwner.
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
