package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/version"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
	"simulacrum/internal/node/socket"
)

const finalizeSQL = "SET CLUSTER SETTING version = '2'"

func TestJoinsAroundFinalization(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	cfg := newConfig(t)
	cfg.Knobs[version.KnobName] = 1
	first := start(t, cfg)
	url, ask := rootURL(t, first), func(q Request) (Response, error) { return Ask(limited(t), first.Address(), "", q) }
	joinOfVersion1 := Request{Op: opJoin, Format: 1}
	_, err := ask(joinOfVersion1)
	check(t, err)
	if _, err = query(t, url, finalizeSQL); err == nil || !strings.Contains(err.Error(), "n2 does not answer") {
		t.Fatalf("with a node that was admitted and has not started: %v", err)
	}
	_, err = ask(Request{Op: OpDecommission, Node: 2})
	check(t, err)
	wantFormat(t, cfg.Store, 1)
	mustQuery(t, url, finalizeSQL)
	wantFormat(t, cfg.Store, 2)
	_, err = ask(joinOfVersion1)
	wantMistake(t, err, "the cluster has version 2")
	cfg.Store, cfg.Join = newConfig(t).Store, []string{first.Address()}
	if id := start(t, cfg).ID(); id != 3 {
		t.Errorf("the new node is n%d", id)
	}
	wantFormat(t, cfg.Store, 2)
}

func wantFormat(t *testing.T, dir string, format int) {
	t.Helper()
	s := store{dir: dir}
	if check(t, s.read()); s.Format != format {
		t.Errorf("the store has format %d, want %d", s.Format, format)
	}
}

// version1 is the commit of cluster version 1.
const version1 = "b116aa99f34bd4cf2796d1022306629946270952"

// buildVersion1 returns the path of simulate as of version 1.
func buildVersion1(t *testing.T) string {
	dir := t.TempDir()
	archive, program := filepath.Join(dir, "source.tar"), filepath.Join(dir, "version1")
	check(t, exec.Command("git", "-C", "../..", "archive", "-o", archive, version1).Run())
	check(t, exec.Command("tar", "-C", dir, "-xf", archive).Run())
	check(t, source.BuildCommand(dir, "./cmd/simulate", program, "-trimpath"))
	return program
}

// replaceBuild stops a node and starts a program on its store. It passes the new process's log to observe.
func replaceBuild(t *testing.T, c *Local, i int, program string, observe func(line string)) {
	c.Nodes[i].Stop(false)
	<-c.Nodes[i].Done()
	l, err := net.Listen("tcp", c.Addresses[i])
	check(t, err)
	defer l.Close()
	c.Nodes[i], err = StartProcess(program, c.config(i), l, func(line string) {
		t.Logf("n%d: %s", i+1, line)
		observe(line)
	})
	check(t, err)
}

// awaitStart returns the error of a node's start.
func awaitStart(c *Local, i int) error {
	select {
	case <-c.Nodes[i].Ready():
		return nil
	case <-c.Nodes[i].Done():
		return c.Nodes[i].Err()
	}
}

// pgbenchLoad runs TPC-B on each node, and starts pgbench again whenever it ends.
type pgbenchLoad struct {
	acknowledged [3]atomic.Int64
	stopped      atomic.Bool
	clients      sync.WaitGroup
}

func (l *pgbenchLoad) run(t *testing.T, node int, url string) {
	for !l.stopped.Load() && t.Context().Err() == nil {
		// It exits with an error if its node stops, but still reports its commits.
		out, _ := exec.CommandContext(t.Context(), "pgbench", "-n", "-T", "1", "--max-tries", "0", url).Output()
		var count int64
		_, rest, _ := bytes.Cut(out, []byte("number of transactions actually processed: "))
		if _, err := fmt.Sscan(string(rest), &count); err != nil {
			time.Sleep(100 * time.Millisecond)
		}
		l.acknowledged[node].Add(count)
	}
}

