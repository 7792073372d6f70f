package types

import "strings"

// CITextFamily is the family of citext. It follows NumFamilies because the values of the other
// constants are stored and exported.
const CITextFamily = NumFamilies + 1

// The OIDs of citext and its array type. PostgreSQL assigns them in CREATE EXTENSION, so clients
// look them up by name.
const (
	OIDCIText      = 90008
	OIDCITextArray = 90009
)

// CITextType is the type of the extension citext. Named does not return it.
var CITextType = &Type{Family: CITextFamily, OID: OIDCIText}

// CIText is a CITEXT: text that keeps its case, but compares, sorts and groups without regard to it.
type CIText string

// Family implements Datum.
func (CIText) Family() Family { return CITextFamily }

// Folded returns the text by which x is compared.
func (x CIText) Folded() string { return strings.ToLower(string(x)) }
