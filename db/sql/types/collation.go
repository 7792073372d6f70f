package types

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"simulacrum/db/sql/sqlstate"
)

// Collation is an order of text. A value with a collation is a *Structured whose parts are its sort
// key and its text, so comparisons, indexes and hash tables need not know about collations.
type Collation struct {
	Name   string
	Locale string // a BCP 47 tag; "" means the order of bytes
	// Nondeterministic makes texts with the same sort key equal.
	Nondeterministic bool `json:",omitempty"`
}

// ParseLocale returns the tag for a locale of ICU or of the C library, such as en-u-kn or en_US.utf8.
func ParseLocale(locale string) (string, error) {
	name, keywords, _ := strings.Cut(strings.ToLower(locale), "@")
	for _, suffix := range []string{".utf8", ".utf-8", "-x-icu"} {
		name = strings.TrimSuffix(name, suffix)
	}
	switch name {
	case "c", "posix", "default", "ucs_basic":
		return "", nil
	case "":
		name = "und"
	}
	for keyword := range strings.SplitSeq(keywords, ";") {
		// The long names of other options would make the tag invalid, as if the locale did not exist.
		if key, _, ok := strings.Cut(keyword, "="); ok && len(key) > 2 && !slices.Contains([]string{"collation", "colstrength", "colnumeric"}, key) {
			return "", sqlstate.New(sqlstate.FeatureNotSupported, "collation option %q is not supported", key).
				WithHint("The options are collation, colStrength and colNumeric.")
		}
	}
	if keywords != "" {
		name += "-u-" + strings.NewReplacer(";", "-", "=", "-", "colstrength", "ks", "colnumeric", "kn", "collation", "co", "phonebook", "phonebk",
			"primary", "level1", "secondary", "level2", "tertiary", "level3", "yes", "true").Replace(keywords)
	}
	tag, err := language.Parse(name)
	base, _, _ := tag.Raw()
	if err != nil || !slices.ContainsFunc(collate.Supported(), func(t language.Tag) bool { b, _, _ := t.Raw(); return b == base }) {
		return "", sqlstate.New(sqlstate.UndefinedObject, "collation %q for encoding \"UTF8\" does not exist", locale)
	}
	options, _ := tag.Extension('u')
	for _, key := range options.Tokens() {
		if len(key) == 2 && !slices.Contains([]string{"co", "ks", "kn"}, key) {
			return "", sqlstate.New(sqlstate.FeatureNotSupported, "collation option %q is not supported", key).WithHint("The options are co, ks and kn.")
		}
		if key == "kn" && tag.TypeForKey(key) == "" {
			tag, err = tag.SetTypeForKey(key, "true")
		}
	}
	return tag.String(), err
}

// Collation returns the collation of t or of its elements, or nil if that is the default.
func (t *Type) Collation() *Collation {
	if t.Elem != nil {
		return t.Elem.Collate
	}
	return t.Collate
}

// IsCollatable reports whether t is a string type or an array of one.
func (t *Type) IsCollatable() bool {
	return t.Collate != nil || t.Family == StringFamily && t.OID != OIDChar || t.Elem != nil && t.Elem.IsCollatable()
}

// WithCollation returns t with another collation, or with none if c is nil. Other types than
// strings and their arrays are returned unchanged.
func (t *Type) WithCollation(c *Collation) *Type {
	if c != nil && c.Locale == "" {
		c = nil
	}
	if t.Collation() == c || !t.IsCollatable() {
		return t
	}
	out := *t
	switch {
	case t.Elem != nil:
		out.Elem = t.Elem.WithCollation(c)
	case c == nil:
		out.Family, out.Collate = StringFamily, nil
	case c.Nondeterministic:
		out.Family, out.Collate = foldedFamily, c
	default:
		out.Family, out.Collate = collatedFamily, c
	}
	return &out
}

// SameCollation reports whether two types have the same collation.
func SameCollation(a, b *Type) bool {
	x, y := a.Collation(), b.Collation()
	return x == y || x != nil && y != nil && *x == *y
}

func (f Family) isCollated() bool { return f == collatedFamily || f == foldedFamily }

// Compared returns the parts that decide equality and order.
func (x *Structured) Compared() []Datum {
	if x.Of == foldedFamily {
		return x.Parts[:1]
	}
	return x.Parts
}

func collatedDefinition() *Definition {
	send := func(b []byte, x Datum) []byte { return append(b, TextOf(x)...) }
	return &Definition{Category: 'S', parts: []*Type{BytesType, StringType}, counts: []int{1, 2}, send: send,
		print: func(b []byte, x Datum, _ *Format) []byte { return send(b, x) }}
}

// castCollated converts a value to a type with a collation.
func castCollated(d Datum, from, to *Type, f *Format, kind CastKind) (Datum, error) {
	d, err := Cast(d, from, to.WithCollation(nil), f, kind)
	if d == nil || err != nil {
		return nil, err
	}
	return &Structured{to.Family, []Datum{to.Collate.sortKey(TextOf(d)), d}}, checkText(TextOf(d), f)
}

var digitRuns = regexp.MustCompile(`\d+`)

func (c *Collation) sortKey(s string) Bytes {
	tag := language.Make(c.Locale)
	if tag.TypeForKey("kn") == "true" {
		// The library's own numeric order puts a0b after a1. Prefixing each number with its length avoids it.
		tag, _ = tag.SetTypeForKey("kn", "false") // the key and the value are well formed
		s = digitRuns.ReplaceAllStringFunc(s, func(digits string) string {
			digits = strings.TrimLeft(digits, "0")
			length := strconv.Itoa(len(digits))
			return strconv.Itoa(len(length)) + length + digits
		})
	}
	// A Collator has state, so simulations cannot share one.
	return Bytes(collate.New(tag).KeyFromString(new(collate.Buffer), s))
}
