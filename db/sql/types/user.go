package types

import "slices"

// userOIDs is added to the ID of a descriptor to make the OID of its type. The OID of an array of that
// type also has the bit userArrayBit.
const userOIDs, userArrayBit = 100000, 1 << 28

// UserOID returns the OID of the type that a descriptor defines.
func UserOID(id uint64) uint32 { return userOIDs + uint32(id) }

// UserArrayOID returns the OID of arrays of the type that a descriptor defines.
func UserArrayOID(id uint64) uint32 { return userArrayBit | UserOID(id) }

// SplitUserOID is the inverse of UserOID and UserArrayOID. The ID is 0 for the OID of a built-in type.
func SplitUserOID(oid uint32) (id uint64, array bool) {
	if oid&^userArrayBit <= userOIDs {
		return 0, false
	}
	return uint64(oid&^userArrayBit - userOIDs), oid&userArrayBit != 0
}

// UserID returns the ID of the enum, composite type, table or domain that defines t, or the elements of
// t. It is 0 for built-in types.
func (t *Type) UserID() uint64 {
	switch {
	case t.DomainID != 0:
		return t.DomainID
	case t.Elem != nil:
		return t.Elem.UserID()
	}
	return t.TypeID + t.CompositeID()
}

// IsUserArray reports whether t is an array of the type that UserID identifies, and not that type itself.
func (t *Type) IsUserArray() bool { return t.DomainID == 0 && t.Elem != nil && t.Elem.UserID() != 0 }

// DomainOf returns the type of a domain over base.
func DomainOf(id uint64, base *Type) *Type {
	t := *base
	t.DomainID = id
	return &t
}

// HasDomain reports whether t, its elements or its fields are of a domain.
func (t *Type) HasDomain() bool {
	return t.DomainID != 0 || t.Elem != nil && t.Elem.HasDomain() || slices.ContainsFunc(t.Fields, (*Type).HasDomain)
}

// WithoutDomain returns t with each domain replaced by its base type. The fields of a named composite
// type are part of its definition, and stay as they are.
func (t *Type) WithoutDomain() *Type {
	if !t.HasDomain() {
		return t
	}
	base := *t
	if base.DomainID = 0; t.Elem != nil {
		base.Elem = t.Elem.WithoutDomain()
	}
	if t.CompositeID() == 0 {
		base.Fields = slices.Clone(t.Fields)
		for i, f := range t.Fields {
			base.Fields[i] = f.WithoutDomain()
		}
	}
	return &base
}
