//go:build unix

package postgres

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// machine is a folder with mock installations, which are the only ones that the package finds.
type machine struct {
	t    *testing.T
	root string
}

// newMachine returns a machine whose PATH has the given folders.
func newMachine(t *testing.T, path ...string) machine {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for i := range path {
		path[i] = filepath.Join(root, path[i])
	}
	t.Setenv("PATH", strings.Join(path, ":"))
	original := debianFolders
	debianFolders = filepath.Join(root, "debian/*")
	t.Cleanup(func() { debianFolders = original })
	return machine{t, root}
}

// create returns the absolute path of a new file, and makes its folder.
func (m machine) create(name string) string {
	path := filepath.Join(m.root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		m.t.Fatal(err)
	}
	return path
}

func (m machine) install(dir, version string, programs ...string) {
	for _, name := range programs {
		script := "#!/bin/sh\necho '" + name + " (PostgreSQL) " + version + "'\n"
		if err := os.WriteFile(m.create(dir+"/"+name), []byte(script), 0o777); err != nil {
			m.t.Fatal(err)
		}
	}
}

func (m machine) link(name, target string) {
	if err := os.Symlink(filepath.Join(m.root, target), m.create(name)); err != nil {
		m.t.Fatal(err)
	}
}

func TestChoiceOfServer(t *testing.T) {
	for _, c := range []struct {
		name             string
		versions         map[string]string // by folder
		first, reference string            // folders, or "" for none
	}{
		{"none", nil, "", ""},
		{"only 18", map[string]string{"a": "18.1"}, "a", ""},
		{"only Debian's 15", map[string]string{"debian/15": "15.4 (Debian 15.4-1)"}, "debian/15", "debian/15"},
		{"18 in PATH", map[string]string{"a": "18.1", "debian/15": "15.4"}, "a", "debian/15"},
		{"both in PATH", map[string]string{"a": "18beta1", "b": "15.4"}, "a", "b"},
		{"both from Debian", map[string]string{"debian/15": "15.4", "debian/18": "18.1"}, "debian/18", "debian/15"},
		{"no version", map[string]string{"a": "", "b": "15.4"}, "a", "b"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMachine(t, "clients", "a", "b")
			m.install("clients", "15.4", "initdb")
			for dir, version := range c.versions {
				m.install(dir, version, "initdb", "postgres")
			}
			expect := func(want, got string, err error) {
				t.Helper()
				if want == "" && !errors.Is(err, ErrUnavailable) || want != "" && got != filepath.Join(m.root, want, "postgres") {
					t.Errorf("got %q, %v; want the folder %q", got, err, want)
				}
			}
			got, err := first("postgres", servers())
			expect(c.first, got, err)
			got, err = reference("postgres", servers())
			expect(c.reference, got, err)
		})
	}
}

func TestLaunchRefusesOtherVersions(t *testing.T) {
	m := newMachine(t, "links")
	m.install("18", "18.1", "initdb", "postgres")
	m.link("links/initdb", "18/initdb")
	_, err := Launch()
	for _, want := range []string{"need version 15", "18/postgres has version 18", "apt-get install postgresql-15"} {
		if !errors.Is(err, ErrUnavailable) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDebianWrapperIsNoProgram(t *testing.T) {
	m := newMachine(t, "bin")
	m.install("share", "15.4", "pg_wrapper")
	m.install("debian/15", "15.4", "psql")
	m.link("bin/psql", "share/pg_wrapper")
	m.link("bin/pgbench", "share/pg_wrapper")
	if got, err := LookPath("psql"); got != filepath.Join(m.root, "debian/15/psql") {
		t.Errorf("psql: got %q, %v", got, err)
	}
	if got, err := LookPath("pgbench"); !errors.Is(err, ErrUnavailable) {
		t.Errorf("pgbench: got %q, %v", got, err)
	}
}
