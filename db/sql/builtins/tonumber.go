package builtins

import (
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"

	"github.com/cockroachdb/apd/v3"
)

// numberReader reads a number according to a template.
type numberReader struct {
	*numberTemplate
	input               string // what remains
	sign                string
	number              []byte
	readWhole, readFrac int
	readPoint           bool
}

func toNumber(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	t, err := parseNumberTemplate(text(a[1]))
	switch {
	case err != nil || text(a[1]) == "":
		return nil, err
	case t.exponent || t.roman:
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, `"EEEE" and "RN" are not supported for input`)
	}
	r := &numberReader{numberTemplate: t, input: text(a[0])}
	for _, it := range t.items {
		if r.input != "" {
			r.read(it)
		}
	}
	d, err := types.ParseText(r.sign+strings.TrimSuffix(string(r.number), "."), types.DecimalType, nil)
	switch {
	case err != nil:
		return nil, err
	case !number(d).IsZero() && int(digitsBefore(number(d))) > t.whole+t.shift:
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "numeric field overflow")
	case !t.scaled:
		return d, nil
	}
	factor, err := decimalPower(c, []types.Datum{types.Decimal{Decimal: apd.New(10, 0)}, types.Decimal{Decimal: apd.New(int64(-t.shift), 0)}})
	if err != nil {
		return nil, err
	}
	return decimal(mulDecimals(number(d), number(factor)))
}

func (r *numberReader) nextIn(set string) bool {
	return r.input != "" && strings.IndexByte(set, r.input[0]) >= 0
}

func (r *numberReader) advance() { r.input = r.input[min(1, len(r.input)):] }

// skipFiller skips up to n characters that cannot be part of a number.
func (r *numberReader) skipFiller(n int) {
	for ; n > 0 && !r.nextIn("0123456789.,+-"); n-- {
		r.input = r.input[len(firstRunes(r.input, 1)):]
	}
}

func (r *numberReader) read(it formatItem) {
	switch it.pattern {
	case "":
		for range it.text {
			r.input = r.input[len(firstRunes(r.input, 1)):]
		}
	case "9", "0", ".", "D":
		r.digit(it.pattern == "9" || it.pattern == "0")
		r.advance()
	case ",", "G":
		if !r.fill && r.nextIn(",") {
			r.advance()
		}
	case "L":
		r.skipFiller(1)
	case "TH":
		if !r.point {
			r.skipFiller(2)
		}
	case "MI", "PL", "SG":
		if r.nextIn("-") && it.pattern != "PL" || r.nextIn("+") && it.pattern != "MI" {
			r.sign = r.input[:1]
			r.advance()
		} else {
			r.skipFiller(1)
		}
	}
}

// digit reads one digit position or the point, with an adjacent sign. It stops on the last byte
// that it has read.
func (r *numberReader) digit(isDigitPosition bool) {
	r.input = strings.TrimPrefix(r.input, " ")
	if r.sign == "" && isDigitPosition && r.readWhole+r.readFrac == 0 && (r.nextIn("+-") || r.brackets && r.nextIn("<")) {
		r.sign = strings.Replace(r.input[:1], "<", "-", 1)
		r.advance()
	}
	read := true
	switch {
	case r.nextIn("0123456789") && !r.readPoint:
		r.readWhole++
	case r.nextIn("0123456789") && r.readFrac == r.frac:
		return
	case r.nextIn("0123456789"):
		r.readFrac++
	case r.nextIn(".") && r.point && !r.readPoint:
		r.readPoint = true
	default:
		read = false
	}
	if read {
		r.number = append(r.number, r.input[0])
	}
	switch {
	case r.sign != "" || r.readWhole+r.readFrac == 0:
	case r.anchored && read && strings.IndexAny(r.input[1:], "+-") == 0:
		r.advance()
		r.sign = r.input[:1]
	case !r.anchored && !read && (r.plus || r.minus) && r.nextIn("+-"):
		r.sign = r.input[:1]
	}
}
