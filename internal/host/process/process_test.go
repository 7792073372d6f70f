package process

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func TestRequireUnix(t *testing.T) {
	for _, goos := range []string{"linux", "darwin"} {
		if err := requireUnix(goos, "a real node"); err != nil {
			t.Errorf("%s: %v", goos, err)
		}
	}
	err := requireUnix("windows", "a real node")
	if err == nil || !strings.HasPrefix(err.Error(), "a real node needs a Unix system") || !strings.Contains(err.Error(), "WSL") {
		t.Errorf("windows: got %v, want the feature and a remedy", err)
	}
}

// Each way to end a group also ends a child of the command.
func TestGroupEndsDescendants(t *testing.T) {
	if err := RequireUnix("the script of this test"); err != nil {
		t.Skip(err)
	}
	for name, end := range map[string]func(*Group){
		"Terminate": func(g *Group) { _ = g.Terminate() },
		"Kill":      func(g *Group) { _ = g.Kill() },
		"Close":     (*Group).Close,
	} {
		t.Run(name, func(t *testing.T) {
			// The pipe reaches its end only when the background process has exited.
			reader, writer, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer reader.Close()
			cmd := exec.Command("sh", "-c", "sleep 120 & echo started")
			cmd.Stdout = writer
			group := NewGroup(cmd)
			if err := group.Start(); err != nil {
				t.Fatal(err)
			}
			writer.Close()
			output := bufio.NewReader(reader)
			if _, err := output.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
			if err := cmd.Wait(); err != nil {
				t.Fatal(err)
			}
			end(group)
			if err := reader.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
				t.Fatal(err)
			}
			if _, err := output.ReadByte(); err != io.EOF {
				t.Errorf("the background process still runs: %v", err)
			}
		})
	}
}
