package history

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// quoteNames quotes each key, client and error that has a control character, so that no message or picture
// is broken by it. Keys stay as they are if their order matters, as it does to a scan without a list of keys.
func (h *History) quoteNames() {
	isOrdered := slices.ContainsFunc(h.Ops, func(op Op) bool {
		return op.Etcd != nil || slices.ContainsFunc(op.Actions, func(a Action) bool { return a.F == Scan && a.Key != "" && a.Arg.IsNone() })
	})
	for i := range h.Ops {
		op := &h.Ops[i]
		op.Client, op.Err = Printable(op.Client), Printable(op.Err)
		for j := 0; j < len(op.Actions) && !isOrdered; j++ {
			a := &op.Actions[j]
			a.Key = Printable(a.Key)
			for _, rows := range [...][]Row{a.Arg.Rows(), a.Result.Rows()} {
				for k := range rows {
					rows[k].Key = Printable(rows[k].Key)
				}
			}
		}
	}
}

// Printable returns a name as it is, or in Go's quotes if it has a control character.
func Printable(name string) string {
	if strings.ContainsFunc(name, unicode.IsControl) {
		return strconv.Quote(name)
	}
	return name
}

// EscapeControls replaces the control characters of a text, except for line feeds and tabs, by Go's escapes.
func EscapeControls(text string) string {
	isHarmful := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	if !strings.ContainsFunc(text, isHarmful) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if isHarmful(r) {
			b.WriteString(strings.Trim(strconv.QuoteRune(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