// awaitCommits returns when each node has reported further commits.
func (l *pgbenchLoad) awaitCommits(t *testing.T) {
	var before [3]int64
	for i := range before {
		before[i] = l.acknowledged[i].Load()
	}
	for i, ctx := 0, limited(t); i < len(before); time.Sleep(20 * time.Millisecond) {
		if check(t, ctx.Err()); l.acknowledged[i].Load() > before[i] {
			i++
		}
	}
}

func fileStates(t *testing.T, dir string) map[string]string {
	states := map[string]string{}
	check(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			states[path] = fmt.Sprint(info.Size(), info.Mode(), info.ModTime())
		}
		return err
	}))
	return states
}

func TestUpgradeUnderPgbench(t *testing.T) {
	soak.Only(t) // .ci/run has a step for it
	if _, err := postgres.LookPath("pgbench"); err != nil {
		t.Skip(err)
	}
	if exec.Command("git", "cat-file", "-e", version1+"^{commit}").Run() != nil {
		t.Skip("git or the commit of version 1 is missing: use a clone with its whole history")
	}
	cfg, current := newConfig(t), os.Args[0]
	cfg.Dialect, cfg.Isolation = "postgresql", kv.IsolationPolicy{Honor: true, Default: kv.ReadCommitted}
	maps.Copy(cfg.Knobs, RealSizes())
	cfg.Trust = true // version 1 has no secret
	old := buildVersion1(t)
	c, err := StartLocal(limited(t), old, 3, cfg, func(n int, line string) { t.Logf("n%d: %s", n, line) })
	check(t, err)
	t.Cleanup(c.Kill)
	if out, err := exec.Command("pgbench", "-i", "-I", "dtpg", c.URL(0)).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var load pgbenchLoad
	t.Cleanup(load.clients.Wait)
	for i := range c.Nodes {
		load.clients.Go(func() { load.run(t, i, c.URL(i)) })
	}
	load.awaitCommits(t)
	ignore := func(string) {}
	refused, noteRefusal := context.WithCancel(limited(t))
	defer noteRefusal()
	replaceBuild(t, c, 0, current, func(line string) {
		if strings.Contains(line, string(socket.ErrOtherProtocol)) {
			noteRefusal()
		}
	})
	if <-refused.Done(); !errors.Is(refused.Err(), context.Canceled) {
		t.Fatal("the new build does not say why it refuses the old one")
	}
	replaceBuild(t, c, 1, current, ignore)
	replaceBuild(t, c, 2, current, ignore)
	for i := range c.Nodes {
		check(t, awaitStart(c, i))
	}
	load.awaitCommits(t)
	mustQuery(t, c.URL(0), finalizeSQL)
	load.awaitCommits(t)
	load.stopped.Store(true)
	load.clients.Wait()

	c.Nodes[1].Kill()
	before := fileStates(t, c.store(1))
	replaceBuild(t, c, 1, old, ignore)
	if err := awaitStart(c, 1); err == nil || !strings.Contains(err.Error(), "use a newer build") {
		t.Errorf("version 1 on a finalized store: %v", err)
	}
	if after := fileStates(t, c.store(1)); !maps.Equal(before, after) {
		t.Errorf("version 1 has changed the store:\n%v\n%v", before, after)
	}
	replaceBuild(t, c, 1, current, ignore)
	check(t, awaitStart(c, 1))
	commits := load.acknowledged[0].Load() + load.acknowledged[1].Load() + load.acknowledged[2].Load()
	// A restart may hide the commit of each client from it.
	got := mustQuery(t, c.URL(1), fmt.Sprintf(`SELECT count(*) BETWEEN %d AND %d, (SELECT count(*) FROM pgbench_accounts),
		sum(delta) = ALL (SELECT sum(abalance) FROM pgbench_accounts UNION SELECT sum(tbalance) FROM pgbench_tellers UNION SELECT sum(bbalance) FROM pgbench_branches),
		count(*) FROM pgbench_history`, commits, commits+3*3))
	if t.Logf("%d commits were acknowledged: %s", commits, got); !strings.HasPrefix(got, "[[t 100000 t ") {
		t.Error("rows are lost or inconsistent")
	}
}
