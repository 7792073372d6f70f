package sweep

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/run"
)

// short is a scenario whose runs take some tens of milliseconds of processor time.
const short = `name = "short"
duration = "500ms"
[[topology.region]]
name = "a"
zones = ["a"]
nodes = 3
clients = 1
[faults]
to = "0s"
`

// worker runs a shard. The first attempt at shard 3 is killed once it has stored a result. Its file
// is then cut within the second result, so that work remains however late the signal came.
const worker = `#!/bin/sh
if [ "$1" = 3 ] && mkdir "$OUT/../killed" 2>/dev/null; then
	"$SIMULATE" $SWEEP -out "$OUT" -jobs 1 -shard "$1/6" & pid=$!
	until file=$(ls "$OUT"/sweep-*.3-6.*.jsonl 2>/dev/null) && [ "$(wc -l <"$file")" -gt 0 ]; do sleep 0.01; done
	kill -9 $pid
	wait $pid
	head -c $(($(head -n 1 "$file" | wc -c) + 20)) "$file" >"$OUT/../cut" && mv "$OUT/../cut" "$file"
	exit 1
fi
"$SIMULATE" $SWEEP -out "$OUT" -jobs 1 -shard "$1/6"
code=$?
[ $code = 7 ] || exit $code # some runs are vacuous
`

// lines of a sweep's output that tell how it was made, and not what came of it.
var how = regexp.MustCompile(`(?m)^.* simulated in .*\n|^\d+ results were reused from an earlier sweep with the same build and inputs\n`)

// GNU parallel makes a sweep in six shards, of which one is killed and started again. The last
// command then prints what the sweep prints on one machine: nothing is lost or counts twice.
func TestParallel(t *testing.T) {
	parallel, err := exec.LookPath("parallel")
	if version, _ := exec.Command(parallel, "--version").Output(); err != nil || !strings.HasPrefix(string(version), "GNU parallel") {
		t.Skip("GNU parallel is not installed: apt-get install parallel")
	}
	program, hash := simulate(t)
	dir := t.TempDir()
	// No run of empty meets its requirement, so that there are failures to report.
	empty := strings.Replace(short, `"short"`, `"empty"`, 1) + "[require]\nsnapshots = 1000000\n"
	for name, text := range map[string]string{"short.toml": short, "empty.toml": empty, "worker": worker} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	seeds := soak.Size(6, 300)
	sweep := []string{"-scenario", filepath.Join(dir, "short.toml") + "," + filepath.Join(dir, "empty.toml"), "-seeds", fmt.Sprintf("1-%d", seeds)}
	last := func(program, out string) (string, int) {
		cmd := exec.Command(program, append(sweep, "-out", out)...)
		text, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(how.ReplaceAllString(string(text), ""), out, "OUT"), cmd.ProcessState.ExitCode()
	}
	whole, code := last(program, filepath.Join(dir, "whole"))

	out := filepath.Join(dir, "shards")
	if err := os.Mkdir(out, 0o777); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(parallel, "--will-cite", "-j", "2", "--retries", "3", filepath.Join(dir, "worker"), ":::", "0", "1", "2", "3", "4", "5")
	cmd.Env = append(os.Environ(), "SIMULATE="+program, "SWEEP="+strings.Join(sweep, " "), "OUT="+out, "HOME="+dir)
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("parallel: %v\n%s", err, text)
	}
	if _, err := os.Stat(filepath.Join(dir, "killed")); err != nil {
		t.Error("no worker was killed")
	}
	if files, _ := filepath.Glob(filepath.Join(out, "sweep-"+hash+".3-6.*.jsonl")); len(files) != 2 {
		t.Errorf("the shard whose worker was killed has the files %v, want those of two processes", files)
	}
	merged, mergedCode := last(program, out)
	if merged != whole || mergedCode != code || code != run.ExitVacuous || !strings.HasPrefix(whole, fmt.Sprint(2*seeds, " runs: ")) {
		t.Errorf("exit code %d of shards:\n%s\nand %d of one sweep:\n%s", mergedCode, merged, code, whole)
	}

	if !regexp.MustCompile(`short\.toml +\d+ +[1-9]`).MatchString(whole) {
		t.Errorf("no run passed:\n%s", whole)
	}

	// A byte behind the program makes another build of it that does the same.
	text, err := os.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	other := program + "-other"
	if err := os.WriteFile(other, append(text, 0), 0o777); err != nil {
		t.Fatal(err)
	}
	otherHash, err := buildinfo.HashExecutable(other)
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("holds shards of build %s, and this is build %s", hash, otherHash)
	if said, code := last(other, out); code != run.ExitUsage || !strings.Contains(said, want) {
		t.Errorf("another build ends with %d: %s", code, said)
	}
}
