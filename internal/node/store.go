package node

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/gossip"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/server"
	"simulacrum/db/version"
	"simulacrum/internal/node/realenv"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// The entries of a store folder.
const (
	identityFile = "node.json"
	lockFile     = "LOCK"
	engineFolder = "files"
	// PasswordFile holds the password that the node has generated for root, unless the store is encrypted.
	PasswordFile = "root-password"
)

// Cluster is fixed when a cluster is created, and is copied to each node that joins.
type Cluster struct {
	ID        uint64             `json:"id,string"`
	Founders  kv.NodeID          `json:"founders"` // the highest ID of the initial nodes
	MaxOffset time.Duration      `json:"max_offset_ns"`
	Ranges    [][]byte           `json:"ranges"` // the encoded descriptors of the initial ranges
	Placement string             `json:"placement"`
	Isolation kv.IsolationPolicy `json:"isolation"`
	Dialect   string             `json:"dialect,omitempty"`
}

// identity is the content of identityFile.
type identity struct {
	// Format is the first release that can open the store. It makes version 1, which knows no cluster
	// versions, refuse a finalized store.
	Format  int       `json:"format"`
	Node    kv.NodeID `json:"node"`
	Cluster Cluster   `json:"cluster"`
	// Bootstrapped is set before the node first talks to others. From then on it must not start on an
	// empty engine, since it would have forgotten its votes.
	Bootstrapped   bool `json:"bootstrapped"`
	NeedsPassword  bool `json:"needs_password,omitempty"` // root has none yet
	Encrypted      bool `json:"encrypted,omitempty"`
	Decommissioned bool `json:"decommissioned,omitempty"`
	// JoinVersion is server.Config.JoinVersion. Version 1 leaves it out.
	JoinVersion version.Version `json:"join_version,omitempty"`
}

// randomID returns an unpredictable number other than 0.
func randomID() uint64 {
	var b [8]byte
	rand.Read(b[:]) // never returns an error
	return binary.LittleEndian.Uint64(b[:]) | 1
}

// NewCluster returns a new cluster with the ranges and settings of cfg, whose initial nodes are
// numbered from 1.
func NewCluster(cfg server.Config, nodes int) Cluster {
	c := Cluster{ID: randomID(), Founders: kv.NodeID(nodes), MaxOffset: cfg.MaxOffset, Placement: cfg.Placement, Isolation: cfg.Isolation}
	for _, d := range cfg.Ranges {
		c.Ranges = append(c.Ranges, d.Encode(nil))
	}
	return c
}

// singleNode returns the configuration of a cluster whose ranges all start on n1. They gain replicas
// as nodes join.
func singleNode() server.Config {
	cfg := server.Config{Placement: (&placement.Layout{Default: placement.DefaultConfig()}).String()}
	bounds := []keys.Key{keys.Min, keys.ClientStart, keys.Max}
	for i, end := range bounds[1:] {
		cfg.Ranges = append(cfg.Ranges, &kv.RangeDescriptor{
			RangeID: kv.RangeID(i + 1), StartKey: bounds[i], EndKey: end, Generation: 1,
			Replicas: []kv.ReplicaDescriptor{{NodeID: 1, StoreID: 1, ReplicaID: 1}}, NextReplicaID: 2,
		})
	}
	return cfg
}

func (c Cluster) initialRanges() (ranges []*kv.RangeDescriptor, err error) {
	for _, b := range c.Ranges {
		d, err := kv.ParseDescriptor(b)
		if err != nil {
			return nil, err
		}
		ranges = append(ranges, d)
	}
	if len(ranges) == 0 {
		return nil, errors.New("it lists no ranges")
	}
	return ranges, nil
}

// store is a store folder that this process has locked. Its identity is zero if it is new.
type store struct {
	dir      string
	created  bool // this process has made the folder
	wasEmpty bool // when it was locked
	unlock   func()
	identity
}

// openStore locks a store folder, and creates it if necessary. It changes nothing in a folder that it refuses.
func openStore(dir string) (*store, error) {
	_, err := os.Lstat(dir)
	s := &store{dir: dir, created: errors.Is(err, fs.ErrNotExist)}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, s.refuse(err.Error(), "name a writable folder with -store")
	}
	if err := s.read(); err != nil {
		return nil, err
	}
	lock, err := vfs.Default.Lock(s.path(lockFile))
	if err != nil {
		return nil, s.refuse("cannot lock the store: "+err.Error(), "stop the node that uses it, or name another -store")
	}
	s.unlock = sync.OnceFunc(func() { lock.Close() })
	if err := s.read(); err != nil { // the previous holder of the lock may have changed it
		s.unlock()
		return nil, err
	}
	s.wasEmpty = s.Node == 0
	return s, nil
}

func (s *store) path(name string) string { return filepath.Join(s.dir, name) }

func (s *store) refuse(what, remedy string) error {
	return &run.UsageError{File: s.dir, What: what, Remedy: remedy}
}

const (
	replaceNode      = "start a new node on an empty -store with -join, and decommission this one"
	restoreOrReplace = "put the node's latest files back, or " + replaceNode
)

