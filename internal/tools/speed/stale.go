package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// checkout answers questions about the git repository of a module, and caches the slow ones.
type checkout struct {
	root    string
	changes map[string][]string        // by commit, the files that have changed since
	folders map[string]map[string]bool // by the arguments of go list; see sourceFolders
}

func newCheckout(root string) *checkout {
	return &checkout{root, map[string][]string{}, map[string]map[string]bool{}}
}

// output runs a program in the root, and returns its standard output.
func (c *checkout) output(program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...)
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = c.root, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimRight(string(out), "\n"), nil
}

// cleanCommit returns the current commit, or an error if the code differs from it. The files that
// a measurement writes are no code.
func (c *checkout) cleanCommit() (string, error) {
	changes, err := c.output("git", "status", "--porcelain", "--untracked-files=normal", "--", ".", ":!"+dataFile, ":!"+docsFolder)
	if err != nil {
		return "", err
	}
	if changes != "" {
		return "", fmt.Errorf("a value must belong to a commit, so commit or stash these changes:\n%s", changes)
	}
	return c.output("git", "rev-parse", "--short=8", "HEAD")
}

// staleFigure is a figure that needs a measurement.
type staleFigure struct {
	figure
	reason string
	time   int64 // of its commit, in Unix seconds; 0 if it has none
}

// staleFigures returns the figures that need a measurement, the oldest first.
func (c *checkout) staleFigures(figures []figure) (stale []staleFigure, err error) {
	for _, f := range figures {
		s, err := c.staleness(f)
		if err != nil {
			return nil, fmt.Errorf("%s: figure %s: %w", dataFile, f.Name, err)
		}
		if s.reason != "" {
			stale = append(stale, s)
		}
	}
	slices.SortStableFunc(stale, func(a, b staleFigure) int { return cmp.Compare(a.time, b.time) })
	return stale, nil
}

// staleness returns why a figure is stale. The reason is empty if it is current.
func (c *checkout) staleness(f figure) (staleFigure, error) {
	isMeasured, err := c.measuredFiles(f)
	if err != nil || f.Measured == nil {
		return staleFigure{f, "not measured yet", 0}, err
	}
	commit := f.Measured.Commit
	date, err := c.output("git", "log", "-1", "--format=%ct", commit, "--")
	if err != nil {
		return staleFigure{f, "this repository lacks its commit", 0}, nil
	}
	s := staleFigure{figure: f}
	if s.time, err = strconv.ParseInt(date, 10, 64); err != nil {
		return s, err
	}
	if c.changes[commit] == nil {
		names, err := c.output("git", "diff", "--name-only", "--no-renames", "-z", commit, "--")
		if err != nil {
			return s, err
		}
		c.changes[commit] = strings.Split(names, "\x00")
	}
	changed := slices.DeleteFunc(slices.Clone(c.changes[commit]), func(file string) bool { return !isMeasured(file) })
	if len(changed) > 0 {
		s.reason = fmt.Sprintf("changed files: %d, such as %s", len(changed), changed[0])
	}
	return s, nil
}

// measuredFiles returns a function that reports whether a file belongs to a figure's code.
func (c *checkout) measuredFiles(f figure) (func(file string) bool, error) {
	var packages, trees []string
	for _, entry := range f.Code {
		if _, err := os.Stat(filepath.Join(c.root, entry)); err != nil {
			return nil, fmt.Errorf("its code names %s, which does not exist; correct the path", entry)
		}
		if strings.HasPrefix(entry, "./") {
			packages = append(packages, entry)
		} else {
			trees = append(trees, path.Clean(entry))
		}
	}
	withTests := strings.Contains(f.Command, "go test ")
	folders, err := c.sourceFolders(packages, withTests)
	return func(file string) bool {
		isBelow := func(tree string) bool { return strings.HasPrefix(file+"/", tree+"/") }
		isOwnTest := func(pkg string) bool { return path.Dir(file) == path.Clean(pkg) || isBelow(path.Join(pkg, "testdata")) }
		switch {
		case file == "" || path.Ext(file) == ".md":
			return false
		case file == "go.mod", slices.ContainsFunc(trees, isBelow), withTests && slices.ContainsFunc(packages, isOwnTest):
			return true
		}
		return folders[path.Dir(file)] && !strings.HasSuffix(file, "_test.go")
	}, err
}

// sourceFolders returns the folders that hold the sources and embedded files of some packages and
// of all that they import. A list of today's files would miss those that were deleted.
func (c *checkout) sourceFolders(packages []string, withTests bool) (map[string]bool, error) {
	args := append([]string{"list", "-deps", "-json=Dir,EmbedFiles,Module", "-test=" + strconv.FormatBool(withTests)}, packages...)
	key := strings.Join(args, " ")
	if len(packages) == 0 || c.folders[key] != nil {
		return c.folders[key], nil
	}
	out, err := c.output("go", args...)
	if err != nil {
		return nil, err
	}
	folders := map[string]bool{}
	for d := json.NewDecoder(strings.NewReader(out)); d.More(); {
		var p struct {
			Dir        string
			EmbedFiles []string
			Module     struct {
				Main bool
				Dir  string
			}
		}
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		if !p.Module.Main {
			continue
		}
		dir := path.Join(".", filepath.ToSlash(strings.TrimPrefix(p.Dir, p.Module.Dir)))
		folders[dir] = true
		for _, file := range p.EmbedFiles {
			folders[path.Join(dir, path.Dir(file))] = true
		}
	}
	c.folders[key] = folders
	return folders, nil
}
