package source

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"os"
)

// ParseGuestFile parses a file of a guest, which a newer Go than this program's may compile. It
// skips the syntax that it does not know, such as the type parameters of a method, and leaves syntax
// errors to the compiler. If text is nil, it reads the file.
func ParseGuestFile(positions *token.FileSet, name string, text []byte) (*ast.File, error) {
	if text == nil {
		var err error
		if text, err = os.ReadFile(name); err != nil {
			return nil, err
		}
	}
	// Without AllErrors, the parser gives up after ten errors.
	file, err := parser.ParseFile(positions, name, text, parser.AllErrors|parser.SkipObjectResolution)
	if _, onlySyntax := errors.AsType[scanner.ErrorList](err); onlySyntax {
		return file, nil
	}
	return file, err
}
