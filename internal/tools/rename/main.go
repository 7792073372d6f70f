package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
)

const usage = "usage: make rename MODULE=HOST/PATH, such as MODULE=example.com/team/simulacrum"

func main() {
	log.SetFlags(0)
	log.SetPrefix("rename: ")
	root := flag.String("C", ".", "the root of the checkout")
	flag.Parse()
	if flag.NArg() != 1 || flag.Arg(0) == "" {
		log.Fatal(usage)
	}
	if err := rename(*root, flag.Arg(0), os.Stdout); err != nil {
		log.Fatal(err)
	}
}

// rename changes the path of the module at root. After an error, all files are as they were.
func rename(root, to string, out io.Writer) error {
	c, err := readCheckout(root)
	if err != nil {
		return err
	}
	if to == c.path {
		fmt.Fprintf(out, "The module's path is already %s.\n", to)
		return nil
	}
	if err := c.checkNewPath(to); err != nil {
		return fmt.Errorf("%w\n%s", err, usage)
	}
	r, changes := c.rewriter(to), map[string]string{}
	for name, text := range c.files {
		if changed := r.rewriteFile(name, text); changed != text {
			changes[name] = changed
		}
	}
	if err := c.write(changes, os.WriteFile); err != nil {
		return err
	}
	fmt.Fprintf(out, "Renamed %s to %s in %d files. Review and commit the change.\n", c.path, to, len(changes))
	return nil
}

// checkout holds the text files of a module.
type checkout struct {
	root     string
	path     string            // of the module
	requires []string          // the paths of the modules that it depends on
	files    map[string]string // by their slash-separated names below root
}

// readCheckout reads the regular text files below root that git does not ignore.
func readCheckout(root string) (*checkout, error) {
	list := exec.Command("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	list.Dir = root
	names, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("git ls-files in %s: %w: install git, and run the command in a git checkout", root, err)
	}
	c := &checkout{root: root, files: map[string]string{}}
	for name := range strings.SplitSeq(string(names), "\x00") {
		file := filepath.Join(root, name)
		info, err := os.Lstat(file)
		if errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
			continue // git also lists links and deleted files
		}
		data, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(data, 0) {
			c.files[name] = string(data)
		}
	}
	mod, err := modfile.Parse("go.mod", []byte(c.files["go.mod"]), nil)
	if err != nil {
		return nil, err
	}
	if mod.Module == nil {
		return nil, fmt.Errorf("%s has no go.mod with a module directive: run the command in the root of the checkout", root)
	}
	c.path = mod.Module.Mod.Path
	for _, r := range mod.Require {
		c.requires = append(c.requires, r.Mod.Path)
	}
	return c, nil
}

// checkNewPath returns an error if other modules could not use this one under the given path.
func (c *checkout) checkNewPath(path string) error {
	if err := module.CheckPath(path); err != nil {
		return err
	}
	if _, major, _ := module.SplitPathVersion(path); major != "" {
		return fmt.Errorf("%s ends in a major version, but nested modules and the manual require v0.0.0: omit %s", path, major)
	}
	for element := range strings.SplitSeq(path, "/") {
		if element == "internal" || element == "vendor" {
			return fmt.Errorf("other modules cannot import a path with the element %q: choose another", element)
		}
	}
	for _, required := range c.requires {
		if isWithin(required, path) || isWithin(path, required) {
			return fmt.Errorf("%s overlaps the path of the dependency %s: choose another", path, required)
		}
	}
	return nil
}

func isWithin(path, parent string) bool { return strings.HasPrefix(path+"/", parent+"/") }

// rewriter returns the rewriter from the checkout's path to another.
func (c *checkout) rewriter(to string) rewriter {
	r := rewriter{from: c.path, to: to, folders: map[string]bool{}}
	for name := range c.files {
		if folder, _, ok := strings.Cut(name, "/"); ok {
			r.folders[folder] = true
		}
	}
	return r
}

// write stores the changed files. If a write fails, it restores the files, because a module with
// two paths neither builds nor can be renamed again.
func (c *checkout) write(changes map[string]string, writeFile func(string, []byte, fs.FileMode) error) error {
	names := slices.Sorted(maps.Keys(changes))
	for i, name := range names {
		err := writeFile(filepath.Join(c.root, name), []byte(changes[name]), 0o666) // keeps the file's mode
		if err != nil {
			return errors.Join(err, c.restore(names[:i+1]))
		}
	}
	return nil
}

// restore writes the original content of those files that no longer have it.
func (c *checkout) restore(names []string) error {
	var errs []error
	for _, name := range names {
		file := filepath.Join(c.root, name)
		if data, err := os.ReadFile(file); err != nil || string(data) != c.files[name] {
			errs = append(errs, os.WriteFile(file, []byte(c.files[name]), 0o666))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("some files could not be restored; see git status: %w", err)
	}
	return nil
}
