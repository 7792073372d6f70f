package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"simulacrum/internal/host/suites"
)

// Each file that people had trouble with ends with the exit code of its label.
func TestCheckReported(t *testing.T) {
	dir := suites.Path(t, "histories/reported")
	text, err := os.ReadFile(filepath.Join(dir, "LABELS.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	judged := 0
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		label := strings.Split(line, "\t")
		if len(label) < 4 || strings.HasPrefix(line, "#") {
			continue
		}
		judged++
		t.Run(label[0], func(t *testing.T) {
			a, _, out, errs := newApp(t)
			args := append([]string{"check", "-model"}, strings.Fields(label[1])...)
			if code := a.run(append(args, filepath.Join(dir, label[0]))); strconv.Itoa(code) != label[2] {
				t.Errorf("%s ends with %d, want %s: %s\n%s%s", strings.Join(args, " "), code, label[2], label[3], out, errs)
			}
		})
	}
	if judged < 27 {
		t.Errorf("only %d files were judged", judged)
	}
}