func (s *store) hasIdentityFile() bool {
	_, err := os.Lstat(s.path(identityFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// discard removes what a failed start has written to a folder that was empty.
func (s *store) discard() {
	for _, name := range []string{engineFolder, PasswordFile, identityFile, lockFile} {
		_ = os.RemoveAll(s.path(name)) // the caller reports why the start failed
	}
	if s.created {
		_ = os.Remove(s.dir)
	}
}

// savePassword writes PasswordFile, or removes it from an encrypted store.
func (s *store) savePassword(password string) error {
	if s.Encrypted {
		return os.RemoveAll(s.path(PasswordFile))
	}
	return writeDurably(s.path(PasswordFile), []byte(password+"\n"))
}

// read reads and checks the identity.
func (s *store) read() error {
	text, err := os.ReadFile(s.path(identityFile))
	if errors.Is(err, fs.ErrNotExist) {
		return s.claimEmpty()
	} else if err != nil {
		return s.refuse(err.Error(), "run the node as the owner of the store")
	}
	newest := version.Newest.Release()
	if err = json.Unmarshal(text, &s.identity); s.Format > newest { // whose other fields may have other types
		return s.refuse(fmt.Sprintf("the store has format %d, and this build reads formats up to %d", s.Format, newest), "use a newer build")
	}
	if err == nil {
		_, err = s.Cluster.initialRanges()
	}
	if err == nil && (s.Format < 1 || s.Node < 1 || s.Cluster.ID == 0) {
		err = errors.New("it lacks the format, the node or the cluster")
	}
	const current = engineFolder + "/data/CURRENT" // without it, the engine would create a new store
	switch _, statErr := os.Stat(s.path(current)); {
	case err != nil:
		return s.refuse(identityFile+" is damaged: "+err.Error(), restoreOrReplace)
	case s.Decommissioned:
		return s.refuse(fmt.Sprintf("n%d was decommissioned", s.Node), "start a new node on an empty -store")
	case s.Bootstrapped && errors.Is(statErr, fs.ErrNotExist):
		return s.refuse(fmt.Sprintf("n%d has run before, but its data is missing: there is no %s", s.Node, current), restoreOrReplace)
	}
	return checkPrivate(s.dir)
}

// claimEmpty makes a folder private, unless it has other entries than an interrupted start leaves.
func (s *store) claimEmpty() error {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !slices.Contains([]string{lockFile, identityFile + temporarySuffix, "lost+found"}, e.Name()) {
			return s.refuse(fmt.Sprintf("the folder contains %q, but no %s", e.Name(), identityFile), "name a store or an empty folder with -store; if this was a store, "+restoreOrReplace)
		}
	}
	return os.Chmod(s.dir, 0o700)
}

// checkPrivate returns an error if other users than the owner have access to a file or folder.
func checkPrivate(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return &run.UsageError{What: err.Error()}
	}
	if info.Mode().Perm()&0o077 != 0 && runtime.GOOS != "windows" {
		return &run.UsageError{File: path, What: "other users have access to it", Remedy: "run chmod go= " + run.Quote(path)}
	}
	return nil
}

// save writes the identity.
func (s *store) save() error {
	s.Format = max(s.Format, s.JoinVersion.Release())
	text, err := json.MarshalIndent(s.identity, "", "  ")
	if err != nil {
		return err
	}
	return errors.Join(writeDurably(s.path(identityFile), append(text, '\n')), syncFolder(s.path("..")))
}

// raiseFormat implements server.Config.Activating.
func (s *store) raiseFormat(v version.Version) error {
	previous := s.Format
	if previous >= v.Release() {
		return nil
	}
	s.Format = v.Release()
	err := s.save()
	if err != nil {
		s.Format = previous
	}
	return err
}

const temporarySuffix = ".new"

// writeDurably replaces a private file atomically.
func writeDurably(path string, data []byte) error {
	f, err := os.OpenFile(path+temporarySuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		_ = os.Remove(f.Name())
		return err
	}
	return errors.Join(os.Rename(f.Name(), path), syncFolder(filepath.Dir(path)))
}

func syncFolder(dir string) error {
	f, err := vfs.Default.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// bootstrap creates the engine with the node's part of the initial ranges.
func (s *store) bootstrap(cfg server.Config, knobs map[string]int64) (err error) {
	cfg.Activating = s.raiseFormat
	cfg.Cluster = gossip.ClusterID(s.Cluster.ID)
	w := realenv.NewWorld(realenv.Config{Seed: randomID(), Knobs: withWatermark(knobs)})
	defer w.Close()
	p := w.StartIn(s.path(engineFolder), "bootstrap", func(e env.Env) {
		e.Go("bootstrap", func(t env.Task) {
			err = server.Bootstrap(t, e, cfg)
			e.Fatal(errStopped)
		})
	})
	if <-p.Done(); p.Reason() != errStopped {
		return p.Reason()
	}
	if err != nil {
		return err
	}
	s.Bootstrapped = true
	return s.save()
}

// CreateStore creates the store of one of a cluster's initial nodes, with the data of cfg.Initial.
func CreateStore(dir string, c Cluster, cfg server.Config, knobs map[string]int64) error {
	s, err := openStore(dir)
	if err != nil {
		return err
	}
	defer s.unlock()
	if s.Node != 0 {
		return s.refuse("the store exists", "name an empty folder")
	}
	s.identity = identity{Node: cfg.NodeID, Cluster: c, Encrypted: len(cfg.StoreKeys) > 0}
	return s.bootstrap(cfg, knobs)
}
