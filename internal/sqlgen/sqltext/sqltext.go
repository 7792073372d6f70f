// Package sqltext formats the constants and optional clauses of generated statements.
package sqltext

import "strings"

// Literal returns text as a string constant.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// If returns text if the condition holds, and otherwise "".
func If(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// Clause returns the keyword followed by the body, or "" if the body is empty.
func Clause(keyword, body string) string { return If(body != "", keyword+body) }
