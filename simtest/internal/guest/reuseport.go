package guest

import (
	"encoding/binary"
	"math/rand/v2"
)

// The ranks of a socket for an arriving packet. Only sockets of the highest rank can get it.
const (
	noMatch = iota
	wildcardMatch
	addressMatch
	connectedMatch
)

// match returns the rank of a socket that is bound here, for a packet that it covers.
func (p place) match() int {
	if p.address.isWildcard() {
		return wildcardMatch
	}
	return addressMatch
}

// bestMatches returns the sockets of the highest rank above noMatch, in their order.
func bestMatches[S any](sockets []S, rank func(S) int) (best []S) {
	highest := noMatch
	for _, s := range sockets {
		r := rank(s)
		if r > highest {
			highest, best = r, best[:0]
		}
		if r == highest && r != noMatch {
			best = append(best, s)
		}
	}
	return best
}

// share returns which of count sockets with SO_REUSEPORT serves a peer. Linux hashes the peer's address
// and port with a secret, so one peer stays with one socket.
func (n *ports) share(peer place, count int) int {
	if count == 1 {
		return 0
	}
	if n.shareSecret == 0 {
		n.shareSecret = n.env.Rand("guest reuseport").Uint64() | 1
	}
	flow := uint64(binary.BigEndian.Uint32(peer.address[:]))<<16 | uint64(peer.port)
	return rand.New(rand.NewPCG(flow*n.shareSecret, n.shareSecret)).IntN(count)
}

// listenerFor returns the listener that gets a new connection, or nil.
func (n *ports) listenerFor(from, to place) *port {
	best := bestMatches(n.open, func(p *port) int {
		if !p.overlaps(to) {
			return noMatch
		}
		return p.match()
	})
	if len(best) == 0 {
		return nil
	}
	return best[n.share(from, len(best))]
}
