package types

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Size is the number of bits of an address: 32 or 128.
func (ip INet) Size() int {
	if ip.V6 {
		return 128
	}
	return 32
}

// compare orders IPv4 before IPv6, then by network, length of the prefix, and address.
func (ip INet) compare(b INet) int {
	if ip.V6 != b.V6 {
		return btoi(ip.V6) - btoi(b.V6)
	}
	shared := min(ip.Prefix, b.Prefix)
	x, y := ip.Masked(int(shared)), b.Masked(int(shared))
	return cmp.Or(strings.Compare(string(x[:]), string(y[:])), cmp.Compare(ip.Prefix, b.Prefix), strings.Compare(string(ip.Addr[:]), string(b.Addr[:])))
}

// Masked is the address with all bits after the first n cleared.
func (ip INet) Masked(n int) [16]byte {
	a := ip.Addr
	for i := range a {
		switch rest := n - 8*i; {
		case rest <= 0:
			a[i] = 0
		case rest < 8:
			a[i] &= 0xff << (8 - rest)
		}
	}
	return a
}

// Host is the address without the prefix.
func (ip INet) Host() string {
	if !ip.V6 {
		var b []byte
		for i := range 4 {
			if i > 0 {
				b = append(b, '.')
			}
			b = strconv.AppendUint(b, uint64(ip.Addr[i]), 10)
		}
		return string(b)
	}
	return ip.host6()
}

func (ip INet) host6() string {
	var groups [8]uint64
	for i := range groups {
		groups[i] = uint64(ip.Addr[2*i])<<8 | uint64(ip.Addr[2*i+1])
	}
	best, length := -1, 1 // the longest run of at least two zeros becomes ::
	for i := 0; i < 8; {
		j := i
		for j < 8 && groups[j] == 0 {
			j++
		}
		if j-i > length {
			best, length = i, j-i
		}
		i = max(j, i+1)
	}
	if best == 0 && (length == 6 || length == 5 && groups[5] == 0xffff) {
		v4 := INet{Addr: [16]byte(append(append([]byte{}, ip.Addr[12:]...), make([]byte, 12)...))}
		if length == 6 {
			return "::" + v4.Host()
		}
		return "::ffff:" + v4.Host()
	}
	var b []byte
	for i := 0; i < 8; i++ {
		if i == best {
			b = append(b, "::"...)
			i += length - 1
			continue
		}
		if i > 0 && i != best+length {
			b = append(b, ':')
		}
		b = strconv.AppendUint(b, groups[i], 16)
	}
	return string(b)
}

func (ip INet) appendText(b []byte) []byte {
	b = append(b, ip.Host()...)
	if int(ip.Prefix) == ip.Size() {
		return b
	}
	return strconv.AppendUint(append(b, '/'), uint64(ip.Prefix), 10)
}

func parseINet(s string) (INet, bool) {
	addr, prefix, hasPrefix := strings.Cut(strings.TrimSpace(s), "/")
	var ip INet
	var ok bool
	if strings.Contains(addr, ":") {
		ip.V6 = true
		ok = parseIPv6(addr, &ip.Addr)
	} else {
		addr = strings.TrimSuffix(addr, ".") // PostgreSQL lets a point follow the last number
		ok = parseIPv4(addr, ip.Addr[:4], hasPrefix)
	}
	ip.Prefix = uint8(ip.Size())
	if hasPrefix {
		n, err := strconv.ParseUint(prefix, 10, 8)
		if err != nil || int(n) > ip.Size() {
			return ip, false
		}
		ip.Prefix = uint8(n)
		if given := strings.Count(addr, ".") + 1; !ip.V6 && int(n)/8 > given {
			return ip, false // 19/16 leaves out what the prefix needs
		}
	}
	return ip, ok
}

// parseIPv4 reads up to four numbers; fewer are allowed only before a prefix: 10/8.
func parseIPv4(s string, out []byte, short bool) bool {
	parts := strings.Split(s, ".")
	if len(parts) > 4 || len(parts) < 4 && !short {
		return false
	}
	for i, p := range parts {
		n, err := strconv.ParseUint(p, 10, 8)
		if err != nil {
			return false
		}
		out[i] = byte(n)
	}
	return true
}

func parseIPv6(s string, out *[16]byte) bool {
	head, tail, gap := strings.Cut(s, "::")
	a, ok := hexGroups(head)
	if !ok {
		return false
	}
	if !gap {
		copy(out[:], a)
		return len(a) == 16
	}
	b, ok := hexGroups(tail)
	if !ok || len(a)+len(b) > 14 {
		return false
	}
	copy(out[:], a)
	copy(out[16-len(b):], b)
	return true
}

func hexGroups(s string) ([]byte, bool) {
	if s == "" {
		return nil, true
	}
	var out []byte
	parts := strings.Split(s, ":")
	for i, p := range parts {
		if i == len(parts)-1 && strings.Contains(p, ".") {
			v4 := make([]byte, 4)
			// Here PostgreSQL takes an empty number for 0, and refuses leading zeros.
			numbers := strings.Split(p, ".")
			for j, n := range numbers[:len(numbers)-1] {
				numbers[j] = cmp.Or(n, "0")
			}
			ok := parseIPv4(strings.Join(numbers, "."), v4, true) &&
				!slices.ContainsFunc(numbers, func(n string) bool { return len(n) > 1 && n[0] == '0' })
			return append(out, v4...), ok
		}
		n, err := strconv.ParseUint(p, 16, 16)
		if err != nil || len(p) > 4 {
			return nil, false
		}
		out = append(out, byte(n>>8), byte(n))
	}
	return out, len(out) <= 16
}
