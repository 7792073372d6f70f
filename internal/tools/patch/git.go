package patch

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// ErrNoCommit is wrapped by the error for a revision that git does not know.
var ErrNoCommit = errors.New("not a commit of this repository")

// WorkTree is the part of a git work tree that a pathspec selects, such as "db" or "*.go". File
// names are relative to Root.
type WorkTree struct{ Root, Pathspec string }

// Diff returns what git diff prints for the changes since a revision, whatever the user's configuration.
func (w WorkTree) Diff(revision string, flags ...string) (string, error) {
	if _, err := w.git("rev-parse", "--verify", "--end-of-options", revision+"^{commit}"); err != nil {
		return "", fmt.Errorf("%q is %w", revision, ErrNoCommit)
	}
	args := []string{"diff", "--no-color", "--no-ext-diff", "--relative", "--src-prefix=a/", "--dst-prefix=b/", "--find-renames", "-l0"}
	return w.git(slices.Concat(args, flags, []string{revision, "--", w.Pathspec})...)
}

// Untracked returns the files that git diff leaves out because they were never added.
func (w WorkTree) Untracked() ([]string, error) {
	out, err := w.git("ls-files", "-z", "--others", "--exclude-standard", "--", w.Pathspec)
	return strings.FieldsFunc(out, func(r rune) bool { return r == 0 }), err
}

// EditsSince returns the edits that lead from the work tree back to a revision. So the Old lines of
// each are those that are new in the work tree. An untracked file is one edit.
func (w WorkTree) EditsSince(revision string) ([]Edit, error) {
	text, err := w.Diff(revision)
	if err != nil {
		return nil, err
	}
	files, err := Parse("git diff", text)
	if err != nil {
		return nil, err
	}
	edits, err := Edits(Reversed(files), w.Root)
	if err != nil {
		return nil, err
	}
	untracked, err := w.Untracked()
	if err != nil {
		return nil, err
	}
	for _, file := range untracked {
		text, err := os.ReadFile(filepath.Join(w.Root, file))
		if err != nil {
			return nil, err
		}
		edits = append(edits, Edit{File: file, Line: 1, Old: slices.Collect(strings.Lines(string(text)))})
	}
	return edits, nil
}

func (w WorkTree) git(args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("git", args...)
	cmd.Dir = w.Root
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
