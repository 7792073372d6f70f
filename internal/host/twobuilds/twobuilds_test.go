package twobuilds

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
)

// commit writes files to a repository, and commits them.
func commit(t *testing.T, root string, files map[string]string) {
	t.Helper()
	soak.Needs(t, "git")
	for name, text := range files {
		if err := writeIfChanged(filepath.Join(root, name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	for _, args := range []string{"init", "add -A", "-c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -m test"} {
		if _, err := git(root, strings.Fields(args)...); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFindExplainsWhatIsMissing(t *testing.T) {
	soak.Needs(t, "git")
	root := t.TempDir()
	want := func(name, text string) {
		t.Helper()
		if _, err := Find(root, name); err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%s: got %v, want %q", name, err, text)
		}
	}
	want("HEAD", "in a git checkout of simulacrum")
	commit(t, root, map[string]string{"README": ""})
	want("HEAD", "in a git checkout of simulacrum")
	commit(t, root, map[string]string{linkFile: ""})
	want("HEAD", "has an older protocol")
	want("nothing", "has no commit")
	want("--all", "has no commit")
	t.Setenv("PATH", root)
	want("HEAD", "needs the command git")
}

func TestOverlayHasTheCommitAndTheAdapter(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	root := t.TempDir()
	const source = "import (\n\tk \"first/db/keys\"\n\t\"first/sim/env\"\n)\n\nconst text = \"first/db/kv\"\n"
	commit(t, root, map[string]string{
		"go.mod": "module first\n", linkFile: "", "db/internal/support/doc.go": "", "db/kv/kv.go": source, "db/kv/kv_test.go": "", forcedDir + "/raft.go": "",
		adapterDir + "/node.go": "",
	})
	commit(t, root, map[string]string{"db/version/version.go": "", "db/kv/kv.go": "changed"})
	for name, want := range map[string]struct {
		source, adapter string
		files           int
	}{
		"HEAD~": {strings.Replace(source, "db/keys", copyDir+"/db/keys", 1), "node.go", 5},
		"HEAD":  {"changed", "node.go", 6},
	} {
		c, err := Find(filepath.Join(root, "db"), name)
		if err != nil {
			t.Fatal(err)
		}
		replace, err := c.Overlay(root)
		got, _ := os.ReadFile(replace[filepath.Join(root, copyDir, "db/kv/kv.go")])
		if err != nil || string(got) != want.source || replace[filepath.Join(root, copyDir, "adapter", want.adapter)] == "" || len(replace) != want.files {
			t.Errorf("%s: %v, %v\n%s", name, err, replace, got)
		}
	}
}

func TestOverlayOfACommitWithAnotherModulePath(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	root := t.TempDir()
	commit(t, root, map[string]string{
		"go.mod": "module first\n", linkFile: "", "db/internal/support/doc.go": "", forcedDir + "/raft.go": "",
		"db/kv/kv.go": "import (\n\t\"first/db/keys\"\n\t\"first/sim/env\"\n)\n",
	})
	commit(t, root, map[string]string{
		"go.mod":                   "module example.test/second\n",
		adapterDir + "/adapter.go": "import \"example.test/second/db/kv\"\n",
	})
	c, err := Find(root, "HEAD~")
	if err != nil {
		t.Fatal(err)
	}
	replace, err := c.Overlay(root)
	if err != nil {
		t.Fatal(err)
	}
	const copied = "example.test/second/" + copyDir
	for file, want := range map[string]string{
		copyDir + "/db/kv/kv.go":        "\t\"" + copied + "/db/keys\"\n\t\"example.test/second/sim/env\"\n",
		copyDir + "/adapter/adapter.go": copied + "/db/kv",
		linkFile:                        copied + "/adapter",
	} {
		if got, _ := os.ReadFile(replace[filepath.Join(root, file)]); !strings.Contains(string(got), want) {
			t.Errorf("%s is %q, want %q in it", file, got, want)
		}
	}
}

func TestOverlayHasTheForcedPathsOfTheCommit(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	root := t.TempDir()
	commit(t, root, map[string]string{
		"go.mod": "module first\n", linkFile: "", "db/internal/support/doc.go": "", "db/kv/kv.go": "", adapterDir + "/doc.go": "",
		forcedDir + "/raft.go": "import \"first/db/kv\"\n",
	})
	c, err := Find(root, "HEAD")
	if err != nil {
		t.Fatal(err)
	}
	replace, err := c.Overlay(root)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := os.ReadFile(replace[filepath.Join(root, copyDir, "forced/raft.go")]); string(got) != "import \"first/"+copyDir+"/db/kv\"\n" {
		t.Errorf("the copy of the forced paths is %q", got)
	}
}
