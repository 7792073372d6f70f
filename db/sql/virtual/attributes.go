package virtual

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/build"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// attnum returns the number by which the catalogs refer to a column.
func (s *Source) attnum(t *catalog.Table, id catalog.ColumnID) catalog.ColumnID {
	if s.postgres() {
		return t.Attnum(id)
	}
	return id
}

func (s *Source) attnums(t *catalog.Table, ids []catalog.ColumnID) (all []int) {
	for _, id := range ids {
		all = append(all, int(s.attnum(t, id)))
	}
	return all
}

// columnAt returns the column with an attnum, or nil.
func (s *Source) columnAt(t *catalog.Table, attnum types.Datum) *catalog.Column {
	for i := range t.Columns {
		if c := &t.Columns[i]; uint32(s.attnum(t, c.ID)) == oidOf(attnum) {
			return c
		}
	}
	return nil
}

// attributeCount returns relnatts, which counts dropped columns in the PostgreSQL dialect.
func (s *Source) attributeCount(t *catalog.Table) int {
	if s.postgres() && t.Attributes != nil {
		return len(t.Attributes)
	}
	return len(s.columnsOf(t))
}

// included returns the columns of INCLUDE.
func included(t *catalog.Table, x *catalog.Index) []catalog.ColumnID {
	if x.Included == nil {
		return x.Storing
	}
	return slices.DeleteFunc(slices.Clone(x.Included), func(id catalog.ColumnID) bool { return t.Column(id) == nil })
}

// indexAttribute returns a column as pg_attribute lists it for an index, after those with the given names.
func (s *Source) indexAttribute(c *catalog.Column, earlier []string) *catalog.Column {
	if !s.postgres() {
		return c
	}
	base := c.Name
	if indexed(c) {
		if x, err := parser.ParseExpr(tree.Unmarked(c.Computed)); err == nil {
			base = build.IndexColumnName(x)
		}
	}
	name := base
	for n := 1; slices.Contains(earlier, name); n++ {
		name = base + strconv.Itoa(n)
	}
	return &catalog.Column{Name: name, Type: c.Type}
}

// storage returns the typstorage of a type: plain, main or extended.
func storage(t *types.Type) string {
	switch {
	case size(t) > 0:
		return "p"
	case t.Family == types.DecimalFamily, t.Family == types.INetFamily:
		return "m"
	}
	return "x"
}

// alignment returns the typalign of a type: that of a char, short, int or double.
func alignment(t *types.Type) string {
	switch n := size(t); {
	case n == 1, t.OID == types.OIDUUID, t.OID == types.OIDName:
		return "c"
	case n == 2:
		return "s"
	case n >= 8, t.Family == types.TupleFamily, t.Family == types.ArrayFamily && alignment(t.Elem) == "d":
		return "d"
	}
	return "i"
}

// The modifier of an interval has a mask of its fields in the upper half, and its precision in the lower.
const (
	month, year, day, hour, minute, second = 1 << 1, 1 << 2, 1 << 3, 1 << 10, 1 << 11, 1 << 12
	fullPrecision                          = 0xffff
)

var intervalMasks = map[string]int{"": 0x7fff, "YEAR": year, "MONTH": month, "DAY": day, "HOUR": hour, "MINUTE": minute, "SECOND": second,
	"YEAR TO MONTH": year | month, "DAY TO HOUR": day | hour, "DAY TO MINUTE": day | hour | minute, "DAY TO SECOND": day | hour | minute | second,
	"HOUR TO MINUTE": hour | minute, "HOUR TO SECOND": hour | minute | second, "MINUTE TO SECOND": minute | second}

// intervalFields returns the fields of an interval type, such as "DAY TO HOUR", or "".
func intervalFields(t *types.Type) string {
	_, fields, _ := strings.Cut(t.WithoutDomain().String(), " ")
	fields, _, _ = strings.Cut(fields, "(")
	return strings.ToUpper(fields)
}

func intervalModifier(t *types.Type) int {
	switch fields := intervalFields(t); {
	case t.Precision > 0 || t.PrecisionSet:
		return intervalMasks[fields]<<16 | int(t.Precision)
	case fields != "":
		return intervalMasks[fields]<<16 | fullPrecision
	}
	return -1
}

// intervalWith is the inverse of intervalModifier.
func intervalWith(modifier int32) *types.Type {
	t := *types.IntervalType
	if p := modifier & fullPrecision; p != fullPrecision {
		t.Precision, t.PrecisionSet = p, true
	}
	for _, fields := range slices.Sorted(maps.Keys(intervalMasks)) {
		if intervalMasks[fields] == int(modifier>>16) {
			return t.WithFields(fields)
		}
	}
	return &t
}

// Modifier returns the atttypmod of a type.
func Modifier(t *types.Type) int32 { return int32(modifier(t)) }
