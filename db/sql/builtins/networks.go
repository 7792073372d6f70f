package builtins

import (
	"strconv"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

func inet(d types.Datum) types.INet { return d.(types.INet) }

// within tells whether a's network lies in b's; strictly, if it must be smaller.
func within(a, b types.INet, strictly bool) bool {
	if a.V6 != b.V6 || a.Prefix < b.Prefix || strictly && a.Prefix == b.Prefix {
		return false
	}
	return a.Masked(int(b.Prefix)) == b.Masked(int(b.Prefix))
}

func setMaskLength(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	ip, n := inet(a[0]), integer(a[1])
	if n == -1 {
		n = int64(ip.Size())
	}
	if n < 0 || n > int64(ip.Size()) {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid mask length: %d", n)
	}
	ip.Prefix = uint8(n)
	return ip, nil
}

func networkOf(cidr types.Datum) types.INet { return inet(cidr.(*types.Structured).Parts[0]) }

// abbreviateCIDR omits the octets or groups after the prefix.
func abbreviateCIDR(a []types.Datum) types.Datum {
	ip := networkOf(a[0])
	host, bits := ip.Host(), int(ip.Prefix)
	if !ip.V6 {
		host = strings.Join(strings.Split(host, ".")[:max((bits+7)/8, 1)], ".")
	} else if short := strings.TrimSuffix(host, "::"); bits > 16 && strings.Count(short, ":")+1 == (bits+15)/16 {
		host = short
	}
	return types.String(host + "/" + strconv.Itoa(bits))
}

//house:flat declarations
func addNetworks(b *tables) {
	two := func(f func(a, b types.INet) bool) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return types.Bool(f(inet(a[0]), inet(a[1]))), nil
		}
	}
	one := func(f func(ip types.INet) types.Datum) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return f(inet(a[0])), nil }
	}
	containedOrEqual := func(x, y types.INet) bool { return within(x, y, false) }
	bytewise := func(f func(a, b byte) byte) evalFunc {
		return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			x, y := inet(a[0]), inet(a[1])
			if x.V6 != y.V6 {
				return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot combine inet values of different sizes")
			}
			for i := range x.Size() / 8 {
				x.Addr[i] = f(x.Addr[i], y.Addr[i])
			}
			x.Prefix = max(x.Prefix, y.Prefix)
			return x, nil
		}
	}
	b.registerOperators([]def{
		{"<<(inet, inet) bool", two(func(x, y types.INet) bool { return within(x, y, true) })}, {">>(inet, inet) bool", two(func(x, y types.INet) bool { return within(y, x, true) })},
		{"<<=(inet, inet) bool", two(containedOrEqual)}, {">>=(inet, inet) bool", two(func(x, y types.INet) bool { return within(y, x, false) })},
		{"&&(inet, inet) bool", two(func(x, y types.INet) bool { return within(x, y, false) || within(y, x, false) })},
		{"~(inet) inet", one(func(ip types.INet) types.Datum {
			for i := range ip.Size() / 8 {
				ip.Addr[i] = ^ip.Addr[i]
			}
			return ip
		})},
		{"&(inet, inet) inet", bytewise(func(a, b byte) byte { return a & b })}, {"|(inet, inet) inet", bytewise(func(a, b byte) byte { return a | b })},
		{"+(inet, int) inet", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return moveAddress(inet(a[0]), integer(a[1]))
		}},
		{"+(int, inet) inet", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return moveAddress(inet(a[1]), integer(a[0]))
		}},
		{"-(inet, int) inet", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
			return moveAddress(inet(a[0]), -integer(a[1]))
		}},
		{"-(inet, inet) int", func(_ *scalar.Context, a []types.Datum) (types.Datum, error) { return distance(inet(a[0]), inet(a[1])) }},
	})
	hostmask := func(ip types.INet) types.INet {
		all := types.INet{V6: ip.V6, Prefix: uint8(ip.Size())}
		for i := range ip.Size() / 8 {
			all.Addr[i] = 0xff
		}
		keep := all.Masked(int(ip.Prefix))
		for i := range ip.Size() / 8 {
			all.Addr[i] ^= keep[i]
		}
		return all
	}
	b.register(scalar.Immutable, []def{
		{"abbrev(inet) text", one(func(ip types.INet) types.Datum { return types.String(types.FormatText(ip, nil, nil)) })},
		{"broadcast(inet) inet", one(func(ip types.INet) types.Datum {
			m := hostmask(ip)
			for i := range ip.Addr {
				ip.Addr[i] |= m.Addr[i]
			}
			return ip
		})},
		{"family(inet) int", one(func(ip types.INet) types.Datum {
			if ip.V6 {
				return types.Int(6)
			}
			return types.Int(4)
		})},
		{"host(inet) text", one(func(ip types.INet) types.Datum { return types.String(ip.Host()) })},
		{"text(inet) text", one(func(ip types.INet) types.Datum { return types.String(ip.Host() + "/" + strconv.Itoa(int(ip.Prefix))) })},
		{"hostmask(inet) inet", one(func(ip types.INet) types.Datum { return hostmask(ip) })},
		{"netmask(inet) inet", one(func(ip types.INet) types.Datum {
			m := hostmask(ip)
			for i := range ip.Size() / 8 {
				m.Addr[i] = ^m.Addr[i]
			}
			return m
		})},
		{"abbrev(cidr) text", pure(abbreviateCIDR)},
		{"set_masklen(cidr, int) cidr", func(c *scalar.Context, a []types.Datum) (types.Datum, error) {
			ip, err := setMaskLength(c, []types.Datum{networkOf(a[0]), a[1]})
			if err != nil {
				return nil, err
			}
			return types.NewCIDR(inet(ip)), nil
		}},
		{"network(inet) cidr", one(types.NewCIDR)},
		{"masklen(inet) int", one(func(ip types.INet) types.Datum { return types.Int(ip.Prefix) })},
		{"set_masklen(inet, int) inet", setMaskLength},
		{"inet_same_family(inet, inet) bool", two(func(x, y types.INet) bool { return x.V6 == y.V6 })},
		{"inet_contained_by_or_equals(inet, inet) bool", two(containedOrEqual)},
		{"inet_contains_or_equals(inet, inet) bool", two(func(x, y types.INet) bool { return within(y, x, false) })},
		{"from_ip(bytea) text", fromIP}, {"to_ip(text) bytea", toIP},
	})
}

