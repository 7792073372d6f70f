package twobuilds

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// Paths relative to the module's root.
const (
	adapterDir = "cluster/internal/oldbuild/adapter"
	copyDir    = "cluster/internal/oldbuild/copy"
	forcedDir  = "cluster/internal/forced"
	linkFile   = "cluster/linked.go"
)

const linkSource = `package cluster

import (
	"%[1]s/cluster/internal/oldbuild"
	"%[1]s/` + copyDir + `/adapter"
)

func linkedBuild() *oldbuild.Build { return adapter.Build(%[2]q) }
`

// Commit is a commit in a checkout of this module.
type Commit struct{ Root, Hash string }

// Find resolves the name of a commit in the checkout that contains dir. Its errors include a remedy.
func Find(dir, name string) (Commit, error) {
	for _, tool := range []string{"git", "go"} {
		if _, err := exec.LookPath(tool); err != nil {
			return Commit{}, fmt.Errorf("building another commit needs the command %s: install it", tool)
		}
	}
	out, err := git(dir, "rev-parse", "--show-toplevel")
	c := Commit{Root: strings.TrimSpace(string(out))}
	if _, missing := os.Stat(filepath.Join(c.Root, linkFile)); err != nil || missing != nil {
		return c, errors.Join(errors.New("building another commit needs the sources and their history: run the command in a git checkout of simulacrum"), err)
	}
	if out, err = git(c.Root, "rev-parse", "--verify", "--end-of-options", name+"^{commit}"); err != nil {
		return c, fmt.Errorf("%s has no commit %q: check the name, or run git fetch --unshallow in a shallow clone", c.Root, name)
	}
	if c.Hash = strings.TrimSpace(string(out)); !c.has("db/internal/support") {
		return c, fmt.Errorf("commit %.8s has an older protocol for leases, and cannot run in one cluster with this build: use a commit that has db/internal/support", c.Hash)
	}
	return c, nil
}

func git(dir string, args ...string) ([]byte, error) {
	out, err := exec.Command("git", append([]string{"-C", dir}, args...)...).Output()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		err = fmt.Errorf("git %s: %s", args[0], bytes.TrimSpace(exit.Stderr))
	}
	return out, err
}

func (c Commit) has(name string) bool {
	_, err := git(c.Root, "cat-file", "-e", c.Hash+":"+name)
	return err == nil
}

// cache returns the commit's folder in the user's cache. Each checkout has its own.
func (c Commit) cache() (string, error) {
	dir, err := os.UserCacheDir()
	root := sha256.Sum256([]byte(c.Root))
	return filepath.Join(dir, "simulacrum", "commits", fmt.Sprintf("%.12s-%x", c.Hash, root[:4])), err
}

// Overlay returns the replacements of an overlay that adds the commit to the module at root, which is
// the checkout or a copy of it.
func (c Commit) Overlay(root string) (map[string]string, error) {
	old, current, err := c.modulePaths()
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{linkFile: fmt.Appendf(nil, linkSource, current, c.Hash)}
	cache, err := c.cache()
	databaseErr := c.copyDatabase(files, newImportRewriter(old, current))
	adapterErr := c.copyAdapter(files, newImportRewriter(current, current))
	if err := errors.Join(err, databaseErr, adapterErr); err != nil {
		return nil, err
	}
	replace := map[string]string{}
	for name, content := range files {
		stored := filepath.Join(cache, strings.TrimPrefix(name, copyDir))
		if err := writeIfChanged(stored, content); err != nil {
			return nil, err
		}
		replace[filepath.Join(root, name)] = stored
	}
	return replace, nil
}

var moduleDirective = regexp.MustCompile(`(?m)^module\s+(\S+)`)

// modulePaths returns the module's path in the commit and in the working tree. They differ if make
// rename has run since the commit.
func (c Commit) modulePaths() (old, current string, err error) {
	oldFile, oldErr := git(c.Root, "show", c.Hash+":go.mod")
	currentFile, currentErr := os.ReadFile(filepath.Join(c.Root, "go.mod"))
	if err := errors.Join(oldErr, currentErr); err != nil {
		return "", "", err
	}
	oldMatch, currentMatch := moduleDirective.FindSubmatch(oldFile), moduleDirective.FindSubmatch(currentFile)
	if oldMatch == nil || currentMatch == nil {
		return "", "", fmt.Errorf("go.mod has no module directive in %s or in commit %.8s", c.Root, c.Hash)
	}
	return string(oldMatch[1]), string(currentMatch[1]), nil
}

