package types

import (
	"encoding/hex"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/sqlstate"

	"github.com/cockroachdb/apd/v3"
)

// ParseText reads a value from its text as PostgreSQL's input functions do, and fits it to the type's modifiers as an assignment
// would. Errors: 22P02 for what is no value of the type, 22003 and 22008 for what is out of its range, 22007 for dates.
func ParseText(s string, t *Type, f *Format) (Datum, error) {
	d, err := parseText(s, t, f)
	if err != nil || d == nil {
		return nil, err
	}
	return fitForSession(d, t, f, Assignment)
}

func parseText(s string, t *Type, f *Format) (Datum, error) {
	switch t.Family {
	case BoolFamily:
		return parseBool(s)
	case IntFamily:
		return parseInt(s, t)
	case FloatFamily:
		return parseFloat(s, t)
	case DecimalFamily:
		return parseDecimal(s)
	case StringFamily, UnknownFamily, AnyFamily:
		return String(s), checkText(s, f)
	case RawJSONFamily:
		if err := checkText(s, f); err != nil {
			return nil, err
		}
		return ParseRawJSON(s)
	case TSVectorFamily, TSQueryFamily, RegConfigFamily, JSONPathFamily, SnapshotFamily:
		if err := checkText(s, f); err != nil {
			return nil, err
		}
		return parseCanonical(s, t.Family)
	case collatedFamily, foldedFamily:
		return castCollated(String(s), StringType, t, f, Assignment)
	case CITextFamily:
		return CIText(s), checkText(s, f)
	case BytesFamily:
		return parseBytes(s)
	case DateFamily, TimeFamily, TimeTZFamily, TimestampFamily, TimestampTZFamily:
		return parseMoment(s, t, f)
	case IntervalFamily:
		return parseInterval(s, t, f)
	case UUIDFamily:
		if f.strict() && (s != strings.TrimSpace(s) || strings.HasPrefix(s, "urn:")) {
			return nil, invalidText("uuid", s)
		}
		return parseUUID(s)
	case INetFamily:
		ip, ok := parseINet(s)
		if !ok || f.strict() && s != strings.TrimSpace(s) {
			return nil, invalidText("inet", s)
		}
		return ip, nil
	case JSONFamily:
		return parseJSON(s)
	case BitFamily:
		return parseBits(s)
	case ArrayFamily:
		return parseArray(s, t, f)
	case TupleFamily:
		return parseTuple(s, t, f)
	case EnumFamily:
		for i, l := range t.Labels {
			if l == s {
				return Enum{Type: t, Order: int32(i)}, nil
			}
		}
		return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "invalid input value for enum %s: \"%s\"", t.Name, s)
	case OIDFamily:
		return parseOID(s, t, f)
	}
	if d := t.Family.Definition(); d != nil {
		return d.parseText(s, f)
	}
	return nil, sqlstate.New(sqlstate.FeatureNotSupported, "cannot accept a value of type %s", t)
}

