package oldbuild

import (
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim/env"
)

// Build is the database of one commit.
type Build struct {
	Commit string
	// Newest is the newest version.Version that it supports.
	Newest int
	// Start is server.Start. It returns ErrRefused for a disk or a cluster of a later version.
	Start func(env.Task, env.Env, Config) (Node, error)
	// CheckRecord returns an error unless the build can read all of a catalog record.
	CheckRecord func(key, value []byte) error
}

// ErrRefused stands for a *version.UnsupportedError.
var ErrRefused = errors.New("the build does not support the cluster version")

// Config mirrors server.Config.
type Config struct {
	NodeID                   int32
	Cluster                  uint64
	MaxOffset                time.Duration
	Ranges                   [][]byte
	Join                     []string
	Locality, Placement      string
	StoreKeys                [][32]byte
	MoreDisks                []vfs.FS
	RequirePasswords         bool
	HonorLevels, UpgradeAll  bool // with DefaultLevel, the kv.IsolationPolicy
	DefaultLevel             uint8
	JoinVersion, DiskVersion int // version 1 cannot read the latter itself
	Decommissioned           func()
	Observer                 Observer
}

// Observer receives what the checks need from all nodes. The methods mirror those of
// replica.StateObserver and conn.Observer.
type Observer interface {
	Applied(r Replica, index uint64, command []byte, rejection uint8)
	Synced(r Replica, index uint64)
	Closes(r Replica, timestamp []byte)
	// Connected returns the receiver of each batch that ends a transaction of a SQL connection, or nil.
	Connected(node, client string) func(batch, txn []byte)
}

// Node mirrors server.Server.
type Node interface {
	Drain(env.Task)
	Stop(env.Task)
	Guard(func()) bool
	// Replicas returns those of all stores, including offline ones.
	Replicas() []Replica
	// Exec runs a statement as root.
	Exec(t env.Task, sql string) error
	Decommission(t env.Task, node int32) error
	Configure(t env.Task, change func(layout string) (string, error)) error
	// Wanted returns the layout and its timestamp, or "".
	Wanted() (layout string, since []byte)
	// ClockWall returns the wall time of the hybrid clock's last reading.
	ClockWall() int64
}

// Replica mirrors replica.Replica.
type Replica interface {
	RangeID() int64
	Online() bool
	State() State
	Pending() int
	HasValidLease() bool
	// Scan calls fn for each engine key of a span.
	Scan(lo, hi []byte, fn func(key, value []byte)) error
	// These report whether they have succeeded.
	TransferLease(t env.Task, store int32) bool
	Split(env.Task) bool
	TruncateLog(env.Task) bool
	// Send sends a batch to the replica's store.
	Send(t env.Task, batch []byte) error
}

// State is a part of replica.State, with the replica's own descriptor.
type State struct {
	Self, Desc, Lease               []byte
	AppliedIndex, LeaseAppliedIndex uint64
	LiveBytes                       int64
}
