package types

import (
	"encoding/binary"
	"fmt"

	"simulacrum/db/sql/internal/jsonpath"
	"simulacrum/db/sql/internal/tsearch"
)

// The families whose values are of the type Canonical.
const (
	TSVectorFamily = NumFamilies + 10 + iota
	TSQueryFamily
	RegConfigFamily
	JSONPathFamily
	SnapshotFamily
)

// PostgreSQL's OIDs of those types.
const (
	OIDTSVector  = 3614
	OIDTSQuery   = 3615
	OIDRegConfig = 3734
	OIDJSONPath  = 4072
)

// The types of full-text search and of JSON paths.
var (
	TSVectorType  = &Type{Family: TSVectorFamily, OID: OIDTSVector}
	TSQueryType   = &Type{Family: TSQueryFamily, OID: OIDTSQuery}
	RegConfigType = &Type{Family: RegConfigFamily, OID: OIDRegConfig}
	JSONPathType  = &Type{Family: JSONPathFamily, OID: OIDJSONPath}
)

// Canonical is a value that is stored, compared and sorted as its canonical text. The functions
// that look inside it parse that text.
type Canonical struct {
	Of   Family
	Text string
}

// Family implements Datum.
func (x Canonical) Family() Family { return x.Of }

// IsCanonical reports whether the values of the family are of the type Canonical.
func (f Family) IsCanonical() bool { return f >= TSVectorFamily && f <= SnapshotFamily }

func parseCanonical(text string, f Family) (Datum, error) {
	var parsed fmt.Stringer
	var err error
	switch f {
	case TSVectorFamily:
		parsed, err = tsearch.ParseVector(text)
	case TSQueryFamily:
		parsed, err = tsearch.ParseQuery(text)
	case RegConfigFamily:
		parsed, err = tsearch.ParseConfig(text)
	case SnapshotFamily:
		parsed, err = ParseSnapshot(text)
	default:
		parsed, err = jsonpath.Parse(text)
	}
	if err != nil {
		return nil, err
	}
	return Canonical{f, parsed.String()}, nil
}

// The binary format of a regconfig is one of these OIDs, and that of a jsonpath starts with a version.
const (
	oidSimpleConfig  = 3748
	oidEnglishConfig = 13248
	jsonPathVersion  = 1
)

func (x Canonical) appendBinary(b []byte) []byte {
	switch x.Of {
	case SnapshotFamily:
		s, _ := ParseSnapshot(x.Text)
		return s.appendBinary(b)
	case TSVectorFamily:
		v, _ := tsearch.ParseVector(x.Text) // canonical text is valid
		return v.AppendBinary(b)
	case TSQueryFamily:
		q, _ := tsearch.ParseQuery(x.Text)
		return q.AppendBinary(b)
	case RegConfigFamily:
		if tsearch.Config(x.Text) == tsearch.Simple {
			return binary.BigEndian.AppendUint32(b, oidSimpleConfig)
		}
		return binary.BigEndian.AppendUint32(b, oidEnglishConfig)
	}
	return append(append(b, jsonPathVersion), x.Text...)
}

// canonical reads the rest of the input. It returns nil if the format is wrong.
func (r *binaryReader) canonical(t *Type) (Datum, error) {
	switch t.Family {
	case TSVectorFamily:
		if v, ok := tsearch.DecodeVector(r.take(len(r.b))); ok {
			return Canonical{t.Family, v.String()}, nil
		}
	case TSQueryFamily:
		if q, ok := tsearch.DecodeQuery(r.take(len(r.b))); ok {
			return parseCanonical(q.String(), t.Family)
		}
	case RegConfigFamily:
		switch r.int32() {
		case oidSimpleConfig:
			return Canonical{t.Family, tsearch.Simple.String()}, nil
		case oidEnglishConfig:
			return Canonical{t.Family, tsearch.English.String()}, nil
		}
	case SnapshotFamily:
		if s, ok := decodeSnapshot(r.take(len(r.b))); ok {
			return parseCanonical(s.String(), t.Family)
		}
	case JSONPathFamily:
		if r.take(1)[0] == jsonPathVersion {
			return parseText(string(r.take(len(r.b))), t, nil)
		}
	}
	return nil, nil
}
