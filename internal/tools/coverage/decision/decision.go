package decision

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/tools/patch"
)

// Kind is the kind of code at which a change decides.
type Kind string

// The kinds of decisions.
const (
	Condition   Kind = "condition"   // it has a certain value
	Statement   Kind = "statement"   // it executes
	Declaration Kind = "declaration" // it cannot be counted
)

// Decision is a place at which a change decides something.
type Decision struct {
	File     string
	Line     int
	Function string // empty outside of functions
	Kind     Kind
	Text     string // the start of the code; a condition that decides by being false is negated
	// Branch is the start of the code that runs if the change decides. If a condition has no such
	// branch, as in a return statement, it is the start of the condition's statement.
	Branch Position

	source *source
	mark   mark
}

// Position is a place in a file. Lines and columns count from 1, and columns count bytes.
type Position struct{ Line, Column int }

// mark describes the code that counts a decision.
type mark struct {
	start int    // the offset of a condition, or the one at which a statement is inserted
	end   int    // the offset after a condition; 0 for a statement
	value bool   // with which a condition decides
	when  string // an expression that guards an inserted statement; empty: none
}

// String returns the decision's place and code.
func (d Decision) String() string {
	function := ""
	if d.Function != "" {
		function = d.Function + ": "
	}
	return fmt.Sprintf("%s:%d: %s%s %s", d.File, d.Line, function, d.Kind, d.Text)
}

// OfEdits returns the decisions of the Go files below root, compared with their edited versions.
// The edits of each file must be consecutive and in order, as package patch returns them.
func OfEdits(root string, edits []patch.Edit) (all []Decision, err error) {
	for len(edits) > 0 {
		file := edits[0].File
		count := slices.IndexFunc(edits, func(e patch.Edit) bool { return e.File != file })
		if count < 0 {
			count = len(edits)
		}
		ofFile := edits[:count]
		edits = edits[count:]
		if !isProgramFile(file) {
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, file))
		if err != nil {
			return nil, err
		}
		found, err := Compare(file, string(text), applyEdits(string(text), ofFile))
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func isProgramFile(name string) bool {
	return strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
}

func applyEdits(text string, edits []patch.Edit) string {
	lines := slices.Collect(strings.Lines(text))
	// Editing from the end keeps the numbers of earlier lines valid.
	for _, e := range slices.Backward(edits) {
		lines = slices.Replace(lines, e.Line-1, e.Line-1+len(e.Old), e.New...)
	}
	return strings.Join(lines, "")
}

// Compare returns the decisions in the text of a Go file, compared with another version of it.
// That version is empty for a new file.
func Compare(file, text, otherText string) ([]Decision, error) {
	own, err := parse(file, text)
	if err != nil {
		return nil, err
	}
	if otherText == "" {
		otherText = "package empty"
	}
	other, err := parse(file, otherText)
	if err != nil {
		return nil, fmt.Errorf("the other version of %w", err)
	}
	return comparison{own: own, other: other}.declarations(), nil
}
