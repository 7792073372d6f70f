package sweep

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

// short is a scenario whose runs take some milliseconds of processor time. Some do too little
// for a verdict, so that there are failures to report.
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

// worker makes a shard. The first that makes the fourth is killed once it has kept a result.
const worker = `#!/bin/sh
if [ "$1" = 3 ] && mkdir "$OUT/../killed" 2>/dev/null; then
	"$SIMULATE" $SWEEP -out "$OUT" -jobs 1 -shard "$1/6" & pid=$!
	until [ -s "$(ls "$OUT"/sweep-*.3-6.*.jsonl 2>/dev/null)" ]; do sleep 0.01; done
	kill -9 $pid
	wait $pid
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
	for name, text := range map[string]string{"short.toml": short, "worker": worker} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o777); err != nil {
			t.Fatal(err)
		}
	}
	sweep := []string{"-scenario", filepath.Join(dir, "short.toml"), "-seeds", "1-600"}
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
	if merged != whole || mergedCode != code || !strings.HasPrefix(whole, "600 runs: ") {
		t.Errorf("exit code %d of shards:\n%s\nand %d of one sweep:\n%s", mergedCode, merged, code, whole)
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
	otherHash, err := hashOf(other)
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("holds shards of build %s, and this is build %s", hash, otherHash)
	if said, code := last(other, out); code != run.ExitUsage || !strings.Contains(said, want) {
		t.Errorf("another build ends with %d: %s", code, said)
	}
}
