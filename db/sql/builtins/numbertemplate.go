package builtins

import (
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// numberPatterns are the patterns of to_char and to_number for numbers, each before its prefixes.
var numberPatterns = strings.Fields("EEEE FM PR MI PL SG SP RN TH 9 0 . , B C D G S L V")

// numberTemplate is a parsed template for numbers. Its rules are those of PostgreSQL's formatting.c.
type numberTemplate struct {
	items       []formatItem
	whole, frac int // digit positions before and after the point
	shift       int // digit positions after V
	// zeroStart is the index of the first 0 before the point, and zeroEnd the count of positions
	// up to the last 0.
	zeroStart, zeroEnd int
	beforeSign         int // digit positions before S

	zero, point, scaled, blank, fill, roman, exponent bool
	// The ways to write the sign: S, PL, MI and PR. SG sets both plus and minus.
	anchored, plus, minus, brackets bool
	signFirst                       bool // S precedes the point
}

func parseNumberTemplate(s string) (*numberTemplate, error) {
	items, err := formatItems(s, numberPatterns, false)
	if err != nil {
		return nil, err
	}
	t := &numberTemplate{items: items}
	for _, it := range items {
		if problem := t.conflict(it.pattern); problem != "" {
			return nil, sqlstate.New(sqlstate.SyntaxError, "%s", problem)
		}
		t.add(it.pattern)
	}
	return t, nil
}

// conflict returns why a pattern cannot follow those added so far, or "".
func (t *numberTemplate) conflict(p string) string {
	isPoint := p == "." || p == "D"
	switch {
	case p == "":
	case t.exponent:
		return `"EEEE" must be the last pattern used`
	case t.brackets && (p == "9" || p == "0"):
		return `"` + p + `" must be ahead of "PR"`
	case isPoint && t.point:
		return "multiple decimal points"
	case isPoint && t.scaled, p == "V" && t.point:
		return `cannot use "V" and decimal point together`
	case p == "S" && t.anchored:
		return `cannot use "S" twice`
	case p == "S" && (t.plus || t.minus || t.brackets), t.anchored && (p == "MI" || p == "PL" || p == "SG"):
		return `cannot use "S" and "PL"/"MI"/"SG"/"PR" together`
	case p == "PR" && (t.anchored || t.plus || t.minus):
		return `cannot use "PR" and "S"/"PL"/"MI"/"SG" together`
	case p == "EEEE" && (t.blank || t.fill || t.anchored || t.brackets || t.minus || t.plus || t.roman || t.scaled):
		return `"EEEE" is incompatible with other formats`
	}
	return ""
}

func (t *numberTemplate) add(pattern string) {
	switch pattern {
	case "9", "0":
		if pattern == "0" && !t.zero && !t.point {
			t.zero, t.zeroStart = true, t.whole
		}
		switch {
		case t.scaled && pattern == "9":
			t.shift++
		case t.point:
			t.frac++
		default:
			t.whole++
		}
		if pattern == "0" {
			t.zeroEnd = t.whole + t.frac
		}
	case ".", "D":
		t.point = true
	case "B":
		t.blank = t.blank || t.whole+t.frac == 0
	case "FM":
		t.fill = true
	case "S":
		t.anchored, t.signFirst, t.beforeSign = true, !t.point, t.whole
	case "MI":
		t.minus = true
	case "PL":
		t.plus = true
	case "SG":
		t.plus, t.minus = true, true
	case "PR":
		t.brackets = true
	case "RN":
		t.roman = true
	case "V":
		t.scaled = true
	case "EEEE":
		t.exponent = true
	}
}