// importRewriter adapts the imports of a formatted file to its place below copyDir.
type importRewriter struct {
	ownImport *regexp.Regexp // captures the text before the module's path, the package, and the rest
	module    string
}

// newImportRewriter returns a rewriter for files of the module path from that join the module to.
func newImportRewriter(from, to string) importRewriter {
	pattern := `(?m)^((?:\t|import )(?:[\w.]+ )?")` + regexp.QuoteMeta(from) + `/([\w/]+)("(?: +//.*)?\r?)$`
	return importRewriter{regexp.MustCompile(pattern), to}
}

// rewrite points imports of db and of its forced paths to their copies, and the module's other
// imports to the working tree.
func (r importRewriter) rewrite(source []byte) []byte {
	return r.ownImport.ReplaceAllFunc(source, func(line []byte) []byte {
		parts := r.ownImport.FindSubmatch(line)
		pkg := string(parts[2])
		if pkg == forcedDir || strings.HasPrefix(pkg, "db/") {
			pkg = path.Join(copyDir, strings.TrimPrefix(pkg, "cluster/internal/"))
		}
		return fmt.Appendf(nil, "%s%s/%s%s", parts[1], r.module, pkg, parts[3])
	})
}

// copyDatabase adds the commit's db and its forced paths to files, without their tests.
func (c Commit) copyDatabase(files map[string][]byte, imports importRewriter) error {
	archive, err := git(c.Root, "archive", c.Hash, "db", forcedDir, ":!*_test.go", ":!*/testdata/*")
	if err != nil {
		return err
	}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := r.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if header.Typeflag != tar.TypeReg || !filepath.IsLocal(header.Name) {
			continue
		}
		content, err := io.ReadAll(r)
		if err != nil {
			return err
		}
		if path.Ext(header.Name) == ".go" {
			content = imports.rewrite(content)
		}
		// The adapter could not import a copy below a second folder named internal.
		files[path.Join(copyDir, strings.TrimPrefix(header.Name, "cluster/internal/"))] = content
	}
}

// copyAdapter adds the working tree's adapter.
func (c Commit) copyAdapter(files map[string][]byte, imports importRewriter) error {
	entries, err := os.ReadDir(filepath.Join(c.Root, adapterDir))
	for _, e := range entries {
		content, err := os.ReadFile(filepath.Join(c.Root, adapterDir, e.Name()))
		if err != nil {
			return err
		}
		files[path.Join(copyDir, "adapter", e.Name())] = imports.rewrite(content)
	}
	return err
}

func writeIfChanged(name string, content []byte) error {
	if stored, err := os.ReadFile(name); err == nil && bytes.Equal(stored, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	temporary := fmt.Sprint(name, ".", os.Getpid())
	if err := os.WriteFile(temporary, content, 0o600); err != nil {
		return err
	}
	return os.Rename(temporary, name)
}

// BuildSimulate builds the working tree's simulate with the commit in it, and returns the path of the
// executable. The go command does no work if that is up to date.
func (c Commit) BuildSimulate() (string, error) {
	replace, err := c.Overlay(c.Root)
	if err != nil {
		return "", err
	}
	cache, _ := c.cache() // Overlay has used it
	overlay, executable := filepath.Join(cache, "overlay.json"), filepath.Join(cache, "simulate.exe")
	text, _ := json.Marshal(struct{ Replace map[string]string }{replace}) // strings always encode
	if err := writeIfChanged(overlay, text); err != nil {
		return "", err
	}
	build := exec.Command("go", "build", "-buildvcs=false", "-overlay", overlay, "-o", executable, "./cmd/simulate")
	build.Dir = c.Root
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("the working tree and commit %.8s do not compile together (%w):\n%s", c.Hash, err, bytes.TrimSpace(out))
	}
	return executable, nil
}
