package modpath

import (
	"os"
	"strings"
	"testing"
)

func TestPathIsThatOfGoMod(t *testing.T) {
	text, err := os.ReadFile("../../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	if want := strings.Fields(string(text))[1]; Path != want {
		t.Errorf("Path is %q, want %q", Path, want)
	}
}

func TestCut(t *testing.T) {
	if rel, ok := Cut(Path + "/sim.(*Sim).Run"); !ok || rel != "sim.(*Sim).Run" {
		t.Errorf("a function of this module: got %q, %t", rel, ok)
	}
	other := Path + "2/sim"
	if rel, ok := Cut(other); ok || rel != other {
		t.Errorf("a package of another module: got %q, %t", rel, ok)
	}
}
