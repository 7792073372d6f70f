package guest

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// The control messages of UDP have the layout of Linux on amd64: see cmsg(3), ip(7) and ipv6(7).
const (
	controlHeaderSize = 16

	controlTTL         = levelIP | 2
	controlPacketInfo  = levelIP | 8    // interface, local address, destination
	controlPacketInfo6 = levelIPv6 | 50 // address, interface
	controlHops        = levelIPv6 | 52

	// initialTTL is also the TTL on arrival, because the network has no routers.
	initialTTL = 64

	flagControlTruncated = 0x8  // MSG_CTRUNC
	flagTruncated        = 0x20 // MSG_TRUNC
)

func littleEndian(v uint32) []byte { return binary.LittleEndian.AppendUint32(nil, v) }

// asIPv6 returns ::1, or an IPv4-mapped address.
func (a Address) asIPv6() [16]byte {
	if a == localhost6() {
		return [16]byte{15: 1}
	}
	return [16]byte{10: 0xff, 0xff, a[0], a[1], a[2], a[3]}
}

// controlMessages returns the messages that the socket's options select for a datagram to an
// address. Like Linux, it cuts off the message that exceeds limit.
func (f *file) controlMessages(to Address, limit int) (b []byte, flags uint32) {
	add := func(option, kind socketOption, data ...[]byte) {
		if f.options[option] == 0 {
			return
		}
		message := slices.Concat(make([]byte, 8), littleEndian(uint32(kind>>32)), littleEndian(uint32(kind)), slices.Concat(data...))
		if free := limit - len(b); len(message) > free {
			message, flags = message[:free], flagControlTruncated
		}
		if len(message) >= controlHeaderSize {
			binary.LittleEndian.PutUint64(message, uint64(len(message)))
			b = slices.Concat(b, message, make([]byte, -len(message)&7))
			b = b[:min(len(b), limit)]
		}
	}
	const lo, eth0 = 1, 2
	device, to6 := littleEndian(eth0), to.asIPv6()
	if to.isLoopback() {
		device = littleEndian(lo)
	}
	add(optionPacketInfo6, controlPacketInfo6, to6[:], device)
	if to == localhost6() {
		add(optionReceiveHops, controlHops, littleEndian(initialTTL))
	} else {
		add(optionPacketInfo, controlPacketInfo, device, to[:], to[:])
		add(optionReceiveTTL, controlTTL, littleEndian(initialTTL))
	}
	return b, flags
}

// sockReceiveMessage(fd, *bytes, n, *address and port, *received, *control, *its length, *flags) is
// sockReceive with control messages.
func sockReceiveMessage(g *guest, m api.Memory, a []uint64) errno {
	if s := g.socket(a[0]); s != nil && len(s.queue) > 0 {
		control, flags := g.file(a[0]).controlMessages(s.queue[0].to, int(binary.LittleEndian.Uint32(view(m, a[6], 4))))
		if uint64(len(s.queue[0].data)) > a[2] {
			flags |= flagTruncated
		}
		putUint32(m, a[6], uint32(copy(view(m, a[5], uint64(len(control))), control)))
		putUint32(m, a[7], flags)
	}
	return sockReceive(g, m, a)
}

// requestedSource returns the source address that control messages select, or the zero Address.
func (g *guest) requestedSource(control []byte) (source Address, _ errno) {
	for len(control) >= controlHeaderSize {
		size := binary.LittleEndian.Uint64(control)
		if size < controlHeaderSize || size > uint64(len(control)) {
			return source, eINVAL
		}
		kind := socketOption(binary.LittleEndian.Uint32(control[8:]))<<32 | socketOption(binary.LittleEndian.Uint32(control[12:]))
		switch data := control[controlHeaderSize:size]; {
		case kind == controlPacketInfo && len(data) == 12:
			source = Address(data[4:])
		case kind == controlPacketInfo6 && len(data) == 20:
			address := [16]byte(data)
			if source = Address(address[12:]); address == localhost6().asIPv6() {
				source = localhost6()
			} else if address != source.asIPv6() && address != [16]byte{} {
				return source, eINVAL
			}
		default:
			return source, g.unsupported("control message " + kind.String())
		}
		control = control[min(len(control), int(size+7)&^7):]
	}
	return source, 0
}

// sockSendMessage(fd, *address, port, *bytes, n, *control, its length) sends a datagram with control messages.
func sockSendMessage(g *guest, m api.Memory, a []uint64) errno {
	s := g.socket(a[0])
	if s == nil {
		return eBADF
	}
	source, e := g.requestedSource(view(m, a[5], a[6]))
	if e != 0 || !g.net.isLocal(source) {
		return cmp.Or(e, eINVAL)
	}
	return g.send(s, cmp.Or(source, s.address), placeAt(m, a[1:]), view(m, a[3], a[4]))
}
