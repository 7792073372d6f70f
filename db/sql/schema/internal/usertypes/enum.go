package usertypes

import (
	"math"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// CreateEnum runs CREATE TYPE ... AS ENUM.
func CreateEnum(e *ddl.Statement, s *tree.CreateType) error {
	d, err := newType(e, s.Name, s.IfNotExists)
	if err != nil || d == nil {
		return err
	}
	for i, l := range s.Labels {
		if slices.Contains(s.Labels[:i], l) {
			return sqlstate.New(sqlstate.InvalidObjectDefinition, "enum definition contains duplicate value %q", l)
		}
		d.Labels = append(d.Labels, catalog.EnumLabel{ID: LabelBetween(uint32(i)<<LabelStep, math.MaxUint32), Label: l, State: catalog.Public})
	}
	return e.Writer.Save(&records.Object{Enum: d})
}

// LabelStep leaves room between the labels of a new enum, so that others can come between them: IDs ascend with the labels.
const LabelStep = 20

// LabelBetween returns an ID for a label above low and below high, in the middle unless there is
// more room than is needed; 0 if there is none.
func LabelBetween(low, high uint32) uint32 {
	if gap := min(high-low, 2<<LabelStep); gap > 1 {
		return low + gap/2
	}
	return 0
}

// Alter runs the forms of ALTER TYPE that do not concern attributes.
func Alter(e *ddl.Statement, s *tree.AlterType) error {
	d, err := modifyType(e, s.Name)
	if err != nil {
		return err
	}
	if strings.HasSuffix(s.Action, "VALUE") && !d.IsEnum() {
		return sqlstate.New(sqlstate.WrongObjectType, "%s is not an enum", d.Name)
	}
	switch s.Action {
	case "ADD VALUE":
		err = AddLabel(e, d, s)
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
		return moveType(e, d, "", s.New)
	case "SET SCHEMA":
		return moveType(e, d, s.New, d.Name)
	case "OWNER TO":
		err = e.SetOwner(&d.Header, s.New)
	}
	if err == nil {
		err = saveType(e, d)
	}
	if err != nil || s.Action != "RENAME VALUE" {
		return err
	}
	if err := relabel(e, d.Database, s.Value, s.New); err != nil {
		return err
	}
	return checkUsersCompile(e, d)
}

func labelAt(d *catalog.Enum, label string) int {
	return slices.IndexFunc(d.Labels, func(l catalog.EnumLabel) bool { return l.Label == label })
}

// AddLabel applies ALTER TYPE ... ADD VALUE to d, which the caller saves.
func AddLabel(e *ddl.Statement, d *catalog.Enum, s *tree.AlterType) error {
	if labelAt(d, s.Value) >= 0 {
		if s.IfNotExists {
			e.Runner.Notice("enum label %q already exists, skipping", s.Value)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateObject, "enum label %q already exists", s.Value)
	}
	at := len(d.Labels)
	if beside := s.Before + s.After; beside != "" {
		at = labelAt(d, beside)
		if at < 0 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "%q is not an existing enum label", beside)
		}
		if s.After != "" {
			at++
		}
	}
	// Rows store the IDs of labels and sort by them, so the new ID must lie between its neighbors'.
	low, high := uint32(0), uint32(math.MaxUint32)
	if at > 0 {
		low = d.Labels[at-1].ID
	}
	if at < len(d.Labels) {
		high = d.Labels[at].ID
	}
	id := LabelBetween(low, high)
	if id == 0 {
		return sqlstate.New(sqlstate.ProgramLimitExceeded, "there is no room for another label at this place of enum %q", d.Name)
	}
	e.Catalog.RecordLabel(d.ID, id)
	d.Labels = slices.Insert(d.Labels, at, catalog.EnumLabel{ID: id, Label: s.Value, State: catalog.Public})
	return nil
}
