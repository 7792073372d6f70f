package upstream

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
)

// databaseName identifies a database that a command has created.
type databaseName struct {
	command uint64 // 48 random bits
	copy    int
	alias   string // a digest of the name that the suite uses
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:5])
}

// prefix returns what the names of one copy have in common.
func (n databaseName) prefix() string {
	return fmt.Sprintf("simulate_exec_%012x_%d_", n.command, n.copy)
}

func (n databaseName) String() string {
	text := n.prefix() + n.alias
	return text + "_" + digest(text)
}

// parseName reports whether text is the result of databaseName.String.
func parseName(text string) (n databaseName, ok bool) {
	_, err := fmt.Sscanf(text, "simulate_exec_%12x_%d_%10s", &n.command, &n.copy, &n.alias)
	return n, err == nil && n.String() == text
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

var (
	passwordInURL     = regexp.MustCompile(`(?s)(://[^:/]*:).*@`)
	passwordInQuery   = regexp.MustCompile(`([?&]\w*password=)[^&]*`)
	passwordInKeyword = regexp.MustCompile(`((?:^|[\s='"])\w*password\s*=\s*)(?:'(?:[^'\\]|\\.)*'|(?:[^\s\\]|\\.)*)`)
)

// Redact returns a connection string, valid or not, without its passwords.
func Redact(text string) string {
	text = passwordInQuery.ReplaceAllString(text, "${1}xxxxx")
	text = passwordInKeyword.ReplaceAllString(text, "${1}xxxxx")
	return passwordInURL.ReplaceAllString(text, "${1}xxxxx@")
}
