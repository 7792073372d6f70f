package client

import (
	"bytes"
	"regexp"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// decodedType returns the type as which the client decodes a column. Like a driver, it keeps the
// text of values whose OID does not describe them fully, such as enums, records and arrays of them.
func decodedType(oid uint32) *types.Type {
	typ := types.ByOID(oid)
	if typ == nil {
		return types.StringType
	}
	elem := typ
	if typ.Family == types.ArrayFamily {
		elem = typ.Elem
	}
	switch elem.Family {
	case types.UnknownFamily, types.StringFamily, types.BitFamily, types.TupleFamily, types.EnumFamily, types.OIDFamily, types.VoidFamily, types.AnyFamily, types.CITextFamily, types.RawJSONFamily:
		return types.StringType
	}
	return typ
}

// formatOf returns the format in which a prepared statement asks for a column. The binary format
// of decimals has no positive exponent, so that 1E+3 would print as 1000, and only the text of a
// TIMETZ can be read with any offset.
func formatOf(typ *types.Type) int16 {
	if typ.Family == types.ArrayFamily {
		typ = typ.Elem
	}
	if typ.Family == types.StringFamily || typ.Family == types.DecimalFamily || typ.Family == types.TimeTZFamily {
		return pgproto3.TextFormat
	}
	return pgproto3.BinaryFormat
}

// decodeValue parses a value of a DataRow. It also accepts the offsets that only output can have.
func decodeValue(value []byte, typ *types.Type, format int16, f *types.Format) (types.Datum, error) {
	switch {
	case value == nil:
		return nil, nil
	case format == pgproto3.BinaryFormat:
		return types.ParseBinary(bytes.Clone(value), typ)
	}
	d, err := types.ParseText(string(value), typ, f)
	if err != nil && sqlstate.CodeOf(err) == offsetOutOfRange {
		return types.ParseText(withOffsetsAsZones(string(value)), typ, f)
	}
	return d, err
}

const offsetOutOfRange sqlstate.Code = "22009"

var offsetAfterTime = regexp.MustCompile(`:\d\d(\.\d+)?[-+]\d`)

// withOffsetsAsZones writes the UTC offsets in a text as POSIX zones, which have the opposite sign.
// As in PostgreSQL, a result can have an offset of 16 hours or more, which input accepts only as a zone.
func withOffsetsAsZones(text string) string {
	return offsetAfterTime.ReplaceAllStringFunc(text, func(match string) string {
		time, digit := match[:len(match)-2], match[len(match)-1:]
		if match[len(time)] == '+' {
			return time + " UTC-" + digit
		}
		return time + " UTC+" + digit
	})
}

// encodeValue returns a parameter in the binary format if the placeholder has the value's own
// type, and otherwise as text, which the server converts. oid is 0 if the type is not known.
func encodeValue(d types.Datum, oid uint32) (value []byte, format int16) {
	var typ *types.Type
	switch d := d.(type) {
	case nil:
		return nil, pgproto3.TextFormat
	case types.Int:
		typ = types.IntType
	case types.String:
		typ = types.StringType
	case types.Bytes:
		typ = types.BytesType
	case *types.Array:
		typ = types.ArrayOf(d.Elem)
	}
	if typ != nil && typ.OID == oid && oid != 0 {
		return types.AppendBinary([]byte{}, d, typ), pgproto3.BinaryFormat
	}
	f := types.DefaultFormat()
	f.ExtraFloat = 1
	return types.AppendText([]byte{}, d, typ, &f), pgproto3.TextFormat
}
