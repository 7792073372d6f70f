package program

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var measureSockets = flag.Bool("measure-sockets", false, "measure "+linuxSockets+" on this machine; needs root, ip, nft and 17 minutes")

// namespace is a network namespace that exists for one test.
type namespace struct {
	t    *testing.T
	name string
}

func mustRun(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", c, err, out)
	}
	return strings.TrimSpace(string(out))
}

func newNamespace(t *testing.T, number int) namespace {
	n := namespace{t, fmt.Sprintf("simulacrum-%d-%d", os.Getpid(), number)}
	mustRun(t, exec.Command("ip", "netns", "add", n.name))
	t.Cleanup(func() { mustRun(t, exec.Command("ip", "netns", "delete", n.name)) })
	n.shell("ip link set lo up")
	return n
}

func (n namespace) command(args ...string) *exec.Cmd {
	return exec.Command("ip", append([]string{"netns", "exec", n.name}, args...)...)
}

func (n namespace) shell(format string, args ...any) {
	mustRun(n.t, n.command("sh", "-ec", fmt.Sprintf(format, args...)))
}

// drop discards the arriving IP packets that match a condition of nft, before fragments are joined.
func (n namespace) drop(condition string) {
	n.shell("nft 'add table ip t; add chain ip t c { type filter hook prerouting priority -450; }; add rule ip t c %s drop'", condition)
}

// TestMeasureSockets runs the program of TestSocketsBehaveAsLinux in three network namespaces, and
// stores its results.
func TestMeasureSockets(t *testing.T) {
	if !*measureSockets {
		t.Skip("it needs -measure-sockets")
	}
	binary := filepath.Join(t.TempDir(), "tool")
	mustRun(t, exec.Command("go", "build", "-o", binary, "./testdata/tool"))
	hosts := []namespace{newNamespace(t, 1), newNamespace(t, 2), newNamespace(t, 3)}
	for number := 2; number <= 3; number++ {
		peer := hosts[number-1]
		hosts[0].shell("ip link add to%[1]d type veth peer name eth0 netns %[2]s; ip address add 10.0.0.1 peer 10.0.0.%[1]d dev to%[1]d; ip link set to%[1]d up", number, peer.name)
		peer.shell("ip address add 10.0.0.%d peer 10.0.0.1 dev eth0; ip link set eth0 up", number)
	}
	// Since 6.5, Linux repeats the first attempts of a dial without backing off. The simulator follows 6.1.
	hosts[0].shell("f=/proc/sys/net/ipv4/tcp_syn_linear_timeouts; if [ -e $f ]; then echo 0 >$f; fi")
	hosts[2].drop("numgen random mod 5 0")

	output, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	for i, host := range hosts {
		c := host.command(binary, "network", fmt.Sprint(i+1), "10.0.0.2", "10.0.0.3")
		c.Stdout, c.Stderr = input, input
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			_ = c.Process.Kill()
			_ = c.Wait()
		})
	}
	time.Sleep(5 * time.Second)
	hosts[0].drop("ip saddr 10.0.0.2")
	hosts[1].drop("ip saddr 10.0.0.1")

	var text strings.Builder
	_ = output.SetDeadline(time.Now().Add(20 * time.Minute))
	lines := bufio.NewScanner(output)
	for lines.Scan() && lines.Text() != "done" {
		t.Log(lines.Text())
		fmt.Fprintln(&text, lines.Text())
	}
	if lines.Err() != nil {
		t.Fatal(lines.Err())
	}
	release, _, _ := strings.Cut(mustRun(t, exec.Command("uname", "-r")), "-")
	header := fmt.Sprintf("# Measured on Linux %s with tcp_syn_linear_timeouts = 0, by:\n"+
		"# go test ./simtest/program -run TestMeasureSockets -measure-sockets -timeout 30m\n", release)
	if err := os.WriteFile(linuxSockets, []byte(header+strings.Join(socketResults(text.String()), "\n")+"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
}
