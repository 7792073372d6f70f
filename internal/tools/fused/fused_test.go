package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/base/modpath"
	"simulacrum/internal/host/soak"
)

func TestIsFused(t *testing.T) {
	for _, c := range []struct {
		name        string
		instruction uint32
		want        bool
	}{
		{"FMADDD", 0x1f410800, true},
		{"FMSUBS", 0x1f018800, true},
		{"FNMADDD", 0x1f610800, true},
		{"FNMSUBD", 0x1f618800, true},
		{"FMULD", 0x1e610800, false},
		{"MADD", 0x9b010800, false},
	} {
		if got := isFused(c.instruction); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

const simulatedCode = `package db

import "math"

func Sums(x, y, z float64) []float64 {
	product := x * y
	indirect := product + z
	rounded := float64(x*z) + y
	explicit := math.FMA(y, z, x)
	return []float64{indirect, rounded, explicit}
}
`

var otherCode = `package main

import "` + modpath.Path + `/db"

var x, y, z = 1.0, 2.0, 3.0

func main() { println(db.Sums(x, y, z)[0], x*x+y) }
`

// Only the unintended fusion in simulated code is listed, with and without -trimpath.
func TestSimulatedFusions(t *testing.T) {
	soak.Only(t) // it compiles the runtime for arm64
	root := t.TempDir()
	if err := os.Mkdir(filepath.Join(root, "db"), 0o777); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{"go.mod": "module " + modpath.Path + "\n\ngo 1.27.0\n", "db/db.go": simulatedCode, "main.go": otherCode}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	executable := filepath.Join(root, "program")
	for _, trimpath := range []string{"-trimpath=true", "-trimpath=false"} {
		t.Run(trimpath, func(t *testing.T) {
			build := exec.Command("go", "build", trimpath, "-o", executable, ".")
			build.Dir, build.Env = root, append(os.Environ(), "GOOS=linux", "GOARCH=arm64")
			if out, err := build.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			got, err := simulatedFusions(executable, root)
			if want := []string{"db/db.go:7: indirect := product + z"}; err != nil || !slices.Equal(got, want) {
				t.Errorf("got %q, %v, want %q", got, err, want)
			}
		})
	}
	// An executable from another folder must not pass for lack of lines to check.
	if _, err := simulatedFusions(executable, t.TempDir()); err == nil || !strings.Contains(err.Error(), "no simulated code") {
		t.Errorf("with another root: got %v, want an error", err)
	}
}
