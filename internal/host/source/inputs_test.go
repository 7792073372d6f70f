package source

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var moduleToRead = flag.String("module", "", "for the subprocess of TestCacheKnowsInputsOfGoCommand")

// The log from which go test computes a test's inputs has the folders that the go command reads.
func TestCacheKnowsInputsOfGoCommand(t *testing.T) {
	for name, read := range map[string]func(dir string){
		"Load":         func(dir string) { _, _ = Load(dir, "./missing") },
		"BuildCommand": func(dir string) { _ = BuildCommand(dir, "./missing", os.DevNull) },
	} {
		t.Run(name, func(t *testing.T) {
			if *moduleToRead != "" {
				read(filepath.Join(*moduleToRead, "caller"))
				return
			}
			module, log := t.TempDir(), filepath.Join(t.TempDir(), "log")
			for _, file := range []string{"go.mod", "caller/a.go", "other/nested/b.go"} {
				file = filepath.Join(module, file)
				if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(file, nil, 0o666); err != nil {
					t.Fatal(err)
				}
			}
			out, err := exec.Command(os.Args[0], "-test.run="+t.Name(), "-test.testlogfile="+log, "-module="+module).CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, out)
			}
			text, err := os.ReadFile(log)
			if want := "open " + filepath.Join(module, "other", "nested") + "\n"; err != nil || !strings.Contains(string(text), want) {
				t.Errorf("the log lacks %q: %v\n%s", want, err, text)
			}
		})
	}
}
