package conn

import (
	"slices"
	"strconv"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/gateways"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Topology is what a node knows of where ranges and nodes are.
type Topology interface {
	// Holder is the node that holds the lease of a key's range; 0 if it is not known.
	Holder(k keys.Key) kv.NodeID
	// Trip is the time of a round trip to the replica that answers for a key; false if it is not known.
	Trip(k keys.Key) (time.Duration, bool)
	// Spread returns the nodes that serve reads of a span at a timestamp, or now if that is zero.
	Spread(t env.Task, s keys.Span, at hlc.Timestamp) ([]kv.Place, error)
	// Distance is the time of a round trip to a node.
	Distance(n kv.NodeID) time.Duration
	// Locality is that of a node, such as "region=us-east,zone=a"; "" if it is not known.
	Locality(n kv.NodeID) string
	Places
	// Knows reports whether this node has heard of a node. After a restart it may not know all yet.
	Knows(n kv.NodeID) bool
	gateways.Directory
}

// Places is what a node knows of the regions of the cluster.
type Places interface {
	// Places are the localities of all nodes that this one has heard of.
	Places() []placement.Locality
	// Count starts or stops counting a transaction's requests to other regions. Far returns the count.
	Count(id kv.TxnID, on bool)
	Far(id kv.TxnID) int
	// Usual returns the default placement of ranges.
	Usual() placement.Config
}

// localTrip is the cost, in nanoseconds, of a request to this node's own store.
const localTrip = 20_000

// tripTo returns the round-trip time to the replica that serves a table, in nanoseconds. See search.Config.
func (c *Conn) tripTo(t *catalog.Table) float64 {
	if where := c.s.cfg.Topology; where != nil && len(t.Indexes) > 0 {
		if d, ok := where.Trip(keys.IndexPrefix(uint64(t.ID), uint64(t.Indexes[0].ID))); ok {
			return max(float64(d), localTrip)
		}
	}
	return unknownTrip
}

// unknownTrip is assumed if no round trip has been measured.
const unknownTrip = 500_000

// Layout returns the placement that the newest schema requires, and its version, as read in tx.
func (s *Server) Layout(t env.Task, tx *kv.TxnHandle, base placement.Config) (parts []placement.Part, version int64, err error) {
	cat, err := s.catalogs.Open(t, tx, &schema.Session{User: schema.Root}, nil)
	if err != nil {
		return nil, 0, err
	}
	parts, err = cat.Layout(base, s.regions())
	return parts, cat.Version(), err
}

// TableStarts returns the first key of each table in the newest schema, as read in tx.
func (s *Server) TableStarts(t env.Task, tx *kv.TxnHandle) ([]keys.Key, error) {
	cat, err := s.catalogs.Open(t, tx, &schema.Session{User: schema.Root}, nil)
	if err != nil {
		return nil, err
	}
	return cat.TableStarts(), nil
}

// farTrip is assumed for other regions until a round trip has been measured, in nanoseconds.
const farTrip = 60_000_000

// tripToRegion returns the round-trip time to a region's rows of a table, in nanoseconds. See search.Config.
func (c *Conn) tripToRegion(t *catalog.Table, region string) float64 {
	typ := t.Column(t.Locality.Column).Type
	at := slices.Index(typ.Labels, region)
	k, err := row.EncodeKey(keys.IndexPrefix(uint64(t.ID), uint64(t.Primary().ID)), typ, types.Enum{Type: typ, Order: int32(at)}, t.Primary().Columns[0].Desc)
	if where := c.s.cfg.Topology; where != nil && at >= 0 && err == nil {
		if d, ok := where.Trip(k); ok {
			return max(float64(d), localTrip)
		}
	}
	if region == c.vars.Eval.Region {
		return unknownTrip
	}
	return farTrip
}

// locality returns the gateway's locality, or "".
func (s *Server) locality() string {
	if s.cfg.Topology == nil {
		return ""
	}
	return s.cfg.Topology.Locality(s.cfg.Node)
}

// region returns the gateway's region, or "".
func (s *Server) region() string {
	l, _ := placement.ParseLocality(s.locality())
	r, _ := l.Value(placement.RegionKey)
	return r
}

func (s *Server) regions() []string { return admin.Regions(s.cfg.Topology) }

// resumePlacement announces the schema when this incarnation first sees one that affects placement. The
// node that was applying it may have crashed, and gossip is lost when all nodes are down.
func (s *Server) resumePlacement(cat *schema.Catalog) {
	if !s.placementResumed && cat.Placed() {
		s.placementResumed = true
		s.announcePlacement()
	}
}

// announcePlacement makes ranges follow the schema. Unlike announce it is not delayed by a rate limit.
func (s *Server) announcePlacement() {
	if s.cfg.Announce != nil {
		s.cfg.Announce()
	}
}

// remoteRequestsVariable shows how many requests the open transaction has sent to other regions.
const remoteRequestsVariable = "far_requests"

func (c *Conn) remoteRequests() string {
	if c.txn == nil || c.s.cfg.Topology == nil {
		return "0"
	}
	return strconv.Itoa(c.s.cfg.Topology.Far(c.txn.tx.Txn().ID))
}

// countRemoteRequests starts or stops counting for remoteRequestsVariable.
func (c *Conn) countRemoteRequests(on bool) {
	topology, x := c.s.cfg.Topology, c.txn
	if topology == nil {
		return
	}
	topology.Count(x.id, false) // the previous attempt may have had another ID
	if x.id = x.tx.Txn().ID; on {
		topology.Count(x.id, true)
	}
}
