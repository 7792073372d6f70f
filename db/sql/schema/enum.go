package schema

import (
	"math"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

func (e *Editor) createType(s *tree.CreateType) error {
	if types.Named(s.Name.Table) != nil && s.Name.Schema == "" {
		return sqlstate.New(sqlstate.DuplicateObject, "type %q already exists", s.Name.Table)
	}
	db, sc, taken, err := e.place(s.Name, s.IfNotExists, "type")
	if err != nil || taken {
		return err
	}
	id, err := e.newID()
	if err != nil {
		return err
	}
	d := &catalog.Enum{Header: catalog.Header{ID: id, Version: 1, Name: s.Name.Table, Owner: e.session.User,
		Grants: []catalog.Grant{{Role: "public", Privileges: catalog.Usage}}}, Database: db.ID, Schema: sc.ID}
	for i, l := range s.Labels {
		if slices.Contains(s.Labels[:i], l) {
			return sqlstate.New(sqlstate.InvalidObjectDefinition, "enum definition contains duplicate value %q", l)
		}
		d.Labels = append(d.Labels, catalog.EnumLabel{ID: between(uint32(i)<<labelStep, math.MaxUint32), Label: l, State: catalog.Public})
	}
	return e.save(&object{Enum: d})
}

// labelStep leaves room between the labels of a new enum, so that others can come between them: IDs ascend with the labels.
const labelStep = 20

// between is an ID for a label above low and below high, in the middle unless there is more room than is needed; 0 if there is none.
func between(low, high uint32) uint32 {
	if gap := min(high-low, 2<<labelStep); gap > 1 {
		return low + gap/2
	}
	return 0
}

func (e *Editor) alterEnum(s *tree.AlterType) error {
	old, err := e.Type(s.Name.Schema, s.Name.Table)
	if err != nil {
		return err
	}
	if err := e.own(&old.Header, "type"); err != nil {
		return err
	}
	if old.Name == catalog.RegionType {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is a multi-region enum and cannot be modified using the alter type command", old.Name).
			WithHint("try adding/removing the region using ALTER DATABASE")
	}
	o, err := e.modify(old.ID)
	if err != nil {
		return err
	}
	d := o.Enum
	switch s.Action {
	case "ADD VALUE":
		err = e.addLabel(d, s)
	case "RENAME VALUE":
		i := labelAt(d, s.Value)
		if i < 0 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "%q is not an existing enum label", s.Value)
		}
		if labelAt(d, s.New) >= 0 {
			return sqlstate.New(sqlstate.DuplicateObject, "enum label %q already exists", s.New)
		}
		d.Labels[i].Label = s.New
	case "RENAME TO":
		if e.object(name{d.Database, d.Schema, s.New}) != nil {
			return sqlstate.New(sqlstate.DuplicateObject, "type %q already exists", s.New)
		}
		d.Name = s.New
	case "OWNER TO":
		err = e.setOwner(&d.Header, s.New)
	default:
		return sqlstate.New(sqlstate.FeatureNotSupported, "ALTER TYPE ... %s is not supported yet", s.Action)
	}
	if err != nil {
		return err
	}
	if err := e.save(o); err != nil {
		return err
	}
	for _, t := range e.usersOf(d.ID) { // whose columns have the type as it was
		if t, err = e.modifyTable(t); err != nil {
			return err
		}
		if err := e.saveTable(t); err != nil {
			return err
		}
	}
	if s.Action == "RENAME VALUE" {
		return e.relabel(d.Database, s.Value, s.New)
	}
	return nil
}

func labelAt(d *catalog.Enum, label string) int {
	return slices.IndexFunc(d.Labels, func(l catalog.EnumLabel) bool { return l.Label == label })
}

func (e *Editor) addLabel(d *catalog.Enum, s *tree.AlterType) error {
	if labelAt(d, s.Value) >= 0 {
		if s.IfNotExists {
			e.run.Notice("enum label %q already exists, skipping", s.Value)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateObject, "enum label %q already exists", s.Value)
	}
	at := len(d.Labels)
	if beside := s.Before + s.After; beside != "" {
		if at = labelAt(d, beside); at < 0 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "%q is not an existing enum label", beside)
		}
		if s.After != "" {
			at++
		}
	}
	low, high := uint32(0), uint32(math.MaxUint32)
	if at > 0 {
		low = d.Labels[at-1].ID
	}
	if at < len(d.Labels) {
		high = d.Labels[at].ID
	}
	id := between(low, high)
	if id == 0 {
		return sqlstate.New(sqlstate.ProgramLimitExceeded, "there is no room for another label at this place of enum %q", d.Name)
	}
	d.Labels = slices.Insert(d.Labels, at, catalog.EnumLabel{ID: id, Label: s.Value, State: catalog.Public})
	return nil
}

// usersOf are the tables with columns of an enum, or of arrays of it.
func (e *Editor) usersOf(id catalog.ID) []*catalog.Table {
	of := func(t *types.Type) bool {
		return t != nil && (t.Family == types.EnumFamily && t.TypeID == uint64(id) || t.Elem != nil && t.Elem.TypeID == uint64(id))
	}
	var all []*catalog.Table
	for _, o := range e.snap.sorted(func(o *object) bool {
		return o.Table != nil && slices.ContainsFunc(o.Table.Columns, func(c catalog.Column) bool { return of(c.Type) })
	}) {
		all = append(all, o.Table)
	}
	return all
}

func (e *Editor) dropTypes(s *tree.Drop) error {
	for _, n := range s.Names {
		d, err := e.Type(n.Schema, n.Table)
		if err != nil {
			if s.IfExists {
				e.run.Notice("type %q does not exist, skipping", n.Table)
				continue
			}
			return err
		}
		if err := e.own(&d.Header, "type"); err != nil {
			return err
		}
		if users := e.usersOf(d.ID); len(users) > 0 {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop type %q because other objects ([%s]) still depend on it", d.Name, users[0].Name)
		}
		if err := e.dropDependentsOf("type "+d.Name, e.routinesUsing(d.ID), s.Behavior == "CASCADE"); err != nil {
			return err
		}
		if err := e.remove(e.snap.objects[d.ID]); err != nil {
			return err
		}
	}
	return nil
}
