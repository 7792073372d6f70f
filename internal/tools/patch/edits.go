package patch

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Edit replaces consecutive lines of a file.
type Edit struct {
	File string
	Line int      // the first replaced line, from 1; for an insertion, the line that follows it
	Old  []string // the replaced lines
	New  []string // the lines that take their place
}

// Reverse returns the diff that undoes d.
func (d FileDiff) Reverse() FileDiff {
	r := FileDiff{OldName: d.Name, Name: d.OldName}
	growth := 0
	for _, h := range d.Hunks {
		undo := Hunk{Start: h.expected() + growth + min(len(h.New), 1), Old: h.New, New: h.Old}
		for _, p := range h.Context {
			undo.Context = append(undo.Context, Pair{p.New, p.Old})
		}
		r.Hunks = append(r.Hunks, undo)
		growth += len(h.New) - len(h.Old)
	}
	return r
}

// Reversed returns the patch that undoes files.
func Reversed(files []FileDiff) (undo []FileDiff) {
	for _, d := range files {
		undo = append(undo, d.Reverse())
	}
	return undo
}

// edits returns the places that d changes in text, which is the content of its old file.
func (d FileDiff) edits(text string) (edits []Edit, err error) {
	lines := slices.Collect(strings.Lines(text))
	done := 0
	for i, h := range d.Hunks {
		place, err := h.locate(lines, done)
		if err != nil {
			return nil, fmt.Errorf("%s: hunk %d does not apply: %w", d.OldName, i+1, err)
		}
		done = place.end
		at, next := place.at, Pair{}
		for _, common := range slices.Concat(h.Context, []Pair{{len(h.Old), len(h.New)}}) {
			if common != next {
				edits = append(edits, Edit{d.OldName, at + 1, h.Old[next.Old:common.Old], h.New[next.New:common.New]})
			}
			at += common.Old - next.Old
			next = Pair{common.Old + 1, common.New + 1}
			if !place.reworded || common.Old == len(h.Old) || !h.comment(common.Old) {
				at++
				continue
			}
			// A reworded comment can have any number of lines.
			for at < place.end && isComment(lines[at]) {
				at++
			}
		}
	}
	return edits, nil
}

// Edits returns the places that a patch changes in the files below root, or an error if it does not
// apply to them. A file that the patch creates has no such place.
func Edits(files []FileDiff, root string) (all []Edit, err error) {
	for _, d := range files {
		if d.OldName == NoFile {
			if _, err := os.Stat(filepath.Join(root, d.Name)); err == nil {
				return nil, fmt.Errorf("%s cannot be created, because it exists", d.Name)
			}
			continue
		}
		text, err := os.ReadFile(filepath.Join(root, d.OldName))
		if err != nil {
			return nil, err
		}
		edits, err := d.edits(string(text))
		if err != nil {
			return nil, err
		}
		all = append(all, edits...)
	}
	return all, nil
}
