package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// shellIn returns a shell command that runs in a newcomerFolder.
func shellIn(dir, script string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Join(dir, "bin")+string(os.PathListSeparator)+os.Getenv("PATH"), "GITHUB_ACTIONS=")
	return cmd
}

// resultIn runs a command with -json.
func resultIn(t *testing.T, dir, command string) (r run.Result) {
	t.Helper()
	out, exit := shellIn(dir, command+" -json 2>&1").Output()
	if err := json.Unmarshal(out, &r); err != nil {
		t.Fatalf("%s: %v, %v:\n%s", command, exit, err, out)
	}
	return r
}

// viewer is a running simulate view.
type viewer struct {
	url string
	// stop interrupts the command and returns all its output.
	stop func() string
}

func startViewer(t *testing.T, dir, command string) (v viewer) {
	t.Helper()
	cmd := shellIn(dir, "exec "+command+" 2>&1")
	pipe, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var printed strings.Builder
	out := io.TeeReader(pipe, &printed)
	v.stop = sync.OnceValue(func() string {
		cmd.Process.Signal(os.Interrupt)
		io.Copy(io.Discard, out)
		if err := cmd.Wait(); err != nil {
			t.Errorf("%s: %v:\n%s", command, err, &printed)
		}
		return printed.String()
	})
	t.Cleanup(func() { v.stop() })
	address := regexp.MustCompile(`http://127\.0\.0\.1:\d+`)
	for lines := bufio.NewScanner(out); v.url == ""; v.url = address.FindString(lines.Text()) {
		if !lines.Scan() {
			t.Fatalf("%s printed no address", command)
		}
	}
	return v
}

// post sends a query about a run to a route such as "0/moment". change may alter the request.
func (v viewer) post(t *testing.T, route, query string, change ...func(*http.Request)) (status int, body string) {
	t.Helper()
	request, err := http.NewRequest("POST", v.url+"/runs/"+route, strings.NewReader(query))
	if err != nil {
		t.Fatal(err)
	}
	for _, fn := range change {
		fn(request)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

func askViewer[T any](t *testing.T, v viewer, route, query string, args ...any) (result T) {
	t.Helper()
	if _, body := v.post(t, route, fmt.Sprintf(query, args...)); json.Unmarshal([]byte(body), &result) != nil {
		t.Fatalf("%s: %s", route, body)
	}
	return result
}

// jobsCommand returns the command of a small run of the database that fails because of its second fault.
func jobsCommand(t *testing.T) string {
	file, err := filepath.Abs("testdata/view/jobs.toml")
	if err != nil {
		t.Fatal(err)
	}
	return "simulate -scenario " + run.Quote(file)
}

func TestView(t *testing.T) {
	soak.Slow(t)
	if soak.Enabled() {
		t.Run("browser", testViewInBrowser)
	}
	dir := newcomerFolder(t)
	stored := resultIn(t, dir, jobsCommand(t)+" -why 3000")
	v := startViewer(t, dir, "simulate view simulate-out/jobs-1")

	chain := askViewer[struct{ Events []struct{ Event int } }](t, v, "0/causes", `{"event": 3000, "routine": true}`).Events
	slices.Reverse(stored.Why)
	for i, want := range stored.Why[:min(len(stored.Why), 50)] {
		if i >= len(chain) || !strings.Contains(want, fmt.Sprintf(" event %d ", chain[i].Event)) {
			t.Fatalf("cause %d of -why is %q, but the viewer has %v", i, want, chain)
		}
	}
	t.Run("queries", func(t *testing.T) { testViewQueries(t, v, stored.Events) })
	t.Run("forks", func(t *testing.T) { testViewForks(t, v, dir) })
	for name, change := range map[string]func(*http.Request){
		"origin": func(r *http.Request) { r.Header.Set("Origin", "http://example.test") },
		"host":   func(r *http.Request) { r.Host = "example.test" },
	} {
		if status, _ := v.post(t, "0/overview", "{}", change); status != http.StatusForbidden {
			t.Errorf("a foreign %s gets status %d", name, status)
		}
	}
	if out := v.stop(); !strings.Contains(out, "trace "+stored.Trace) || strings.Contains(out, "warning") {
		t.Errorf("the stored run has trace %s:\n%s", stored.Trace, out)
	}
	if out := startViewer(t, dir, "simulate view -until 1s simulate-out/jobs-1").stop(); !strings.Contains(out, "not the stored run") {
		t.Errorf("no warning about another trace:\n%s", out)
	}
}

func testViewQueries(t *testing.T, v viewer, last uint64) {
	for _, c := range []struct{ route, query, want string }{
		{"0/moment", `{"at": 5999999999}`, `"cuts":null`},
		{"0/moment", `{"at": 6000000000}`, `"cuts":\[\{"from":\["n3"\]`},
		{"0/moment", `{"at": 8000000000}`, `("state":"down".*){3}`},
		{"0/moment", `{"at": 5500000000, "margin": 400000000, "machine": "c1"}`, `"from":"c1","to":"n\d","sent":\d+,"received":[1-9]`},
		{"0/moment", `{"event": 10, "step": -1, "routine": true}`, `^\{"event":9,`},
		// The second request continues the replay of the first, whose inspection must not have changed it.
		{"0/state", `{"event": BEFORE}`, `"leader":"n\d".*"Raft log".*"applied"`},
		{"0/state", `{"event": LAST}`, `"label":"[^"]*/jobs`},
		{"0/sql", `{"event": LAST, "input": "DELETE FROM jobs"}`, `DELETE [1-9]`},
		{"0/sql", `{"event": LAST, "input": "DELETE FROM jobs"}`, `DELETE 0`},
		{"0/sql", `{"event": LAST, "input": "DELETE FROM jobs", "restart": true}`, `DELETE [1-9]`},
		{"0/sql", `{"event": LAST, "input": "\\i go.mod"}`, `not available in the browser`},
		{"0/state", `{"event": 99999999}`, `^there is no event`},
		{"0/causes", `{"operation": -1}`, `^there is no operation`},
		{"0/fork", `{"remove": [2]}`, `^there is no fault 2`},
		{"0/fork", `{"add": "crash n9"}`, `there is no "n9"`},
		{"0/fork", `{}`, `^the fork changes nothing`},
		{"7/overview", `{}`, `^there is no fork 7`},
	} {
		query := strings.NewReplacer("LAST", fmt.Sprint(last), "BEFORE", fmt.Sprint(last*4/5)).Replace(c.query)
		if _, body := v.post(t, c.route, query); !regexp.MustCompile(c.want).MatchString(body) {
			t.Errorf("%s %s: no match for %s in %.1500s", c.route, query, c.want, body)
		}
	}
}

// Each kind of fork shares the past with the stored run, and its command repeats it.
func testViewForks(t *testing.T, v viewer, dir string) {
	type future struct {
		Outcome, Trace, Command string
		Diverges                time.Duration
	}
	if f := askViewer[future](t, v, "0/fork", `{"remove": [1]}`); f.Outcome != "ok" || f.Diverges != 8*time.Second {
		t.Errorf("without the crash: %+v", f)
	}
	f := askViewer[future](t, v, "0/fork", `{"at": 7500000000, "seed": 5, "add": "pause n2 for 1s"}`)
	if again := resultIn(t, dir, f.Command); f.Diverges.Truncate(time.Millisecond) != 7500*time.Millisecond || again.Trace != f.Trace || len(again.Faults) != 3 {
		t.Errorf("with a pause: %+v; its command gives trace %s and %v", f, again.Trace, again.Faults)
	}
}