// checkText refuses invalid UTF-8, and with the PostgreSQL dialect also the NUL character.
func checkText(s string, f *Format) error {
	if utf8.ValidString(s) && !(f.strict() && strings.IndexByte(s, 0) >= 0) {
		return nil
	}
	for i := 0; ; {
		r, n := utf8.DecodeRuneInString(s[i:])
		if r == 0 && f.strict() || r == utf8.RuneError && n == 1 {
			return sqlstate.New(sqlstate.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8": 0x%02x`, s[i])
		}
		i += n
	}
}

func invalidText(typ, s string) *sqlstate.Error {
	if typ == "json" {
		return sqlstate.New(sqlstate.InvalidTextRepresentation, "invalid input syntax for type json")
	}
	return sqlstate.New(sqlstate.InvalidTextRepresentation, "invalid input syntax for type %s: \"%s\"", typ, s)
}

func parseJSON(s string) (Datum, error) {
	j, err := ParseJSON(s)
	if err != nil {
		return nil, err
	}
	return j, nil
}

func parseBool(s string) (Datum, error) {
	in := strings.ToLower(strings.TrimSpace(s))
	switch in {
	case "1", "on":
		return Bool(true), nil
	case "0", "of", "off":
		return Bool(false), nil
	case "":
	default:
		if strings.HasPrefix("true", in) || strings.HasPrefix("yes", in) {
			return Bool(true), nil
		}
		if strings.HasPrefix("false", in) || strings.HasPrefix("no", in) {
			return Bool(false), nil
		}
	}
	return nil, invalidText("boolean", s)
}

// parseInt parses a decimal integer. As in PostgreSQL, an xid8 with a leading zero is octal or hexadecimal.
// A negative xid8 is refused: PostgreSQL wraps it around to a value that an Int cannot hold.
func parseInt(s string, t *Type) (Datum, error) {
	in := strings.TrimSpace(s)
	if t.OID == OIDXID8 && strings.HasPrefix(in, "0") {
		n, err := strconv.ParseInt(in, 0, 64)
		if err != nil || !cInteger.MatchString(in) {
			return nil, invalidText(t.String(), s)
		}
		return Int(n), nil
	}
	n, rest, err := leadingInt(in, 64)
	switch {
	case err != nil || !fitsInt(n, t): // PostgreSQL reports this before it sees what follows the digits
		return nil, outOfRange(s, t)
	case rest != "" || in == "":
		return nil, invalidText(t.String(), s)
	case t.OID == OIDXID8 && n < 0:
		return nil, outOfRange(s, t)
	}
	return Int(n), nil
}

// cInteger matches the octal and hexadecimal integers of C. Go has more forms.
var cInteger = regexp.MustCompile(`^0([0-7]*|[xX][[:xdigit:]]+)$`)

func isRange(err error) bool {
	e, ok := err.(*strconv.NumError)
	return ok && e.Err == strconv.ErrRange
}

func outOfRange(s string, t *Type) error {
	return sqlstate.New(sqlstate.NumericValueOutOfRange, "value \"%s\" is out of range for type %s", s, t)
}

func fitsInt(n int64, t *Type) bool {
	switch t.Width {
	case 16:
		return n == int64(int16(n))
	case 32:
		return n == int64(int32(n))
	}
	return true
}

var floatPrefix = regexp.MustCompile(`^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?`)

func parseFloat(s string, t *Type) (Datum, error) {
	in := strings.TrimSpace(s)
	if strings.EqualFold(in, "-nan") || strings.EqualFold(in, "+nan") { // strconv refuses the sign
		in = in[1:]
	}
	x, err := strconv.ParseFloat(in, int(max(t.Width, 32)))
	if err != nil && !isRange(err) || strings.ContainsAny(in, "_xXpP") {
		if prefix := floatPrefix.FindString(in); prefix != "" && prefix != in {
			if _, err := parseFloat(prefix, t); err != nil {
				return nil, err // the range is checked first, as for integers
			}
		}
		return nil, invalidText(t.String(), s)
	}
	if err != nil || x == 0 && strings.Trim(strings.ToLower(strings.SplitN(strings.ToLower(in), "e", 2)[0]), "+-0.") != "" {
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "\"%s\" is out of range for type %s", in, t)
	}
	return Float(x), nil
}

// MaxDigits is how many digits a DECIMAL has before its point at most, and maxScale how many after it.
const (
	MaxDigits = 99000
	maxScale  = 16383
)

func parseDecimal(s string) (Datum, error) {
	in := strings.TrimSpace(s)
	switch strings.ToLower(in) {
	case "nan", "-nan", "snan", "-snan":
		return Decimal{&apd.Decimal{Form: apd.NaN}}, nil
	case "inf", "infinity", "+inf", "+infinity":
		return Decimal{&apd.Decimal{Form: apd.Infinite}}, nil
	case "-inf", "-infinity":
		return Decimal{&apd.Decimal{Form: apd.Infinite, Negative: true}}, nil
	}
	if at := strings.IndexAny(in, "eE"); at > 0 && isSpace(byteAt(in, at+1)) { // PostgreSQL allows blanks there
		in = in[:at+1] + strings.TrimSpace(in[at+1:])
	}
	for i := range len(in) {
		if !isDigit(in[i]) && strings.IndexByte("+-.eE", in[i]) < 0 {
			return nil, invalidText("numeric", s)
		}
	}
	exponent := int64(0)
	if at := strings.IndexAny(in, "eE"); at > 0 {
		var err error
		if exponent, err = strconv.ParseInt(in[at+1:], 10, 32); err != nil && !isRange(err) {
			return nil, invalidText("numeric", s)
		}
		if exponent > MaxDigits || exponent < -maxScale {
			return nil, numericOverflow()
		}
		in = in[:at]
	}
	// Converting digits takes quadratic time, so refuse long input first.
	whole, fraction, _ := strings.Cut(strings.TrimLeft(in, "+-"), ".")
	if len(strings.TrimLeft(whole, "0")) > MaxDigits || len(fraction) > MaxDigits {
		return nil, numericOverflow()
	}
	d, _, err := apd.NewFromString(in)
	if err != nil || strings.ContainsAny(in, "eE") || strings.ContainsAny(fraction, "+-") {
		return nil, invalidText("numeric", s)
	}
	d.Exponent += int32(exponent)
	if d.NumDigits()+int64(d.Exponent) > MaxDigits || d.Exponent < -maxScale {
		return nil, numericOverflow()
	}
	if d.Exponent > 0 {
		plainScale(d)
	}
	if d.IsZero() {
		d.Negative = false
	}
	return Decimal{d}, nil
}

