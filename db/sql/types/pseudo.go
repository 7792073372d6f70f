package types

// PostgreSQL's OIDs of pseudo-types, which appear only in the signatures of routines.
const (
	OIDAnyArray           = 2277
	OIDTrigger            = 2279
	OIDAnyElement         = 2283
	OIDAnyNonArray        = 2776
	OIDAnyEnum            = 3500
	OIDAnyCompatible      = 5077
	OIDAnyCompatibleArray = 5078
	// OIDAnyCompatibleNonArray is the OID of anycompatiblenonarray.
	OIDAnyCompatibleNonArray = 5079
)

// TriggerType is the result type of trigger functions.
var TriggerType = &Type{Family: VoidFamily, OID: OIDTrigger, Name: "trigger"}

// OIDRefCursor is PostgreSQL's OID of refcursor.
const OIDRefCursor = 1790

// RefCursorType is the type of the cursor variables of PL/pgSQL. A value is the name of a cursor.
var RefCursorType = &Type{Family: StringFamily, OID: OIDRefCursor}

var polymorphicOIDs = map[string]uint32{
	"anyelement": OIDAnyElement, "anyarray": OIDAnyArray, "anynonarray": OIDAnyNonArray, "anyenum": OIDAnyEnum,
	"anycompatible": OIDAnyCompatible, "anycompatiblearray": OIDAnyCompatibleArray, "anycompatiblenonarray": OIDAnyCompatibleNonArray,
}

// Pseudo returns the trigger type or the polymorphic type of a name, or nil. Polymorphic types have
// the family AnyFamily and differ in their OIDs.
func Pseudo(name string) *Type {
	if name == TriggerType.Name {
		return TriggerType
	}
	if oid := polymorphicOIDs[name]; oid != 0 {
		return &Type{Family: AnyFamily, OID: oid, Name: name}
	}
	return nil
}

// CompositeOf returns the named row type of a table or composite type. It is equivalent to every
// tuple type with equivalent fields.
func CompositeOf(name string, id uint64, fields []*Type, labels []string) *Type {
	return &Type{Family: TupleFamily, OID: userOIDs + uint32(id), Name: name, Fields: fields, Labels: labels}
}

// CompositeID returns the ID that was passed to CompositeOf, or 0 for other types.
func (t *Type) CompositeID() uint64 {
	if t.Family != TupleFamily || t.Name == "" {
		return 0
	}
	return uint64(t.OID - userOIDs)
}

// IsRecord reports whether t is the pseudo-type record: a row whose fields are not known.
func (t *Type) IsRecord() bool { return t.Family == TupleFamily && t.Name == "" && t.Fields == nil }
