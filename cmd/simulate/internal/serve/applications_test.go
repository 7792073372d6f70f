//go:build unix

package serve

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/output"
)

// otherAnswers replace PostgreSQL's answer for the inputs that concern CockroachDB's features, or the
// wording of an error. Each entry is the start of a line.
var otherAnswers = map[string][]string{
	"01": {"0"},
	"02": {"0", "ERROR:  restart transaction", "usable"},
	"17": {"integer"},
	"30": {"ERROR:  0A000: cached plan must not change result type", "LOCATION:  RevalidateCachedQuery"},
	"31": {`ERROR:  unrecognized configuration parameter "inject_retry_errors_enabled"`, "in progress"},
}

var (
	// remark matches the lines of psql that the answers leave out.
	remark   = regexp.MustCompile(`^((NOTICE|HINT|DETAIL|LINE \d+):| *\^?$)`)
	location = regexp.MustCompile(`^psql:.*?:\d+: `)
)

// postgresAnswer returns the lines that the comment of an input gives for PostgreSQL.
func postgresAnswer(text string) (lines []string) {
	_, text, _ = strings.Cut(text, "-- PostgreSQL 15:")
	text, _, _ = strings.Cut(text, "-- The simulator")
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(strings.TrimPrefix(line, "--")); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// addressWriter passes on the first address that serve prints.
type addressWriter chan string

func (w addressWriter) Write(p []byte) (int, error) {
	if address := regexp.MustCompile(`127\.0\.0\.1:\d+`).Find(p); address != nil {
		select {
		case w <- string(address):
		default:
		}
	}
	return len(p), nil
}

// startServer runs serve until the test ends, and returns its address.
func startServer(t *testing.T) string {
	out, dir, done := make(addressWriter, 1), t.TempDir(), make(chan int, 1)
	go func() {
		done <- Main(&output.Console{Out: out, Err: out, Now: time.Now}, []string{"-listen", "127.0.0.1:0", "-pace", "fast", "-out", dir})
	}()
	select {
	case code := <-done:
		t.Fatalf("serve has ended with code %d", code)
		return ""
	case address := <-out:
		t.Cleanup(func() {
			if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			<-done
		})
		return address
	}
}

// runPsql returns the output of psql without remarks.
func runPsql(t *testing.T, url string, args ...string) (lines []string) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, postgres.Program(t, "psql"), slices.Concat([]string{"-XAtq"}, args, []string{url})...)
	// Scripts start a second psql, and signal to it by files.
	cmd.Env = append(os.Environ(), "URL="+url, "PATH="+filepath.Dir(cmd.Path)+":"+os.Getenv("PATH"))
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("psql: %v\n%s", err, out)
	}
	for _, line := range strings.Split(string(out), "\n") {
		if line = location.ReplaceAllString(line, ""); !remark.MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}

// TestKnownApplicationFaults runs the statements on which applications failed with earlier versions.
func TestKnownApplicationFaults(t *testing.T) {
	soak.Slow(t)
	files, _ := filepath.Glob("testdata/applications/*.sql")
	if len(files) == 0 {
		t.Fatal("testdata/applications has no scripts")
	}
	postgres.Program(t, "psql")
	server := "postgres://root@" + startServer(t) + "/"
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			number, _, _ := strings.Cut(filepath.Base(file), "-")
			setup := "CREATE DATABASE d" + number
			if number != "17" { // it tests the width of INT in the default dialect
				setup += "; ALTER DATABASE d" + number + " SET dialect = postgresql"
			}
			runPsql(t, server+"defaultdb", "-c", setup)
			want, same := otherAnswers[number], strings.HasPrefix
			if want == nil {
				want, same = postgresAnswer(string(text)), func(got, want string) bool { return got == want }
			}
			file, err := filepath.Abs(file)
			if err != nil {
				t.Fatal(err)
			}
			if got := runPsql(t, server+"d"+number, "-f", file); !slices.EqualFunc(got, want, same) {
				t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}
