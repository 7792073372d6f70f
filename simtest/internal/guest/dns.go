package guest

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// nameServer returns where each machine's resolver listens, as systemd's does. It answers at once
// from the Hosts, whatever the state of the network.
func nameServer() place { return place{Address{127, 0, 0, 53}, 53} }

// Constants of RFC 1035, section 4.1.
const (
	dnsHeaderSize = 12
	dnsMaxLabel   = 63
	dnsMaxName    = 255
	dnsTypeA      = 1
	dnsTypePTR    = 12
	dnsNameError  = 3
)

// dnsQuestion is the only question of a query.
type dnsQuestion struct {
	name  string // in lower case, without the final dot
	qtype uint16
	end   int // its end in the query
}

func parseDNSQuery(query []byte) (q dnsQuestion, ok bool) {
	if len(query) < dnsHeaderSize || binary.BigEndian.Uint16(query[4:]) != 1 {
		return q, false
	}
	var labels []string
	for at := dnsHeaderSize; at < min(len(query), dnsHeaderSize+dnsMaxName); {
		end := at + 1 + int(query[at])
		if query[at] > dnsMaxLabel || end+4 > len(query) {
			break
		}
		if query[at] == 0 {
			return dnsQuestion{strings.ToLower(strings.Join(labels, ".")), binary.BigEndian.Uint16(query[end:]), end + 4}, true
		}
		labels, at = append(labels, string(query[at+1:end])), end
	}
	return q, false
}

// records returns the data of the records that answer a question, and whether its name exists.
func (h *Hosts) records(q dnsQuestion) (records [][]byte, exists bool) {
	if strings.HasSuffix(q.name, ".localhost") { // RFC 6761, section 6.3
		q.name = "localhost"
	}
	for _, e := range h.entries {
		switch a := e.address; q.name {
		case e.name:
			if exists = true; q.qtype == dnsTypeA {
				records = append(records, a[:])
			}
		case fmt.Sprint(Address{a[3], a[2], a[1], a[0]}, ".in-addr.arpa"):
			if exists = true; q.qtype == dnsTypePTR {
				records = append(records, fmt.Appendf([]byte{byte(len(e.name))}, "%s\x00", e.name))
			}
		}
	}
	return records, exists
}

// answer returns the response to a query.
func (h *Hosts) answer(query []byte, q dnsQuestion) []byte {
	const response, authoritative, recursionDesired, recursionAvailable = 0x80, 0x04, 0x01, 0x80
	records, exists := h.records(q)
	b := slices.Clone(query[:q.end])
	b[2], b[3] = response|authoritative|b[2]&recursionDesired, recursionAvailable
	if !exists {
		b[3] |= dnsNameError
	}
	clear(b[6:dnsHeaderSize])
	binary.BigEndian.PutUint16(b[6:], uint16(len(records)))
	for _, data := range records {
		b = append(b, 0xc0, dnsHeaderSize)      // a pointer to the question's name
		b = append(b, query[q.end-4:q.end]...)  // its type and class
		b = binary.BigEndian.AppendUint32(b, 0) // the time to live
		b = append(binary.BigEndian.AppendUint16(b, uint16(len(data))), data...)
	}
	return b
}

// isPublicName reports whether a name server of the internet might know a name.
func (h *Hosts) isPublicName(name string) bool {
	dot := strings.LastIndexByte(name, '.')
	top := name[dot+1:]
	return dot >= 0 && !slices.Contains([]string{"arpa", "example", "internal", "invalid", "local", "test"}, top) &&
		!slices.ContainsFunc(h.entries, func(e hostEntry) bool { return e.name == top })
}

// queryNameServer queues the response to a query at the socket. A malformed query gets none.
func (g *guest) queryNameServer(s *socket, query []byte) {
	q, ok := parseDNSQuery(query)
	if !ok {
		return
	}
	if g.cfg.Hosts.isPublicName(q.name) {
		g.reportLimit(LimitInternet, q.name)
	}
	s.enqueue(datagram{nameServer(), localhost(), g.cfg.Hosts.answer(query, q)})
}