func numericOverflow() error {
	return sqlstate.New(sqlstate.NumericValueOutOfRange, "value overflows numeric format")
}

// plainScale writes out the zeros of 1e3: the scale of a DECIMAL is never negative.
func plainScale(d *apd.Decimal) {
	if d.Exponent > 0 {
		e := d.Exponent
		if !d.IsZero() {
			var p apd.BigInt
			p.Exp(apd.NewBigInt(10), apd.NewBigInt(int64(e)), nil)
			d.Coeff.Mul(&d.Coeff, &p)
		}
		d.Exponent = 0
	}
}

func parseBytes(s string) (Datum, error) {
	if strings.HasPrefix(s, `\x`) {
		var b []byte
		for pairs := range strings.FieldsSeq(s[2:]) {
			var err error
			if b, err = hex.AppendDecode(b, []byte(pairs)); err != nil {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid hexadecimal data: %s", hexProblem(s[2:]))
			}
		}
		return Bytes(b), nil
	}
	if strings.IndexByte(s, '\\') < 0 {
		return Bytes(s), nil
	}
	b := make([]byte, 0, len(s))
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] != '\\':
			b = append(b, s[i])
		case i+1 < len(s) && s[i+1] == '\\':
			b = append(b, '\\')
			i++
		case i+3 < len(s) && s[i+1] >= '0' && s[i+1] <= '3' && isOctal(s[i+2]) && isOctal(s[i+3]):
			b = append(b, (s[i+1]-'0')<<6|(s[i+2]-'0')<<3|(s[i+3]-'0'))
			i += 3
		default:
			return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "invalid input syntax for type bytea")
		}
	}
	return Bytes(b), nil
}

func isOctal(c byte) bool { return c >= '0' && c <= '7' }

func hexProblem(s string) string {
	for _, r := range s {
		if !strings.ContainsRune("0123456789abcdefABCDEF \n\t\r", r) {
			return "invalid hexadecimal digit: \"" + string(r) + "\""
		}
	}
	return "odd number of digits"
}

func parseUUID(s string) (Datum, error) {
	in := strings.TrimPrefix(strings.TrimSpace(s), "urn:uuid:")
	if strings.HasPrefix(in, "{") && strings.HasSuffix(in, "}") {
		in = in[1 : len(in)-1]
	}
	var u UUID
	n, half := 0, false
	for i := range len(in) {
		c := in[i]
		v := strings.IndexByte("0123456789abcdef", c|0x20)
		switch {
		case c == '-' && !half && n%2 == 0 && n > 0 && n < 16 && in[i-1] != '-':
			continue
		case v < 0 || n == 16 || c < '0':
			return nil, invalidText("uuid", s)
		case half:
			u[n] |= byte(v)
			n++
		default:
			u[n] = byte(v) << 4
		}
		half = !half
	}
	if n != 16 {
		return nil, invalidText("uuid", s)
	}
	return u, nil
}

func parseBits(s string) (Datum, error) {
	if s != "" && (s[0] == 'x' || s[0] == 'X') {
		if err := CheckLength(4 * int64(len(s))); err != nil {
			return nil, err
		}
		var b strings.Builder
		for _, r := range s[1:] {
			n, err := strconv.ParseUint(string(r), 16, 8)
			if err != nil {
				return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "\"%c\" is not a valid hexadecimal digit", r)
			}
			b.WriteString(strconv.FormatUint(n|16, 2)[1:])
		}
		return parseBits(b.String())
	}
	if s != "" && (s[0] == 'b' || s[0] == 'B') {
		s = s[1:]
	}
	data := make([]byte, (len(s)+7)/8)
	for i, r := range s {
		switch r {
		case '1':
			data[i/8] |= 0x80 >> (i % 8)
		case '0':
		default:
			return nil, sqlstate.New(sqlstate.InvalidTextRepresentation, "\"%c\" is not a valid binary digit", r)
		}
	}
	return Bits{Data: string(data), N: len(s)}, nil
}

func parseOID(s string, t *Type, f *Format) (Datum, error) {
	in := strings.TrimSpace(s)
	if in == "-" && t.OID != OIDOID {
		return OID{}, nil
	}
	n, err := strconv.ParseInt(in, 10, 64)
	switch {
	case err != nil && !isRange(err) && t.OID == OIDRegType:
		if b := NamedIn(strings.ToLower(in), f != nil && f.Postgres); b != nil {
			return OID{ID: b.OID, Name: b.String()}, nil
		}
		return nil, sqlstate.New(sqlstate.UndefinedObject, "type \"%s\" does not exist", in)
	case err != nil && !isRange(err):
		return nil, invalidText(t.String(), s)
	case err != nil || n < math.MinInt32 || n > math.MaxUint32:
		return nil, outOfRange(s, t)
	}
	return OID{ID: uint32(n)}, nil
}
