package server

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
	"simulacrum/db/store"
	"simulacrum/sim/env"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A node has one store on each of its disks. With one disk, a failure of the disk ends the process.
// With several, it takes only that store offline, and the node tries to reopen it periodically.
//
// The node's own state (incarnation, clock bound, addresses) is durable on at least one disk, and
// not always on the same one. So a node needs all of its disks to start.

// Rare points of a node with several disks.
const (
	ProbeStoreFailed   env.Probe = "server: store went offline"
	ProbeStoreReopened env.Probe = "server: store reopened"
)

// reopenPause is the time between the failure of a store and the next attempt to open it.
const reopenPause = time.Second

// offlineAttribute marks a store in gossip whose disk has failed or stalled.
const offlineAttribute = "offline"

// bootstrapKey marks a disk whose part of the first ranges is written. Its value is the position of
// the disk among those of the node, from 1.
var bootstrapKey = keys.StoreKey("bootstrapped")

// localStore is one disk of the node, and the store on it.
type localStore struct {
	id      kv.StoreID
	index   int
	fs      vfs.FS
	env     env.Env // with encryption
	engine  *storage.Engine
	store   *store.Store
	failure error // why it is offline; nil if it is online

}

// nodeEnv is the environment of a node with several disks.
type nodeEnv struct {
	env.Env
	server *Server
}

// Unwrap returns the environment that implements env.Hooks.
func (e nodeEnv) Unwrap() env.Env { return e.Env }

// FS implements env.Env. Temporary files go to the first disk that works.
func (e nodeEnv) FS() vfs.FS { return e.server.anyOnline().env.FS() }

// Bootstrap writes a new node's part of Config.Ranges and Config.Initial to its disks, and closes
// them. Start does the same on empty disks, so this is needed only if another process has the data.
func Bootstrap(t env.Task, e env.Env, cfg Config) error {
	s := &Server{cfg: cfg}
	if err := s.openDisks(t, e); err != nil {
		return err
	}
	for _, d := range s.disks {
		if err := d.engine.Close(t); err != nil {
			return err
		}
	}
	return nil
}

