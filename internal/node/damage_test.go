package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"simulacrum/db/storage/crypt"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
)

func readFiles(t *testing.T, dir string) nemesis.Files {
	files := nemesis.Files{}
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[path], err = os.ReadFile(filepath.Join(dir, path))
		}
		return err
	}))
	return files
}

// withFiles returns cfg with a new store folder that has the files.
func withFiles(t *testing.T, cfg Config, files nemesis.Files) Config {
	cfg.Store = filepath.Join(t.TempDir(), "store")
	for path, content := range files {
		path = filepath.Join(cfg.Store, path)
		check(t, os.MkdirAll(filepath.Dir(path), 0o700))
		check(t, os.WriteFile(path, content, 0o600))
	}
	return cfg
}

func trustingConfig(t *testing.T) Config {
	cfg := newConfig(t)
	cfg.Trust = true
	return cfg
}

func (n *Node) trustedURL() string { return n.cfg.URL(n.Address(), "") }

// writeStore returns the files of a single node that was killed with 1 row, and then with 101.
func writeStore(t *testing.T, cfg Config) (older, latest nemesis.Files) {
	cfg = withFiles(t, cfg, nil)
	run := func(sql string) nemesis.Files {
		n := start(t, cfg)
		mustQuery(t, n.trustedURL(), sql)
		n.Close()
		return readFiles(t, cfg.Store)
	}
	older = run("CREATE TABLE t AS SELECT 0 AS k")
	return older, run("INSERT INTO t SELECT generate_series(1, 100)")
}

// A node without peers refuses a store with a damaged file, or has all rows.
func TestEveryDamageOfEveryFile(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	for _, keys := range soak.Size([][]crypt.Key{nil}, [][]crypt.Key{nil, {{1}}}) {
		cfg := trustingConfig(t)
		cfg.StoreKeys = keys
		older, store := writeStore(t, cfg)
		_, foreign := writeStore(t, cfg)
		sources := map[nemesis.Damage]nemesis.Files{nemesis.FileOlder: older, nemesis.FileForeign: foreign}
		for _, path := range store.Paths() {
			for _, damage := range nemesis.Damages() {
				t.Run(fmt.Sprint(len(keys), " keys ", path, " ", damage), func(t *testing.T) {
					t.Parallel()
					n, err := tryStart(t, withFiles(t, cfg, damage.Apply(store, sources[damage], path)))
					if err != nil {
						wantMistake(t, err, restoreOrReplace)
					} else if got := mustQuery(t, n.trustedURL(), "SELECT count(*) FROM t"); got != "[[101]]" {
						t.Errorf("the node serves %s of 101 rows", got)
					}
				})
			}
		}
	}
}

// startThree returns three nodes in this process, each with a replica of every range.
func startThree(t *testing.T) (nodes []*Node) {
	for i := range 3 {
		cfg := trustingConfig(t)
		if i > 0 {
			cfg.Join = []string{nodes[0].Address()}
		}
		nodes = append(nodes, start(t, cfg))
	}
	awaitStatus(t, nodes[0], func(r Response) bool { return r.MinVoters == 3 })
	return nodes
}

// kill ends a node, and returns the configuration that restarts it at its address.
func kill(n *Node) Config {
	n.Close()
	cfg := n.cfg
	cfg.Listen = n.Address()
	return cfg
}

// copyRunning returns the files of a running node, as a snapshot of its disk would.
func copyRunning(t *testing.T, n *Node) nemesis.Files {
	paused, resume := make(chan struct{}), make(chan struct{})
	defer close(resume)
	n.proc.Post(func() {
		close(paused)
		<-resume
	})
	<-paused
	return readFiles(t, n.cfg.Store)
}

func TestEveryDamageOfAWholeStore(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	nodes := startThree(t)
	older := copyRunning(t, nodes[0])
	mustQuery(t, nodes[0].trustedURL(), "CREATE TABLE t AS SELECT generate_series(1, 100)")
	cfg := kill(nodes[0])
	cfg.FoundingWait = RedialTime
	store := readFiles(t, cfg.Store)
	sources := map[nemesis.Damage]nemesis.Files{nemesis.FileOlder: older, nemesis.FileForeign: copyRunning(t, nodes[1])}
	reasons := map[nemesis.Damage]string{
		nemesis.FileRemoved: "expects a member", nemesis.FileOlder: "has seen a later state of n1", nemesis.FileForeign: "n2 answers at",
	}
	for _, damage := range nemesis.Damages() {
		damaged := withFiles(t, cfg, damage.Apply(store, sources[damage]))
		for range 2 { // the first attempt must not erase the evidence
			wantRefusedStart(t, damaged, reasons[damage])
		}
	}
	wantRefusedStart(t, withFiles(t, cfg, nemesis.FileForeign.Apply(store, sources[nemesis.FileForeign], identityFile)), "belongs to n1, and this node is n2")

	// While its peers are down the older copy starts. It exits when one of them returns.
	second := kill(nodes[1])
	kill(nodes[2])
	n, log := startLogged(t, withFiles(t, cfg, older))
	log.await(t, "could not check with n2, n3")
	start(t, second)
	eventually(t, "the exit", func() bool { return !n.proc.Alive() })
	wantMistake(t, n.Wait(), "n2 has seen a later state of n1")
	n = start(t, cfg)
	awaitStatus(t, n, func(Response) bool { return true })
	if got := mustQuery(t, n.trustedURL(), "SELECT count(*) FROM t"); got != "[[100]]" {
		t.Errorf("the intact store serves %s of 100 rows", got)
	}
}

// The first version of node.json asks for a bootstrap and for a password.
func TestOldestIdentityFile(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	n := start(t, newConfig(t))
	url := rootURL(t, n)
	mustQuery(t, url, "CREATE TABLE t (k INT)")
	cfg := kill(n)
	n.store.identity = identity{Node: 1, Cluster: n.store.Cluster, NeedsPassword: true}
	check(t, n.store.save())
	start(t, cfg)
	mustQuery(t, url, "SELECT * FROM t")
}

func TestFailedStartLeavesNoFiles(t *testing.T) {
	cfg := newConfig(t)
	cfg.Certs = newCerts(t, "db1")
	wantRefusedStart(t, cfg, "correct -advertise")
	if _, err := os.Stat(cfg.Store); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the store exists: %v", err)
	}
}

func TestFullDiskIsNoInternalError(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	n := start(t, newConfig(t))
	n.proc.Kill(fmt.Errorf("storage: write log: %w", syscall.ENOSPC))
	wantMistake(t, n.Wait(), "the disk is full")
}
