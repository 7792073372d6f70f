package records

import (
	"errors"
	"reflect"
	"strconv"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
)

// LookupSchema returns the schema under which Snapshot.Overloads has a routine.
func LookupSchema(r *catalog.Routine) catalog.ID {
	if r.IsSymbolic() {
		return 0
	}
	return r.Schema
}

func (o *Object) affectsPlacement() bool {
	return o.Database != nil && (o.Database.PrimaryRegion != "" || o.Database.Zone != nil) || o.Table != nil && o.Table.Zones != nil
}

// RoutineKey returns the entry of a routine among the names. Routines are overloaded and have a
// namespace of their own, so the key holds the ID, after a byte that no identifier contains.
func RoutineKey(r *catalog.Routine) Name {
	return Name{r.Database, r.Schema, r.Name + "\x00" + strconv.FormatUint(uint64(r.ID), 10)}
}

// systemDatabase returns the descriptor of the database whose tables are computed. No user may
// change it.
func systemDatabase() *catalog.Database {
	return &catalog.Database{Header: catalog.Header{ID: SystemDB, Version: 1, Name: System, Owner: "node"}}
}

// Name uniquely identifies an object. A database has no parents, and a schema has only a database.
type Name struct {
	Database, Schema catalog.ID
	Name             string
}

// Key returns the key that maps the name to an ID.
func (n Name) Key() keys.Key { return SystemKey(nameTable, n.Database, n.Schema, n.Name) }

// Object is a descriptor of any kind. Exactly one of its exported fields is set.
type Object struct {
	Database *catalog.Database
	Schema   *catalog.Schema
	Table    *catalog.Table
	Enum     *catalog.UserType // of any kind; the name of the field is stored
	Routine  *catalog.Routine

	encoded []byte // set by CachedJSON
}

// Header returns the fields that all kinds of descriptors have.
func (o *Object) Header() *catalog.Header {
	switch {
	case o.Database != nil:
		return &o.Database.Header
	case o.Schema != nil:
		return &o.Schema.Header
	case o.Table != nil:
		return &o.Table.Header
	case o.Routine != nil:
		return &o.Routine.Header
	}
	return &o.Enum.Header
}

// Name returns the name that leads to the descriptor.
func (o *Object) Name() Name {
	switch {
	case o.Database != nil:
		return Name{Name: o.Database.Name}
	case o.Schema != nil:
		return Name{Database: o.Schema.Database, Name: o.Schema.Name}
	case o.Table != nil:
		return Name{o.Table.Database, o.Table.Schema, o.Table.Name}
	case o.Routine != nil:
		return RoutineKey(o.Routine)
	}
	return Name{o.Enum.Database, o.Enum.Schema, o.Enum.Name}
}

// CachedJSON returns the JSON form of a committed descriptor, which never changes.
func (o *Object) CachedJSON() []byte {
	if o.encoded == nil {
		o.encoded, _ = Encode(o) // it was encoded before it was committed
	}
	return o.encoded
}

// Clone returns a copy that may be changed.
func (o *Object) Clone() *Object {
	c := new(Object)
	deepCopy(reflect.ValueOf(c).Elem(), reflect.ValueOf(o).Elem())
	return c
}

// DecodeObject decodes a descriptor of either stored form.
func DecodeObject(b []byte) (*Object, error) {
	o := new(Object)
	if err := DecodeRecord(b, o); err != nil {
		return nil, errors.Join(sqlstate.New(sqlstate.Internal, "a descriptor cannot be read: %v", err), err)
	}
	if o.Database == nil && o.Schema == nil && o.Table == nil && o.Enum == nil && o.Routine == nil {
		return nil, sqlstate.New(sqlstate.Internal, "a descriptor is of no known kind")
	}
	return o, nil
}

// Initial returns the descriptors that a new cluster has.
func Initial() []*Object {
	all := []*Object{{Database: systemDatabase()}, {Schema: PublicSchema(SystemDB)}}
	for _, d := range []struct {
		name string
		id   catalog.ID
	}{{"defaultdb", DefaultDB}, {"postgres", postgresDB}} {
		grants := []catalog.Grant{{Role: "public", Privileges: catalog.Connect | catalog.Temporary}}
		all = append(all, &Object{Database: &catalog.Database{Header: catalog.Header{ID: d.id, Version: 1, Name: d.name, Owner: Root, Grants: grants}}},
			&Object{Schema: PublicSchema(d.id)})
	}
	return all
}

// PublicSchema returns the schema which every database has by itself. Who may create in the
// database may do so there.
func PublicSchema(db catalog.ID) *catalog.Schema {
	return &catalog.Schema{Database: db, Header: catalog.Header{ID: publicSchemas + db, Version: 1, Name: "public", Owner: Admin,
		Grants: []catalog.Grant{{Role: "public", Privileges: catalog.Usage}}}}
}

// InitialRoles returns the roles of a new cluster.
func InitialRoles() []*catalog.Role {
	return []*catalog.Role{{Name: Admin, CreateDB: true, CreateRole: true, Admin: true},
		{Name: Root, Login: true, CreateDB: true, CreateRole: true, Admin: true, MemberOf: []catalog.Membership{{Role: Admin, Admin: true}}}}
}