// openDisks checks the version of all disks, and opens and bootstraps their engines.
func (s *Server) openDisks(t env.Task, e env.Env) error {
	all := append([]vfs.FS{e.FS()}, s.cfg.MoreDisks...)
	stored, err := s.checkDisks(all)
	if err != nil {
		return err
	}
	s.env = nodeEnv{e, s}
	for i, fs := range all {
		d := &localStore{id: kv.StoreOnDisk(s.cfg.NodeID, i, len(all)), index: i, fs: fs}
		s.disks = append(s.disks, d)
		own := e
		if len(all) > 1 {
			own = s.newStoreEnv(d)
		}
		if d.env, d.engine, err = s.openEngine(t, own); err != nil {
			return err
		}
	}
	if err := s.restoreVersion(stored); err != nil {
		return err
	}
	if len(all) == 1 {
		s.env = s.disks[0].env
		return s.bootstrap(t, s.disks[0])
	}
	for _, d := range s.disks {
		last, err := store.LastIncarnation(d.engine)
		if err != nil {
			return err
		}
		s.lastIncarnation = max(s.lastIncarnation, last)
	}
	for _, d := range s.disks {
		if err := s.bootstrap(t, d); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) openEngine(t env.Task, e env.Env) (env.Env, *storage.Engine, error) {
	e, err := storage.Encrypt(e, s.cfg.StoreKeys)
	if err != nil {
		return nil, nil, err
	}
	owner := storage.Owner{Cluster: uint64(s.cfg.Cluster), Node: uint64(s.cfg.NodeID)}
	engine, err := storage.Open(t, e, "data", storage.Options{Stem: mvcc.Stem, Prefix: mvcc.Prefix, Owner: owner})
	if err == nil && s.cfg.NewBoundaryFilter != nil {
		engine.SetBoundaryFilter(s.cfg.NewBoundaryFilter())
	}
	return e, engine, err
}

// bootstrap writes a store's part of the first ranges, once in the life of its disk. The mark is in
// the same batch, so that a crash cannot leave half of it.
func (s *Server) bootstrap(t env.Task, d *localStore) error {
	mark := []byte{byte(d.index + 1)}
	found, done, err := d.engine.Get(bootstrapKey)
	switch {
	case err != nil:
		return err
	case done && !slices.Equal(found, mark):
		return fmt.Errorf("server: disk %d was disk %d of its node: give the disks in their original order", mark, found)
	case done:
		return nil
	case s.lastIncarnation > 0:
		// The store would forget its votes and acknowledgements under its old ID.
		return fmt.Errorf("server: %w: disk %d is empty, but the node has run before: start a new node on empty disks", storage.ErrRolledBack, d.index+1)
	}
	if err := store.ImportInitial(t, d.engine, d.id, s.cfg.Ranges, s.cfg.Initial); err != nil {
		return err
	}
	b := d.engine.NewBatch()
	store.Bootstrap(b, d.id, s.cfg.Ranges, s.cfg.Initial)
	b.Put(bootstrapKey, mark)
	return d.engine.CommitDurably(t, b, "server: bootstrap")
}

// openStores opens the stores of all disks.
func (s *Server) openStores(t env.Task) (err error) {
	if len(s.disks) > 1 {
		// Stores tick as soon as they are open, and need a server that has started. So all waiting
		// for the disks happens first.
		for i, d := range s.disks {
			if err := store.ReserveIncarnation(t, d.engine, s.lastIncarnation+uint32(i)+1); err != nil {
				return err
			}
		}
	}
	for _, d := range s.disks {
		var reserved uint32
		if len(s.disks) > 1 {
			s.lastIncarnation++
			reserved = s.lastIncarnation
		}
		if d.store, err = s.openStore(t, d.id, reserved, d.env, d.engine); err != nil {
			return err
		}
	}
	s.incarnation = s.disks[0].store.Incarnation()
	return nil
}

func (s *Server) openStore(t env.Task, id kv.StoreID, incarnation uint32, e env.Env, engine *storage.Engine) (*store.Store, error) {
	var served hlc.Timestamp
	if s.started { // unlike a restarted node, a reopened store has not waited for the clock
		served = s.clockBound
	}
	return store.Open(t, store.Config{
		Env: e, Engine: engine, Clock: s.clock, NodeID: s.cfg.NodeID, StoreID: id, Incarnation: incarnation, Version: &s.gate,
		Transport: (*transport)(s), Cluster: (*clusterView)(s), Observer: s.cfg.Observer, Sender: (*anywhere)(s), DB: s.db,
		Interceptors: s.cfg.RaftInterceptors, Distance: s.distance, Served: served,
		Backlogged: (*transport)(s).backlogged, Silent: (*transport)(s).silent,
	})
}

func (s *Server) newStoreEnv(d *localStore) *storeEnv {
	return &storeEnv{Env: s.env, server: s, fs: &fencedFS{FS: d.fs}, onFailure: func(reason error) { s.storeFailed(d, reason) }}
}

// storeFailed takes a store offline, or notes that an attempt to reopen it has failed.
func (s *Server) storeFailed(d *localStore, reason error) {
	if !s.started || s.stopping {
		s.env.Fatal(reason)
	}
	if d.failure == nil {
		d.failure = reason
		if s.anyOnline().failure != nil {
			s.env.Fatal(fmt.Errorf("all stores are offline: %w", reason))
		}
		s.env.Log("server: s%d is offline: %v", d.id, reason)
		d.store.Abandon()
		s.env.Probe(ProbeStoreFailed)
		s.env.After(0, "server: store offline", func() { s.publishStore(d, d.capacity()) })
	}
	served := s.clockBound
	s.env.After(reopenPause, "server: reopen store", func() {
		e := s.newStoreEnv(d)
		e.Go("server: reopen store", func(t env.Task) {
			if err := s.reopen(t, d, e, served); err != nil {
				e.Fatal(err)
			}
		})
	})
}

// reopen recovers a store as a restart of the process would. All that its previous incarnation has
// served lies below the given timestamp.
func (s *Server) reopen(t env.Task, d *localStore, e env.Env, served hlc.Timestamp) error {
	if err := s.clock.RestartWait(t, served); err != nil || s.stopping {
		return err
	}
	e, engine, err := s.openEngine(t, e)
	if err != nil {
		return err
	}
	if err := s.bootstrap(t, &localStore{index: d.index, engine: engine}); err != nil { // only checks the mark
		return err
	}
	s.lastIncarnation++
	incarnation := s.lastIncarnation
	if err := store.ReserveIncarnation(t, engine, incarnation); err != nil || s.stopping {
		return err
	}
	st, err := s.openStore(t, d.id, incarnation, e, engine)
	if err != nil {
		return err
	}
	d.env, d.engine, d.store, d.failure = e, engine, st, nil
	s.env.Log("server: s%d is online again", d.id)
	s.env.Probe(ProbeStoreReopened)
	s.publishStore(d, d.capacity())
	return nil
}

// capacity returns what the store holds. Nothing is known of a store that is offline.
func (d *localStore) capacity() gossip.StoreCapacity {
	if d.failure != nil {
		return gossip.StoreCapacity{}
	}
	return d.store.Capacity()
}

// publishStore gossips the descriptor of a store, with its health as an attribute.
func (s *Server) publishStore(d *localStore, c gossip.StoreCapacity) {
	desc := &gossip.StoreDescriptor{StoreID: d.id, NodeID: s.cfg.NodeID, Capacity: c, Trips: s.trips()}
	if len(desc.Trips) > 0 {
		s.env.Probe(rules.RoundTripsGossiped)
	}
	if d.failure != nil || d.store.Support().Stalled() {
		desc.Attributes = []string{offlineAttribute}
	}
	if err := s.gossip.PublishStore(desc, 0); err != nil {
		s.env.Log("server: %v", err)
	}
}

func isOffline(d *gossip.StoreDescriptor) bool {
	return slices.Contains(d.Attributes, offlineAttribute)
}

// anyOnline returns the first store that is online. The process exits when there is none.
func (s *Server) anyOnline() *localStore {
	return s.disks[max(0, slices.IndexFunc(s.disks, func(d *localStore) bool { return d.failure == nil }))]
}

// eachStore calls fn for each store that is online, under Guard.
func (s *Server) eachStore(fn func(*store.Store)) {
	for _, d := range s.disks {
		if d.failure == nil {
			s.Guard(func() { fn(d.store) })
		}
	}
}

// commitToAll commits a batch of the node's own keys to all stores that are online. It calls done,
// which may be nil, for each one that has synced it.
func (s *Server) commitToAll(b *storage.Batch, done func()) {
	for _, d := range s.disks {
		if d.failure == nil {
			d.engine.Commit(b, true, done)
		}
	}
}

// StoreOf returns the store that serves a range: the one with the newest replica, because a removed
// replica may remain on another store for a while. Without a replica it returns any online store.
func (s *Server) StoreOf(id kv.RangeID) *store.Store {
	if len(s.disks) == 1 {
		return s.disks[0].store
	}
	var best *store.Store
	var newest kv.ReplicaID
	for _, d := range s.disks {
		if r := d.store.Replica(id); d.failure == nil && r != nil && r.Self().ReplicaID > newest {
			best, newest = d.store, r.Self().ReplicaID
		}
	}
	return cmp.Or(best, s.anyOnline().store)
}

// Replica returns the node's newest replica of a range on a store that is online, or nil.
func (s *Server) Replica(id kv.RangeID) *replica.Replica { return s.StoreOf(id).Replica(id) }

// ReplicaOn returns the replica of a range on one store, or nil if there is none or the store is offline.
func (s *Server) ReplicaOn(on kv.StoreID, id kv.RangeID) *replica.Replica {
	if st := s.onlineStore(on); st != nil {
		return st.Replica(id)
	}
	return nil
}

func (s *Server) onlineStore(id kv.StoreID) *store.Store {
	for _, d := range s.disks {
		if d.id == id && d.failure == nil {
			return d.store
		}
	}
	return nil
}

// VisitReplicas calls fn for each replica of each online store, until it returns false.
func (s *Server) VisitReplicas(fn func(*replica.Replica) bool) {
	more := true
	for _, d := range s.disks {
		if more && d.failure == nil {
			d.store.VisitReplicas(func(r *replica.Replica) bool {
				more = fn(r)
				return more
			})
		}
	}
}

// StoreState is a store of a node, and why it is offline.
type StoreState struct {
	Store   *store.Store // of an offline store, its last incarnation, whose engine must not be read
	Failure error        // nil if it is online
}

// Stores returns the stores of the node in the order of its disks.
func (s *Server) Stores() []StoreState {
	all := make([]StoreState, len(s.disks))
	for i, d := range s.disks {
		all[i] = StoreState{d.store, d.failure}
	}
	return all
}

// sendToStore serves a batch on the store that has its range.
func (s *Server) sendToStore(t env.Task, ba *kv.BatchRequest) (br *kv.BatchResponse) {
	if len(s.disks) == 1 {
		return s.disks[0].store.Send(t, ba)
	}
	st := s.StoreOf(ba.RangeID)
	switch {
	case s.Guard(func() { br = st.Send(t, ba) }):
	case ba.ReadsOnly() && !ba.Admin():
		return kv.ErrorResponse(kv.Errorf(kv.NodeUnavailable, "s%d has failed", st.ID()))
	default:
		return kv.ErrorResponse(kv.AmbiguousError(nil, "s%d has failed", st.ID()))
	}
	if br.Err != nil && br.Err.Kind == kv.RangeNotFound {
		// The range may have been merged into one on another store.
		s.eachStore(func(other *store.Store) { other.AddNeighbours(ba, br.Err) })
	}
	return br
}
