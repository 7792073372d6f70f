package isolation

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

var (
	expectedLine = regexp.MustCompile(`(?m)^-- >(?: (.*))?$`)
	// psql's prefix, and the fields of an error that have process IDs or OIDs.
	outputNoise = regexp.MustCompile(`(?m)^psql:[^ ]* |^(DETAIL:|HINT:|Process) .*\n`)
)

// TestApplications runs the scripts in testdata, whose comments that start with "-- >" are the expected
// output. A second session is another psql, which finds the database in $URL. A soak run checks the
// expectations on PostgreSQL.
func TestApplications(t *testing.T) {
	soak.Slow(t)
	files, _ := filepath.Glob("testdata/*.sql")
	if len(files) == 0 {
		t.Fatal("testdata has no scripts")
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".sql"), func(t *testing.T) {
			t.Parallel() // the scripts sleep
			runPsql(t, file, serve(t))
			if soak.Enabled() {
				runPsql(t, file, postgres.Start(t).ConnString())
			}
		})
	}
}

func runPsql(t *testing.T, file, url string) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var want string
	for _, m := range expectedLine.FindAllStringSubmatch(string(text), -1) {
		want += m[1] + "\n"
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	psql := exec.CommandContext(ctx, postgres.Program(t, "psql"), "-XAtq", "-f", "-", url)
	psql.Dir, psql.Stdin = t.TempDir(), bytes.NewReader(text)
	psql.Env = append(os.Environ(), "URL="+url, "PATH="+filepath.Dir(psql.Path)+":"+os.Getenv("PATH"))
	psql.WaitDelay = 10 * time.Second
	out, err := psql.CombinedOutput()
	if got := outputNoise.ReplaceAllString(string(out), ""); err != nil || got != want {
		t.Errorf("%s: error %v, output:\n%s\nwant:\n%s", url, err, out, want)
	}
}