// moveAddress adds to the address as to one large number.
func moveAddress(ip types.INet, by int64) (types.Datum, error) {
	carry := by
	for i := ip.Size()/8 - 1; i >= 0; i-- {
		sum := int64(ip.Addr[i]) + carry&0xff
		ip.Addr[i] = byte(sum)
		carry = carry>>8 + sum>>8
	}
	if carry != 0 {
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "result is out of range")
	}
	return ip, nil
}

func distance(a, b types.INet) (types.Datum, error) {
	if a.V6 != b.V6 {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "cannot subtract inet values of different sizes")
	}
	var high, low int64 // of the difference
	borrow := int64(0)
	for i := a.Size()/8 - 1; i >= 0; i-- {
		d := int64(a.Addr[i]) - int64(b.Addr[i]) + borrow
		borrow = d >> 8
		if at := a.Size()/8 - 1 - i; at < 8 {
			low |= d & 0xff << (8 * at)
		} else {
			high |= d & 0xff << (8 * (at - 8))
		}
	}
	if !a.V6 {
		return types.Int(low | borrow<<32), nil
	}
	if high != low>>63 {
		return nil, sqlstate.New(sqlstate.NumericValueOutOfRange, "result is out of range")
	}
	return types.Int(low), nil
}

// fromIP and toIP are CockroachDB's: addresses as 16 bytes, those of IPv4 mapped into IPv6.
func fromIP(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	p := content(a[0])
	ip := types.INet{V6: true, Prefix: 128}
	switch {
	case len(p) == 4 || len(p) == 16 && string(p[:12]) == "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff":
		ip = types.INet{Prefix: 32}
		copy(ip.Addr[:], p[len(p)-4:])
	case len(p) == 16:
		copy(ip.Addr[:], p)
	default:
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid IP: has %d bytes", len(p))
	}
	return types.String(ip.Host()), nil
}

func toIP(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	d, err := types.ParseText(text(a[0]), types.INetType, nil)
	if err != nil {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "invalid IP format: %s", text(a[0]))
	}
	ip := inet(d)
	if ip.V6 {
		return types.Bytes(ip.Addr[:]), nil
	}
	return types.Bytes("\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff" + string(ip.Addr[:4])), nil
}
