package server

import (
	"slices"
	"strconv"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
)

// peers are the nodes that this node has ever heard of, itself among them. Their
// addresses are kept on disk: a node that comes back while those it once joined by are
// down must still find its way to the others.
type peers struct {
	commit func(b *storage.Batch, done func()) // to all stores
	ids    []kv.NodeID                         // ascending
	known  map[kv.NodeID]peer
}

// peer is what a node said of itself last, which may be long ago. Until it has said
// anything to this incarnation, only the address is known.
type peer struct {
	address string                 // empty if another node is there now
	desc    *gossip.NodeDescriptor // may be nil
	at      hlc.Timestamp          // when it was said
}

// addressPrefix begins the keys under which addresses are kept. A node's ID follows.
const addressPrefix = "address/"

func (p *peers) init(self kv.NodeID, address string, commit func(*storage.Batch, func())) {
	p.commit, p.known = commit, map[kv.NodeID]peer{}
	p.note(self, peer{address: address})
}

// load reads the addresses that earlier incarnations kept on one disk.
func (p *peers) load(engine *storage.Engine, self kv.NodeID) error {
	prefix := keys.StoreKey(addressPrefix)
	it := engine.NewIter(prefix, prefix.PrefixEnd())
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		n, err := strconv.ParseInt(string(it.Key()[len(prefix):]), 10, 32)
		if err == nil && kv.NodeID(n) != self {
			p.note(kv.NodeID(n), peer{address: string(it.Value())})
		}
	}
	return it.Err()
}

// note takes in what is known of a node.
func (p *peers) note(n kv.NodeID, what peer) {
	if _, ok := p.known[n]; !ok {
		i, _ := slices.BinarySearch(p.ids, n)
		p.ids = slices.Insert(p.ids, i, n)
	}
	p.known[n] = what
}

// learn takes in what a node said of itself, and when. A new address is kept. One that two
// nodes give for their own belongs to whoever said so last: a machine that lost its disk has
// become another node, and whoever answers there is not the one that is lost.
// It reports whether another node had claimed the address.
func (p *peers) learn(d *gossip.NodeDescriptor, at hlc.Timestamp) (contested bool) {
	it := peer{d.Address, d, at}
	if was := p.known[d.NodeID]; was.desc != nil && was.address == d.Address {
		p.note(d.NodeID, it) // nobody has claimed it since
		return false
	}
	for _, n := range p.ids {
		other := p.known[n]
		switch {
		case n == d.NodeID || other.address != d.Address:
		case other.at.Less(at):
			other.address, contested = "", true
			p.known[n] = other
		default:
			it.address, contested = "", true
		}
	}
	if it.address != "" && p.address(d.NodeID) != it.address {
		var b storage.Batch
		b.Put(keys.StoreKey(addressPrefix+strconv.Itoa(int(d.NodeID))), []byte(d.Address))
		p.commit(&b, nil)
	}
	p.note(d.NodeID, it)
	return contested
}

// address is the endpoint of a node, "" if none is known.
func (p *peers) address(n kv.NodeID) string { return p.known[n].address }

// at is the node at an address, 0 if none is known there.
func (p *peers) at(address string) kv.NodeID {
	for _, n := range p.ids {
		if p.address(n) == address {
			return n
		}
	}
	return 0
}

// addresses are all endpoints that are known, in the order of the nodes.
func (p *peers) addresses() []string {
	all := make([]string, 0, len(p.ids))
	for _, n := range p.ids {
		if a := p.address(n); a != "" {
			all = append(all, a)
		}
	}
	return all
}

// witnesses is how many other nodes each node keeps up a connection with, if it can,
// though it has nothing to say to them. By them it judges its clock: one whose peers are
// few could take itself for wrong because one of them is. All pairs would be more than a
// large cluster can afford.
const witnesses = 8

// connect keeps the connections to the witnesses up. They are the nodes that follow this
// one in the circle of all nodes, without those that cannot be reached, which are
// dialled all the same.
func (s *Server) connect() {
	p := &s.peers
	self, _ := slices.BinarySearch(p.ids, s.cfg.NodeID)
	reached := 0
	for i := 1; i < len(p.ids) && reached < witnesses; i++ {
		n := p.ids[(self+i)%len(p.ids)]
		address := p.address(n)
		if address == "" {
			continue
		}
		if _, measured := s.rpc.RTT(address); !measured {
			s.env.Probe(rules.PeerDialedForClock)
		}
		s.rpc.Connect(address)
		if s.rollback.blocks(n) { // an older copy of the store may share no range with the peers that know
			s.rollback.whenChecked(n, address, func() {})
		}
		if !s.rpc.Failing(address) {
			reached++
		}
	}
}
