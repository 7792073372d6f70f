package main

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// measureEmptyTest prints the processor time that one more seed of an empty test costs under
// simulate test, and one more repetition under go test.
func measureEmptyTest(binary string) error {
	const pkg, more = "./internal/tools/speed/bench/testdata/empty", 500
	for _, tool := range []struct {
		name    string
		command func(runs string) *exec.Cmd
	}{
		{"simulate test", func(runs string) *exec.Cmd { return exec.Command(binary, "test", "-race", "-seeds", "1-"+runs, pkg) }},
		{"go test", func(runs string) *exec.Cmd { return exec.Command("go", "test", "-race", "-count", runs, pkg) }},
	} {
		var used []time.Duration
		// The first command only fills the build cache.
		for _, runs := range []int{1, 1, 1 + more} {
			cmd := tool.command(strconv.Itoa(runs))
			if _, err := output(cmd); err != nil {
				return err
			}
			used = append(used, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
		}
		fmt.Printf("%s: %.2f ms for each run\n", tool.name, 1000*(used[2]-used[1]).Seconds()/more)
	}
	return nil
}

// measureProxy compares the real time of pgbench's point reads through the proxy of -upstream with that
// on a direct connection. The client does nothing else, so this is the proxy's worst case.
func measureProxy(binary string) error {
	pg, url, err := launchOnTCP()
	if err != nil {
		return err
	}
	defer pg.Stop()
	// PostgreSQL copies no database with a session, and pg keeps one in the database postgres.
	url = strings.TrimSuffix(url, "postgres") + "template1"
	if _, err := output(exec.Command("pgbench", "-i", url)); err != nil {
		return err
	}
	report := binary + "-report"
	suite := []string{"sh", "-c", `pgbench -n -S -t 10000 "$DATABASE_URL" >"$0"`, report}
	direct := exec.Command(suite[0], suite[1:]...)
	direct.Env = append(os.Environ(), "DATABASE_URL="+url)
	// The suite has fewer commits than this seed's number, so only the run without faults is made.
	flags := []string{"exec", "-upstream", url, "-each-commit", "-seeds", "999999-999999", "-out", binary + "-out", "--"}
	var rates [2]float64
	for i, cmd := range []*exec.Cmd{direct, exec.Command(binary, append(flags, suite...)...)} {
		// simulate calls a suite without faults vacuous, so the report decides whether pgbench succeeded.
		_, runErr := output(cmd)
		text, _ := os.ReadFile(report)
		_, rate, _ := strings.Cut(string(text), "tps = ")
		if _, err := fmt.Sscan(rate, &rates[i]); err != nil {
			return fmt.Errorf("pgbench printed no rate: %v\n%s", runErr, text)
		}
		if err := os.Remove(report); err != nil {
			return err
		}
	}
	fmt.Printf("through the proxy: %.2f times as long\n", rates[0]/rates[1])
	return nil
}
