package patch

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sourcegraph/go-diff/diff"
)

// NoFile is the old name of a created file, and the new name of a deleted one.
const NoFile = "/dev/null"

// FileDiff is the change to one file, named relative to the module's root.
type FileDiff struct {
	OldName, Name string
	Hunks         []Hunk
}

// Hunk is one stretch of changed lines. Old and New hold whole lines, with their
// line ends.
type Hunk struct {
	Start    int // first line of Old in the file, from 1; 0 for none
	Old, New []string
	Context  []Pair // lines that Old and New have in common, in order
}

// Pair names a context line by its index in Old and in New.
type Pair struct{ Old, New int }

// Parse returns the diffs of all files in text that have hunks. It skips other lines, such as a
// commit message. name appears in its errors.
func Parse(name, text string) (files []FileDiff, err error) {
	parsed, err := diff.ParseMultiFileDiffOptions([]byte(text), diff.ParseOptions{KeepCR: true})
	if err != nil {
		return nil, fmt.Errorf("%s is no unified diff: %w", name, err)
	}
	// The library ends a file's diff at a line that fits no hunk, and then skips the remaining hunks.
	unread := strings.Count("\n"+text, "\n@@ ")
	for _, p := range parsed {
		if len(p.Hunks) == 0 {
			continue
		}
		d, err := convertFile(p)
		if err == nil && d.Name != NoFile && slices.ContainsFunc(files, func(f FileDiff) bool { return f.Name == d.Name }) {
			err = errors.New("it is changed twice; put its hunks together")
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", name, d.Name, err)
		}
		files, unread = append(files, d), unread-len(d.Hunks)
	}
	if unread > 0 {
		return nil, fmt.Errorf("%s: a hunk follows neither the names of its file nor another hunk; write the patch with git diff", name)
	}
	return files, nil
}

func convertFile(p *diff.FileDiff) (FileDiff, error) {
	d := FileDiff{OldName: trimSide(p.OrigName), Name: trimSide(p.NewName)}
	for _, name := range []string{d.OldName, d.Name} {
		if name != NoFile && !filepath.IsLocal(name) {
			return d, fmt.Errorf("%q is not inside the module", name)
		}
	}
	for i, p := range p.Hunks {
		h := convertHunk(p)
		if len(h.Old) != int(p.OrigLines) || len(h.New) != int(p.NewLines) {
			return d, fmt.Errorf("hunk %d promises %d old and %d new lines and has %d and %d", i+1, p.OrigLines, p.NewLines, len(h.Old), len(h.New))
		}
		d.Hunks = append(d.Hunks, h)
	}
	return d, nil
}

// trimSide removes the a/ or b/ that git puts before a name.
func trimSide(name string) string {
	if strings.HasPrefix(name, "a/") || strings.HasPrefix(name, "b/") {
		return name[2:]
	}
	return name
}

func convertHunk(p *diff.Hunk) Hunk {
	h := Hunk{Start: int(p.OrigStartLine)}
	for line := range strings.Lines(string(p.Body)) {
		isComplete := len(h.Old) == int(p.OrigLines) && len(h.New) == int(p.NewLines)
		switch {
		case isComplete && (line == "\n" || line == "-- \n"): // an empty line, or the signature of git format-patch
		case line[0] == '-':
			h.Old = append(h.Old, line[1:])
		case line[0] == '+':
			h.New = append(h.New, line[1:])
		default: // some editors strip the blank of an empty context line
			text := strings.TrimPrefix(line, " ")
			h.Context = append(h.Context, Pair{len(h.Old), len(h.New)})
			h.Old, h.New = append(h.Old, text), append(h.New, text)
		}
	}
	if last := len(h.Old) - 1; p.OrigNoNewlineAt > 0 && last >= 0 {
		h.Old[last] = strings.TrimSuffix(h.Old[last], "\n")
	}
	return h
}
