// Package suites locates the public test suites, which are not part of this repository.
// CONTRIBUTING.md says where to get them.
package suites

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Variable is the environment variable that names the folder with the suites, each below "data".
const Variable = "SIMULACRUM_SHARED"

// Folder returns the folder that has the suites, or "" if Variable is not set.
func Folder() (string, error) {
	root := os.Getenv(Variable)
	if root == "" {
		return "", nil
	}
	data := filepath.Join(root, "data")
	if _, err := os.Stat(data); err != nil || !filepath.IsAbs(root) {
		return "", fmt.Errorf("%s=%s: want the absolute path of a folder that contains the folder data (CONTRIBUTING.md)", Variable, root)
	}
	return data, nil
}

// SQLScripts returns the paths of the public SQL scripts that are present, in a fixed order.
func SQLScripts() (paths []string, err error) {
	data, err := Folder()
	if data == "" {
		return nil, err
	}
	for _, suite := range []string{"sql/regress", "sql/logictest"} {
		err := fs.WalkDir(os.DirFS(data), suite, func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") {
				paths = append(paths, filepath.Join(data, filepath.FromSlash(name)))
			}
			return err
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return paths, nil
}

// Path returns the path of a suite or of one of its files, such as "sql/sqllogictest". It skips the
// test if Variable is not set or the suite is absent, and fails it if Variable names a wrong folder.
func Path(t testing.TB, name string) string {
	t.Helper()
	data, err := Folder()
	if err != nil {
		t.Fatal(err)
	}
	if data == "" {
		t.Skipf("public suite %s: %s is not set (CONTRIBUTING.md)", name, Variable)
	}
	path := filepath.Join(data, filepath.FromSlash(name))
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		t.Skipf("public suite %s: %s does not exist (CONTRIBUTING.md)", name, path)
	} else if err != nil {
		t.Fatal(err)
	}
	return path
}
