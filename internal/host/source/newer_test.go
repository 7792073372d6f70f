package source

import (
	"errors"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// No release of Go has this syntax, so it stands for that of the next one.
func TestParseGuestFileSkipsUnknownSyntax(t *testing.T) {
	name := filepath.Join(t.TempDir(), "p.go")
	if _, err := ParseGuestFile(token.NewFileSet(), name, nil); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file gives the error %v", err)
	}
	text := "package p\n" + strings.Repeat("func F[]() {}\n", 20) + "func Last() {}\n"
	if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	if file, err := ParseGuestFile(token.NewFileSet(), name, nil); err != nil || len(file.Decls) != 21 {
		t.Errorf("got %+v, %v", file, err)
	}
}
