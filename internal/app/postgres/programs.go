package postgres

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// referenceVersion is the major version whose results the database follows.
const referenceVersion = "15"

// ErrUnavailable is returned if PostgreSQL, or the version that is needed, cannot run on this machine.
var ErrUnavailable = errors.New("PostgreSQL is not available")

// debianFolders matches the folders of Debian's packages, which are not in PATH. Tests replace it.
var debianFolders = "/usr/lib/postgresql/*/bin"

// Program returns the path of a client of any version, such as psql, or skips the test.
func Program(t testing.TB, name string) string {
	t.Helper()
	path, err := first(name, installed(name))
	if err != nil {
		t.Skip(err)
	}
	return path
}

// ReferenceProgram returns the path of a client of version 15, or skips the test.
func ReferenceProgram(t testing.TB, name string) string {
	t.Helper()
	path, err := reference(name, installed(name))
	if err != nil {
		t.Skip(err)
	}
	return path
}

// IsolationTester returns the path of the isolationtester of version 15, or skips the test.
func IsolationTester(t testing.TB) string {
	t.Helper()
	prefix := filepath.Dir(filepath.Dir(ReferenceProgram(t, "psql")))
	for _, lib := range []string{"lib", "lib/postgresql"} {
		path, err := exec.LookPath(filepath.Join(prefix, lib, "pgxs/src/test/isolation/isolationtester"))
		if err == nil {
			return path
		}
	}
	t.Skipf("the PostgreSQL in %s has no isolationtester", prefix)
	return ""
}

// LookPath is exec.LookPath for a program that a script may call. It also fails if PATH has Debian's
// wrapper without the program behind it, as it does for pgbench if only the client package is installed.
func LookPath(name string) (string, error) {
	path, err := exec.LookPath(name)
	if err != nil || !isDebianWrapper(path) {
		return path, err
	}
	return first(name, installed(name))
}

func isDebianWrapper(path string) bool {
	target, _ := filepath.EvalSymlinks(path)
	return filepath.Base(target) == "pg_wrapper"
}

// installed returns all copies of a program: those in PATH in its order, and then Debian's, newest
// first. It leaves out Debian's wrapper, which takes ten times as long to start as the program.
func installed(name string) (paths []string) {
	debian, _ := filepath.Glob(debianFolders)
	slices.Reverse(debian)
	for _, dir := range slices.Concat(filepath.SplitList(os.Getenv("PATH")), debian) {
		if !filepath.IsAbs(dir) {
			continue // like exec.LookPath, never run a program of the working directory
		}
		path, err := exec.LookPath(filepath.Join(dir, name))
		if err != nil || isDebianWrapper(path) {
			continue
		}
		// The other programs are beside a link's target. The shim of a version manager is a link to
		// another program, which needs the link's name.
		target, err := filepath.EvalSymlinks(path)
		if err == nil && filepath.Base(target) == filepath.Base(path) {
			path = target
		}
		if !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	return paths
}

// servers returns the paths of the installed servers, in the order of installed. Some packages of
// clients have initdb without a server.
func servers() (paths []string) {
	for _, initdb := range installed("initdb") {
		path, err := exec.LookPath(filepath.Join(filepath.Dir(initdb), "postgres"))
		if err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}

// first returns the first of the paths of a program, or ErrUnavailable.
func first(name string, paths []string) (string, error) {
	if len(paths) == 0 {
		return "", fmt.Errorf("%w: %s is not installed: apt-get install postgresql, or add its folder to PATH", ErrUnavailable, name)
	}
	return paths[0], nil
}

// reference returns the first of the paths of a program that has the reference version, or
// ErrUnavailable with the versions that it has rejected.
func reference(name string, paths []string) (string, error) {
	var others []string
	for _, path := range paths {
		version := majorVersion(path)
		if version == referenceVersion {
			return path, nil
		}
		others = append(others, fmt.Sprintf("%s has version %s", path, version))
	}
	if len(others) == 0 {
		others = []string{name + " is not installed"}
	}
	return "", fmt.Errorf("%w: comparisons need version %s, whose results the database follows, but %s: apt-get install postgresql-%[2]s, or add its folder to PATH",
		ErrUnavailable, referenceVersion, strings.Join(others, " and "))
}

var versionLine = regexp.MustCompile(`\(PostgreSQL\) (\d+)`)

// majorVersion returns the major version that a program prints, or "unknown".
func majorVersion(path string) string {
	out, _ := exec.Command(path, "--version").Output()
	match := versionLine.FindSubmatch(out)
	if match == nil {
		return "unknown"
	}
	return string(match[1])
}
