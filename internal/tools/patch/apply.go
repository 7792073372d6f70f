package patch

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Apply makes the change to text, which is the content of d's file. Every line of
// a hunk must match exactly, except comments of its context, which may have been
// reworded. A hunk that has moved is accepted where its lines stand in exactly one
// place behind the hunk before. Notes tell of both.
func (d FileDiff) Apply(patch, text string) (changed string, notes []string, err error) {
	lines := slices.Collect(strings.Lines(text))
	var out []string
	done := 0 // lines of the file that are already in out
	for i, h := range d.Hunks {
		place, err := h.locate(lines, done)
		if err != nil {
			return "", nil, fmt.Errorf("%s: hunk %d of %s does not apply: %w", d.Name, i+1, patch, err)
		}
		if place.moved != 0 {
			notes = append(notes, fmt.Sprintf("%s: hunk %d of %s applied %+d lines off, at line %d", d.Name, i+1, patch, place.moved, place.at+1))
		}
		if place.reworded {
			notes = append(notes, fmt.Sprintf("%s: hunk %d of %s applied at line %d, where a comment has other words", d.Name, i+1, patch, place.at+1))
		}
		out = append(append(out, lines[done:place.at]...), place.changed...)
		done = place.end
	}
	return strings.Join(append(out, lines[done:]...), ""), notes, nil
}

// place is where a hunk stands in a file.
type place struct {
	at, end  int      // the lines that it replaces, from the first to before the last
	changed  []string // what it puts there
	moved    int      // lines from where the hunk says that it begins
	reworded bool     // comments of the context differ
}

// expected is the index of the line at which the hunk says that it begins.
func (h Hunk) expected() int {
	if len(h.Old) == 0 {
		return h.Start // an insertion names the line before
	}
	return h.Start - 1
}

func (h Hunk) fits(lines []string, at int) bool {
	return at >= 0 && at+len(h.Old) <= len(lines) && slices.Equal(lines[at:at+len(h.Old)], h.Old)
}

// exact is the place at an index where fits holds.
func (h Hunk) exact(at int) place {
	return place{at: at, end: at + len(h.Old), changed: h.New, moved: at - h.expected()}
}

// locate finds the place in lines, from the given one on, at which the hunk stands.
func (h Hunk) locate(lines []string, from int) (place, error) {
	if at := h.expected(); at >= from && h.fits(lines, at) {
		return h.exact(at), nil
	}
	if len(h.Old) == 0 {
		return place{}, errors.New("an insertion without context cannot be found again: cut the patch with context")
	}
	var places []place
	for at := from; at+len(h.Old) <= len(lines); at++ {
		if h.fits(lines, at) {
			places = append(places, h.exact(at))
		}
	}
	if len(places) == 0 {
		places = h.reworded(lines, from)
	}
	switch len(places) {
	case 1:
		return places[0], nil
	case 0:
		return place{}, h.mismatch(lines)
	}
	var at []int
	for _, p := range places {
		at = append(at, p.at+1)
	}
	return place{}, fmt.Errorf("its lines stand at %v, none of them line %d: give it more context", at, h.Start)
}

// mismatch says which line is the first to differ at the stated place. A comment
// of the context is named only if nothing else differs.
func (h Hunk) mismatch(lines []string) error {
	var comment error
	for i, want := range h.Old {
		at := h.expected() + i
		if at < 0 || at >= len(lines) {
			return fmt.Errorf("line %d: want %q, but the file has %d lines", at+1, want, len(lines))
		}
		if lines[at] == want {
			continue
		}
		err := fmt.Errorf("line %d: want %q, the file has %q, and the hunk stands nowhere else", at+1, want, lines[at])
		if !h.comment(i) {
			return err
		}
		comment = cmp.Or(comment, err)
	}
	return cmp.Or(comment, errors.New("it overlaps the hunk before"))
}

// Overlay writes the patched files into dir, and returns which file of the module at root each
// replaces. patch is the name of the patch in errors and notes.
func Overlay(patch string, files []FileDiff, root, dir string) (replace map[string]string, notes []string, err error) {
	replace = map[string]string{}
	for i, d := range files {
		original := filepath.Join(root, d.OldName)
		text, err := os.ReadFile(original)
		if err != nil && d.OldName != NoFile {
			return nil, nil, fmt.Errorf("%s: %s cannot be read: %w", patch, d.OldName, err)
		}
		changed, more, err := d.Apply(patch, string(text))
		if err != nil {
			return nil, nil, err
		}
		notes = append(notes, more...)
		patched := filepath.Join(dir, fmt.Sprintf("%d-%s", i, filepath.Base(d.Name)))
		if err := os.WriteFile(patched, []byte(changed), 0o666); err != nil {
			return nil, nil, err
		}
		if _, taken := replace[original]; !taken && d.OldName != NoFile {
			replace[original] = "" // deletes the file, unless it keeps its name
		}
		if d.Name != NoFile {
			replace[filepath.Join(root, d.Name)] = patched
		}
	}
	return replace, notes, nil
}

// WithOverlay calls build with the flags of the go command that replace files. The error names the
// original files.
func WithOverlay(dir, name string, replace map[string]string, build func(flags []string) error) error {
	overlay, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err != nil {
		return err
	}
	file := filepath.Join(dir, name+".overlay.json")
	if err := os.WriteFile(file, overlay, 0o666); err != nil {
		return err
	}
	if err = build([]string{"-buildvcs=false", "-trimpath", "-overlay", file}); err == nil {
		return nil
	}
	text := err.Error()
	for original, patched := range replace {
		if patched != "" {
			text = strings.ReplaceAll(text, patched, original)
		}
	}
	return errors.New(text)
}
