package largeobject

import (
	"math"
	"slices"
	"strings"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// The flags of lo_open.
const (
	writeMode = 0x20000
	readMode  = 0x40000
)

// Descriptor is an object that a transaction has opened.
type Descriptor struct {
	oid      uint32 // 0 if it is closed
	position int64
	writable bool
	opens    int // how often lo_open has returned its number
}

func (d Descriptor) isClosed() bool { return d.oid == 0 }

// RollBack returns the descriptors after a rollback to a savepoint. It closes those that were opened
// since, and leaves the others as they are, including their positions.
func RollBack(current, atSavepoint []Descriptor) []Descriptor {
	current = slices.Clone(current)
	for fd := range current {
		if fd >= len(atSavepoint) || current[fd].opens != atSavepoint[fd].opens {
			current[fd].oid = 0
		}
	}
	return current
}

// Session runs the functions of large objects for a transaction.
type Session struct {
	Task     env.Task
	Txn      *kv.TxnHandle
	Database catalog.ID
	User     string
	ActsFor  func(owner string) bool
	Random   func() uint64
	ReadOnly error // the error for a write, or nil if the transaction may write
	// Open is indexed by the result of lo_open. Call changes a copy, so savepoints can keep the old list.
	Open []Descriptor
}

// Call runs a function, whose arguments are not NULL.
func (s *Session) Call(name string, args []types.Datum) (types.Datum, error) {
	// As in PostgreSQL, lo_get reads the snapshot of its statement. Other calls see the earlier ones.
	if name == "lo_get" {
		return s.callOnObject(name, args[0].(types.OID).ID, args[1:])
	}
	restore, err := s.Txn.SaveStep()
	if err != nil {
		return nil, err
	}
	defer restore()
	if err := s.Txn.Step(); err != nil {
		return nil, err
	}
	s.Open = slices.Clone(s.Open)
	oid, byOID := args[0].(types.OID)
	switch fd := types.ToWord(args[0]); {
	case name == "lo_creat", name == "lo_create", name == "lo_from_bytea":
		return s.create(oid.ID, types.TextOf(args[len(args)-1]))
	case byOID:
		return s.callOnObject(name, oid.ID, args[1:])
	case fd < 0 || fd >= int64(len(s.Open)) || s.Open[fd].isClosed():
		return nil, sqlstate.New(sqlstate.UndefinedObject, "invalid large-object descriptor: %d", fd)
	default:
		d := s.Open[fd] // a call that fails must not move it
		result, err := s.callOnDescriptor(strings.TrimSuffix(name, "64"), &d, args[1:])
		if err == nil && !strings.HasSuffix(name, "64") {
			result, err = types.Fit(result, types.Int4Type, types.Assignment)
		}
		if err == nil {
			s.Open[fd] = d
		}
		return result, err
	}
}

// create creates an object. If oid is 0 it picks one at random, so that transactions share no counter.
func (s *Session) create(oid uint32, data string) (types.Datum, error) {
	const firstOID = 1 << 30
	for s.ReadOnly == nil {
		o := &object{Session: s, oid: oid, owner: s.User}
		if oid == 0 {
			o.oid = firstOID + uint32(s.Random()%(math.MaxInt32-firstOID))
		}
		switch header, err := o.get(headerPage, true); {
		case err != nil:
			return nil, err
		case header == nil:
			return types.OID{ID: o.oid}, o.write(0, data)
		case oid != 0:
			return nil, sqlstate.New(sqlstate.UniqueViolation, "large object %d already exists", oid)
		}
	}
	return nil, s.ReadOnly
}

func (s *Session) callOnObject(name string, oid uint32, args []types.Datum) (types.Datum, error) {
	o, err := s.load(oid, name == "lo_put" || name == "lo_unlink")
	switch {
	case err != nil:
		return nil, err
	case name == "lo_get" && len(args) == 0:
		return o.read(0, o.size)
	case name == "lo_get":
		return o.read(types.ToWord(args[0]), types.ToWord(args[1]))
	case name == "lo_put":
		return types.String(""), o.write(types.ToWord(args[0]), types.TextOf(args[1]))
	case name == "lo_unlink":
		return types.Int(1), o.deleteFrom(headerPage)
	}
	mode, fd := types.ToWord(args[0]), slices.IndexFunc(s.Open, Descriptor.isClosed)
	if mode&(readMode|writeMode) == 0 {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid flags for opening a large object: %d", mode)
	}
	if fd < 0 {
		fd, s.Open = len(s.Open), append(s.Open, Descriptor{})
	}
	s.Open[fd] = Descriptor{oid: oid, writable: mode&writeMode != 0, opens: s.Open[fd].opens + 1}
	return types.Int(fd), nil
}

func (s *Session) callOnDescriptor(name string, d *Descriptor, args []types.Datum) (types.Datum, error) {
	writes := name == "lowrite" || name == "lo_truncate"
	switch {
	case name == "lo_close":
		d.oid = 0
		return types.Int(0), nil
	case name == "lo_tell":
		return types.Int(d.position), nil
	case writes && !d.writable:
		return nil, sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "large object %d was not opened for writing", d.oid)
	}
	o, err := s.load(d.oid, writes)
	if err != nil {
		return nil, err
	}
	switch name {
	case "loread":
		data, err := o.read(d.position, max(types.ToWord(args[0]), 0))
		d.position += int64(len(data))
		return data, err
	case "lowrite":
		data, at := types.TextOf(args[0]), d.position
		d.position += int64(len(data))
		return types.Int(len(data)), o.write(at, data)
	case "lo_truncate":
		return types.Int(0), o.truncate(types.ToWord(args[0]))
	}
	origins, whence := []int64{0, d.position, o.size}, types.ToWord(args[1])
	if whence < 0 || whence >= int64(len(origins)) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid whence setting: %d", whence)
	}
	d.position = origins[whence] + types.ToWord(args[0])
	return types.Int(d.position), checkOffsets(d.position)
}
