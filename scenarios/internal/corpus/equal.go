package corpus

import (
	"regexp"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/db/sql/tree"
)

// Some values are equal but not identical, such as 1 and 1.0. Keys and joins must treat them as one
// value, while updates, cascades, caches and indexes must keep the form that was written.

// firstExtensionOID is above the OIDs of all types that need no definition or extension.
const firstExtensionOID = 10000

// decimalNumber matches a number that is a whole value, or an element of an array, a range or JSON.
var decimalNumber = regexp.MustCompile(`(?:^|[\[{(, ])-?\d+(\.\d+)?`)

// equalValue returns a literal that equals a stored value, in another form if its type has one.
func equalValue(oid uint32, value []byte) string {
	if value == nil {
		return "NULL"
	}
	text := string(value)
	switch oid {
	case pgtype.NumericOID, pgtype.NumericArrayOID, pgtype.NumrangeOID, pgtype.JSONBOID:
		text = decimalNumber.ReplaceAllStringFunc(text, func(number string) string {
			if strings.Contains(number, ".") {
				return number + "0"
			}
			return number + ".0"
		})
	case pgtype.Float4OID, pgtype.Float8OID:
		text = swap(text, "0", "-0")
	case pgtype.IntervalOID:
		text = swap(swap(text, "1 day", "24:00:00"), "1 mon", "30 days")
	}
	if oid >= firstExtensionOID { // such as citext
		text = swap(text, strings.ToLower(text), strings.ToUpper(text))
	}
	return tree.QuoteText(text)
}

// swap returns b for a, a for b, and any other text unchanged.
func swap(text, a, b string) string {
	switch text {
	case a:
		return b
	case b:
		return a
	}
	return text
}

// storedValue returns a literal that equals a row's value in a column, sometimes in another form.
func (g *Generator) storedValue(t *table, row [][]byte, column int) string {
	if g.chance(35) {
		return equalValue(t.types[column], row[column])
	}
	return literal(row[column])
}
