package schema

import (
	"errors"
	"reflect"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// IDs of what is there from the beginning. Users' descriptors begin at FirstID.
const (
	versionTable    catalog.ID = 1
	descriptorTable catalog.ID = 2
	nameTable       catalog.ID = 3
	roleTable       catalog.ID = 4
	sequenceTable   catalog.ID = 5 // values of sequences, by ID
	statisticsTable catalog.ID = 6
	settingTable    catalog.ID = 7

	systemDB catalog.ID = 1 // a descriptor, which has no keys of its own

	DefaultDB  catalog.ID = 50
	postgresDB catalog.ID = 51
	FirstID    catalog.ID = keys.FirstUserTable

	// The schema "public" of a database has the database's ID and this number.
	publicSchemas catalog.ID = 1 << 31
)

// The names that are there from the beginning.
const (
	Root   = "root"
	Admin  = "admin"
	System = "system" // the database
)

// versionKey counts changes of all descriptors; idKey the descriptors that were ever made.
var (
	versionKey = systemKey(versionTable, "version")
	idKey      = systemKey(versionTable, "id")
)

// systemKey is a key of a system table, whose columns are integers and strings.
func systemKey(table catalog.ID, cols ...any) keys.Key {
	b := keys.IndexPrefix(uint64(table), 1)
	for _, c := range cols {
		var d types.Datum
		switch c := c.(type) {
		case string:
			d = types.String(c)
		case catalog.ID:
			d = types.Int(c)
		}
		b, _ = row.EncodeKey(b, nil, d, false)
	}
	return b
}

// name is what is unique: a database has neither parent, a schema has no schema.
type name struct {
	database, schema catalog.ID
	name             string
}

func (n name) key() keys.Key { return systemKey(nameTable, n.database, n.schema, n.name) }

// object is a descriptor of any kind. Exactly one of its exported fields is set.
type object struct {
	Database *catalog.Database
	Schema   *catalog.Schema
	Table    *catalog.Table
	Enum     *catalog.UserType // of any kind; the name of the field is stored
	Routine  *catalog.Routine

	encoded []byte // set by HasLongName
}

func (o *object) header() *catalog.Header {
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

// name is the name that leads to the descriptor.
func (o *object) name() name {
	switch {
	case o.Database != nil:
		return name{name: o.Database.Name}
	case o.Schema != nil:
		return name{database: o.Schema.Database, name: o.Schema.Name}
	case o.Table != nil:
		return name{o.Table.Database, o.Table.Schema, o.Table.Name}
	case o.Routine != nil:
		return routineKey(o.Routine)
	}
	return name{o.Enum.Database, o.Enum.Schema, o.Enum.Name}
}

// clone returns a copy that may be changed.
func (o *object) clone() *object {
	c := new(object)
	deepCopy(reflect.ValueOf(c).Elem(), reflect.ValueOf(o).Elem())
	return c
}

func decodeObject(b []byte) (*object, error) {
	o := new(object)
	if err := decodeRecord(b, o); err != nil {
		return nil, errors.Join(sqlstate.New(sqlstate.Internal, "a descriptor cannot be read: %v", err), err)
	}
	if o.Database == nil && o.Schema == nil && o.Table == nil && o.Enum == nil && o.Routine == nil {
		return nil, sqlstate.New(sqlstate.Internal, "a descriptor is of no known kind")
	}
	return o, nil
}

// initial are the descriptors that a new cluster has.
func initial() []*object {
	all := []*object{{Database: system()}, {Schema: publicOf(systemDB)}}
	for _, d := range []struct {
		name string
		id   catalog.ID
	}{{"defaultdb", DefaultDB}, {"postgres", postgresDB}} {
		grants := []catalog.Grant{{Role: "public", Privileges: catalog.Connect | catalog.Temporary}}
		all = append(all, &object{Database: &catalog.Database{Header: catalog.Header{ID: d.id, Version: 1, Name: d.name, Owner: Root, Grants: grants}}},
			&object{Schema: publicOf(d.id)})
	}
	return all
}

// publicOf is the schema which every database has by itself. Who may create in the database may do so there.
func publicOf(db catalog.ID) *catalog.Schema {
	return &catalog.Schema{Database: db, Header: catalog.Header{ID: publicSchemas + db, Version: 1, Name: "public", Owner: Admin,
		Grants: []catalog.Grant{{Role: "public", Privileges: catalog.Usage}}}}
}

func initialRoles() []*catalog.Role {
	return []*catalog.Role{{Name: Admin, CreateDB: true, CreateRole: true, Admin: true},
		{Name: Root, Login: true, CreateDB: true, CreateRole: true, Admin: true, MemberOf: []catalog.Membership{{Role: Admin, Admin: true}}}}
}

// readVersion is the version that the transaction sees, and when it was committed.
func readVersion(t env.Task, tx *kv.TxnHandle) (int64, hlc.Timestamp, error) {
	v, err := tx.Get(t, versionKey)
	if err != nil || !v.Exists {
		return 0, hlc.Timestamp{}, err
	}
	n, err := number(v.Bytes)
	return n, v.Timestamp, err
}

// number reads what kv.Increment keeps.
func number(b []byte) (int64, error) {
	if len(b) != 8 {
		return 0, sqlstate.New(sqlstate.Internal, "a counter of %d bytes", len(b))
	}
	n := int64(0)
	for _, c := range b {
		n = n<<8 | int64(c)
	}
	return n, nil
}
