package node

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/simtest/run"
)

// Config describes one start of a node.
type Config struct {
	Store  string
	Listen string
	// Advertise is the address under which others reach the node; "": that of the listener.
	Advertise string
	// Join lists other nodes. If it is empty, an empty store starts a new cluster.
	Join      []string
	Locality  placement.Locality
	Certs     string // a folder of WriteCertificates; "": no TLS
	Trust     bool   // clients log in without a password, and without Certs, peers need no secret
	StoreKeys []crypt.Key
	Knobs     map[string]int64

	// MaxOffset, Isolation and Dialect apply to a new cluster. Otherwise they must be zero or the cluster's.
	MaxOffset time.Duration
	Isolation kv.IsolationPolicy
	Dialect   string

	// FoundingWait is how long a node that creates a cluster listens for members of an existing one
	// before it serves. If one connects, the start fails. 0 skips the check.
	FoundingWait time.Duration

	// Routes, if not nil, maps the advertised names of all peers to the addresses that are dialed.
	Routes map[string]string
	// Journal, if not empty, is an existing file to which the node appends the commands that it applies.
	Journal string
	// ClockOffset is added to the host's wall clock.
	ClockOffset time.Duration
}

// DefaultMaxOffset is how far apart the clocks of a cluster may be, unless it was created otherwise.
const DefaultMaxOffset = 500 * time.Millisecond

// RealSizes returns the values of knobs that suit a real machine. The database's defaults are small,
// so that short simulations flush, compact and truncate.
func RealSizes() map[string]int64 {
	return map[string]int64{
		"storage.memtable": 16 << 20, "storage.table": 8 << 20, "storage.level.base": 64 << 20, "storage.cache": 64 << 20,
		"storage.encryption.rotation": int64(24 * time.Hour), "raft.message.bytes": 1 << 20, "raft.apply.bytes": 1 << 20,
		"raft.log.stale.bytes": 1 << 20, "range.max.bytes": 128 << 20,
	}
}

// withWatermark returns a copy of knobs in which the watermark is on, unless they set it.
func withWatermark(knobs map[string]int64) map[string]int64 {
	all := map[string]int64{storage.WatermarkKnob: 1}
	maps.Copy(all, knobs)
	return all
}

// listenAddress resolves Listen. It refuses an address beyond loopback without TLS and passwords.
func (c *Config) listenAddress() (*net.TCPAddr, error) {
	refuse := func(what, remedy string) (*net.TCPAddr, error) {
		return nil, &run.UsageError{What: "-listen " + c.Listen + ": " + what, Remedy: remedy}
	}
	a, err := net.ResolveTCPAddr("tcp", c.Listen)
	switch {
	case err != nil:
		return refuse(err.Error(), "write HOST:PORT")
	case a.IP.IsLoopback():
	case c.Certs == "":
		return refuse("an address beyond loopback needs TLS", "make certificates with simulate node certs, and pass -certs")
	case c.Trust:
		return refuse("an address beyond loopback needs passwords", "drop -trust")
	case c.Advertise == "" && (a.IP == nil || a.IP.IsUnspecified()):
		return refuse("other nodes cannot dial this address", "add -advertise HOST:PORT")
	}
	return a, nil
}

func (c *Config) newCluster() Cluster {
	cfg := singleNode()
	cfg.MaxOffset, cfg.Isolation = cmp.Or(c.MaxOffset, DefaultMaxOffset), c.Isolation
	cluster := NewCluster(cfg, 1)
	cluster.Dialect = cmp.Or(c.Dialect, "cockroachdb")
	return cluster
}

// checkAgainst returns an error if the configuration contradicts what the store has recorded.
func (c *Config) checkAgainst(s *store) error {
	differs := func(flag string) error {
		return s.refuse("the cluster was created with another "+flag+", which cannot change", "drop "+flag)
	}
	switch {
	case c.MaxOffset != 0 && c.MaxOffset != s.Cluster.MaxOffset:
		return differs("-max-offset")
	case c.Isolation != kv.IsolationPolicy{} && c.Isolation != s.Cluster.Isolation:
		return differs("-isolation")
	case c.Dialect != "" && c.Dialect != s.Cluster.Dialect:
		return differs("-dialect")
	case s.Encrypted && len(c.StoreKeys) == 0:
		return s.refuse("the store is encrypted", "pass its key with -store-key")
	case !s.Encrypted && len(c.StoreKeys) > 0:
		return s.refuse("the store was created without encryption", "drop -store-key, or "+replaceNode)
	}
	return nil
}

// ReadStoreKey reads a private file of exactly one key.
func ReadStoreKey(path string) (key crypt.Key, err error) {
	if err := checkPrivate(path); err != nil {
		return key, err
	}
	f, err := os.Open(path)
	if err != nil {
		return key, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, int64(len(key))+1))
	if err == nil && len(data) != len(key) {
		err = fmt.Errorf("a key has exactly %[1]d bytes: make one with head -c %[1]d /dev/urandom", len(key))
	}
	copy(key[:], data)
	return key, err
}
