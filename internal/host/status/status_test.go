package status

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var screen strings.Builder
		l := &line{terminal: &screen}
		expect := func(want string) {
			t.Helper()
			time.Sleep(interval)
			synctest.Wait()
			if got := strings.NewReplacer("\r", "<", "\x1b[K", ">").Replace(screen.String()); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			screen.Reset()
		}
		l.begin("fast").End()
		expect("")

		outer := l.begin("testing")
		expect("<testing, 0s >")
		inner := l.begin("building")
		expect("<building, 0s >")
		inner.End()
		outer.SetText("seed 2")
		expect("<><seed 2, 1s >")

		out := erasingWriter{l, &screen}
		fmt.Fprint(out, "half a")
		expect("<>half a")
		fmt.Fprintln(out, " line")
		expect(" line\n<seed 2, 2s >")
		outer.End()
		expect("<>")
	})
}

func TestNothingIsDrawnIntoAFile(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	defer func(original *os.File) { os.Stderr = original }(os.Stderr)
	os.Stderr = file
	Enable()
	synctest.Test(t, func(*testing.T) {
		defer Begin("building").End()
		time.Sleep(time.Minute)
		fmt.Fprintln(Writer(Writer(file)), "result")
	})
	if got, err := os.ReadFile(file.Name()); string(got) != "result\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestLongTextFitsOneRow(t *testing.T) {
	var screen strings.Builder
	Draw(&screen, "building %s/store, 3s", strings.Repeat("é", 200))
	got := strings.TrimSuffix(screen.String()[1:], " \x1b[K")
	if len([]rune(got)) != maxWidth || !strings.HasPrefix(got, "building é") || !strings.HasSuffix(got, "é/store, 3s") {
		t.Errorf("got %q", got)
	}
}
