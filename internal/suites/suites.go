// Package suites locates the public test suites, which are not part of this repository.
// CONTRIBUTING.md says where to get them.
package suites

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// Variable is the environment variable that names the folder with the suites, each below "data".
const Variable = "SIMULACRUM_SHARED"

// Path returns the path of a suite or of one of its files, such as "sql/sqllogictest". It skips the
// test if Variable is not set or the suite is absent, and fails it if Variable names a wrong folder.
func Path(t testing.TB, name string) string {
	t.Helper()
	root := os.Getenv(Variable)
	if root == "" {
		t.Skipf("public suite %s: %s is not set (CONTRIBUTING.md)", name, Variable)
	}
	if _, err := os.Stat(filepath.Join(root, "data")); err != nil || !filepath.IsAbs(root) {
		t.Fatalf("%s=%s: want the absolute path of a folder that contains the folder data (CONTRIBUTING.md)", Variable, root)
	}
	path := filepath.Join(root, "data", filepath.FromSlash(name))
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		t.Skipf("public suite %s: %s does not exist (CONTRIBUTING.md)", name, path)
	} else if err != nil {
		t.Fatal(err)
	}
	return path
}
