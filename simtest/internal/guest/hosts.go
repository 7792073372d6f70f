package guest

import "fmt"

// Address is an IPv4 address.
type Address [4]byte

func (a Address) String() string { return fmt.Sprintf("%d.%d.%d.%d", a[0], a[1], a[2], a[3]) }

func localhost() Address { return Address{127, 0, 0, 1} }

func (a Address) isLoopback() bool { return a[0] == 127 }

// The network has only IPv4. The overlay of package net passes ::1 as localhost6, and the wildcard
// of a socket without IPv6 as anyIPv4. The zero Address is the wildcard of both versions.
func localhost6() Address { return Address{127, 255, 255, 6} }
func anyIPv4() Address    { return Address{0, 0, 0, 4} }

func (a Address) isWildcard() bool { return a == Address{} || a == anyIPv4() }

// covers reports whether a socket that is bound to a receives the packets for b.
func (a Address) covers(b Address) bool {
	return a == b || a == Address{} || a == anyIPv4() && b != localhost6()
}

// hostEntry is a line of /etc/hosts.
type hostEntry struct {
	address Address
	name    string
}

func (h *Hosts) addEntry(a Address, name string) {
	h.entries, h.text = append(h.entries, hostEntry{a, name}), fmt.Appendf(h.text, "%s %s\n", a, name)
}

// Hosts are the names of a simulation's machines and their addresses. They never change.
type Hosts struct {
	addresses map[string]Address
	names     map[Address]string
	services  map[string]*Service // by machine; looked up only
	entries   []hostEntry
	text      []byte // as in /etc/hosts
}

// NewHosts numbers nodes from 10.0.0.1 and clients from 10.1.0.1.
func NewHosts(nodes, clients []string) *Hosts {
	h := &Hosts{addresses: map[string]Address{}, names: map[Address]string{}, services: map[string]*Service{}}
	h.addEntry(localhost(), "localhost")
	for net, names := range [][]string{nodes, clients} {
		for i, name := range names {
			i++
			a := Address{10, byte(net), byte(i >> 8), byte(i)}
			h.addresses[name], h.names[a] = a, name
			h.addEntry(a, name)
		}
	}
	return h
}

// AddAlias adds a name for a machine, which others may share. It must be called before any
// program runs.
func (h *Hosts) AddAlias(alias, machine string) {
	h.addEntry(h.addresses[machine], alias)
}

// Address is that of a machine; the zero Address if there is none of that name.
func (h *Hosts) Address(name string) Address { return h.addresses[name] }
