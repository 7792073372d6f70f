package guest

import "fmt"

// Address is an IPv4 address.
type Address [4]byte

func (a Address) String() string { return fmt.Sprintf("%d.%d.%d.%d", a[0], a[1], a[2], a[3]) }

func localhost() Address { return Address{127, 0, 0, 1} }

func (a Address) isLoopback() bool { return a[0] == 127 }

// Hosts are the names of a simulation's machines and their addresses. They never change.
type Hosts struct {
	addresses map[string]Address
	names     map[Address]string
	services  map[string]*Service // by machine; looked up only
	text      []byte              // as in /etc/hosts
}

// NewHosts numbers nodes from 10.0.0.1 and clients from 10.1.0.1.
func NewHosts(nodes, clients []string) *Hosts {
	h := &Hosts{addresses: map[string]Address{}, names: map[Address]string{}, services: map[string]*Service{}, text: []byte("127.0.0.1 localhost\n")}
	for net, names := range [][]string{nodes, clients} {
		for i, name := range names {
			i++
			a := Address{10, byte(net), byte(i >> 8), byte(i)}
			h.addresses[name], h.names[a] = a, name
			h.text = fmt.Appendf(h.text, "%s %s\n", a, name)
		}
	}
	return h
}

// AddAlias adds a name for a machine, which others may share. It must be called before any
// program runs.
func (h *Hosts) AddAlias(alias, machine string) {
	h.text = fmt.Appendf(h.text, "%s %s\n", h.addresses[machine], alias)
}

// Address is that of a machine; the zero Address if there is none of that name.
func (h *Hosts) Address(name string) Address { return h.addresses[name] }
