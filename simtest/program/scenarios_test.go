package program

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The scenarios of public programs take too long to build here. Each still reads, and a page names it.
func TestPublicScenarios(t *testing.T) {
	var pages string
	for _, name := range []string{"guests.md", "programs.md"} {
		text, err := os.ReadFile(filepath.Join("../../docs", name))
		if err != nil {
			t.Fatal(err)
		}
		pages += string(text)
	}
	files, err := filepath.Glob("../../scenarios/guests/*.toml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		if _, err := Load(file); err != nil {
			t.Error(err)
		}
		if name := filepath.Base(file); !strings.Contains(pages, "`"+name+"`") {
			t.Errorf("docs/programs.md does not name %s", name)
		}
	}
}
