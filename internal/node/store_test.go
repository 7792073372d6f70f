//go:build unix

package node

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"simulacrum/db/storage/crypt"
	"simulacrum/db/version"
	"simulacrum/internal/host/soak"
)

// snapshot returns the mode, time and content of everything in a folder.
func snapshot(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	check(t, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		content, _ := os.ReadFile(path) // folders have none
		files[path] = fmt.Sprint(info.Mode(), info.ModTime(), string(content))
		return err
	}))
	return files
}

func TestRefusedStoresAreNotChanged(t *testing.T) {
	edit := func(old, text string) func(string) error {
		return func(dir string) error {
			b, _ := os.ReadFile(filepath.Join(dir, identityFile))
			return os.WriteFile(filepath.Join(dir, identityFile), bytes.Replace(b, []byte(old), []byte(text), 1), 0o600)
		}
	}
	for text, damage := range map[string]func(dir string) error{
		"use a newer build":       edit(fmt.Sprintf(`"format": %d`, version.Newest.Release()), fmt.Sprintf(`"encrypted": [], "format": %d`, version.Newest.Release()+1)),
		"node.json is damaged":    edit("}", ""),
		"its data is missing":     func(dir string) error { return os.RemoveAll(filepath.Join(dir, engineFolder)) },
		"but no node.json":        func(dir string) error { return os.Remove(filepath.Join(dir, identityFile)) },
		"other users have access": func(dir string) error { return os.Chmod(dir, 0o750) },
	} {
		cfg, first := newConfig(t), singleNode()
		first.NodeID = 1
		check(t, CreateStore(cfg.Store, cfg.newCluster(), first, nil))
		check(t, os.Remove(filepath.Join(cfg.Store, lockFile)))
		check(t, damage(cfg.Store))
		before := snapshot(t, cfg.Store)
		if wantRefusedStart(t, cfg, text); !maps.Equal(before, snapshot(t, cfg.Store)) {
			t.Errorf("%s: the store was changed", text)
		}
	}
}

// One store is created by a child process, stopped with SIGTERM, and reopened in several ways.
func TestLifeOfAStore(t *testing.T) {
	soak.Slow(t)
	t.Parallel()
	const random = "SELECT gen_random_uuid(), random()"
	cfg := newConfig(t)
	cfg.StoreKeys, cfg.Dialect = []crypt.Key{{1}}, "postgresql"
	c := startLocal(t, 1, cfg)
	drawn := strings.Fields(mustQuery(t, c.URL(0), random))
	mustQuery(t, c.URL(0), "CREATE TABLE t AS SELECT 'top secret' AS s")
	cfg.Store = c.store(0)
	wantRefusedStart(t, cfg, "cannot lock the store")
	check(t, syscall.Kill(c.Nodes[0].PID(), syscall.SIGTERM))
	check(t, c.Nodes[0].Err())
	for path, file := range snapshot(t, cfg.Store) {
		if file[4:10] != "------" || strings.Contains(file, "top secret") || strings.Contains(file, c.password) {
			t.Errorf("%s has mode %s, or is not encrypted", path, file[:10])
		}
	}
	for text, change := range map[string]func(*Config){
		"the store is encrypted": func(c *Config) { c.StoreKeys = nil },
		"-store-key":             func(c *Config) { c.StoreKeys = []crypt.Key{{9}} },
		"another -dialect":       func(c *Config) { c.Dialect = "cockroachdb" },
		"another -max-offset":    func(c *Config) { c.MaxOffset = time.Second },
		"another -isolation":     func(c *Config) { c.Isolation.Honor = true },
	} {
		changed := cfg
		change(&changed)
		wantRefusedStart(t, changed, text)
	}
	cfg.StoreKeys, cfg.Dialect = []crypt.Key{{2}, {1}}, ""
	url := cfg.URL(start(t, cfg).Address(), c.password)
	if again := strings.Fields(mustQuery(t, url, random)); again[0] == drawn[0] || again[1] == drawn[1] {
		t.Errorf("two starts drew %s and %s", drawn, again)
	}
	if got := mustQuery(t, url, "SELECT s, 7 / 2 FROM t"); got != "[[top secret 3]]" {
		t.Errorf("after the restart: %s", got)
	}
}
