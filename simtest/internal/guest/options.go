package guest

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// socketOption is the level of an option in the upper half and its name in the lower, with the
// numbers of Linux. The types of control messages have the same form.
type socketOption uint64

const (
	levelIP     socketOption = 0
	levelSocket socketOption = 1 << 32
	levelTCP    socketOption = 6 << 32
	levelIPv6   socketOption = 41 << 32

	optionReuseAddress = levelSocket | 2
	optionType         = levelSocket | 3
	optionError        = levelSocket | 4
	optionKeepAlive    = levelSocket | 9
	optionReusePort    = levelSocket | 15
	optionKeepIdle     = levelTCP | 4
	optionKeepInterval = levelTCP | 5
	optionKeepCount    = levelTCP | 6
	optionUserTimeout  = levelTCP | 18
	optionPacketInfo   = levelIP | 8
	optionMTUDiscover  = levelIP | 10
	optionReceiveTTL   = levelIP | 12
	optionPacketInfo6  = levelIPv6 | 49
	optionReceiveHops  = levelIPv6 | 51
)

func (o socketOption) String() string { return fmt.Sprintf("%d of level %d", uint32(o), uint32(o>>32)) }

// initial returns the value that an option has on a new socket. It reports false for an option that
// would change what a program observes, and is not simulated. The options that have no constant
// here only tune timing and buffers, which belong to the simulated network.
func (o socketOption) initial() (value uint32, ok bool) {
	switch o {
	case optionReuseAddress, optionReusePort, optionPacketInfo, optionReceiveTTL, optionPacketInfo6, optionReceiveHops,
		optionKeepAlive, optionUserTimeout,
		levelSocket | 12,            // SO_PRIORITY
		levelIP | 1, levelIPv6 | 67, // IP_TOS, IPV6_TCLASS
		levelTCP | 3, levelTCP | 9, // TCP_CORK, TCP_DEFER_ACCEPT
		levelTCP | 23, levelTCP | 25, levelTCP | 30: // TCP_FASTOPEN, TCP_NOTSENT_LOWAT, TCP_FASTOPEN_CONNECT
		return 0, true
	case levelTCP | 1, levelTCP | 12, optionMTUDiscover, levelIPv6 | 23: // TCP_NODELAY, TCP_QUICKACK, IPV6_MTU_DISCOVER
		return 1, true
	case optionKeepIdle:
		return defaultKeepIdle, true
	case optionKeepInterval:
		return defaultKeepInterval, true
	case optionKeepCount:
		return defaultKeepCount, true
	case levelSocket | 7, levelSocket | 8: // SO_SNDBUF, SO_RCVBUF
		return socketBuffer, true
	}
	return 0, false
}

// applyOptions makes the options of a connection or a UDP socket take effect.
func (f *file) applyOptions() {
	const discoveryDo, discoveryProbe = 2, 3 // the values of IP_MTU_DISCOVER that forbid fragments
	switch f.kind {
	case datagrams:
		mode := f.options[optionMTUDiscover]
		f.socket.noFragments = mode == discoveryDo || mode == discoveryProbe
	case stream:
		f.conn.userTimeout = time.Duration(f.options[optionUserTimeout]) * time.Millisecond
		f.conn.keepAlive = f.keepAlive()
		f.conn.applyTimeouts()
	}
}

// reusesPort reports whether the socket has SO_REUSEPORT set.
func (f *file) reusesPort() bool { return f.options[optionReusePort] != 0 }

// option returns the value of a socket option, and reports whether it is simulated.
func (f *file) option(o socketOption) (value uint32, ok bool) {
	const sockStream, sockDatagram = 1, 2
	switch value, set := f.options[o]; {
	case set:
		return value, true
	case o == optionType && f.kind == datagrams:
		return sockDatagram, true
	case o == optionType:
		return sockStream, f.kind != unconnected
	case o == optionError && f.kind == datagrams:
		return uint32(f.socket.takeError()), true
	case o == optionError && f.kind == stream:
		return uint32(f.conn.err), true
	case o == optionError:
		return 0, true
	}
	return o.initial()
}

// sockOption(fd, level, name, set?, *value) stores or returns an integer option.
func sockOption(g *guest, m api.Memory, a []uint64) errno {
	f, option := g.file(a[0]), socketOption(a[1]<<32|a[2])
	switch _, settable := option.initial(); {
	case f == nil:
		return eBADF
	case f.filetype() != typeSocket && f.kind != datagrams:
		return eNOTSOCK
	case a[3] == 0:
		if value, ok := f.option(option); ok {
			putUint32(m, a[4], value)
			return 0
		}
	case option>>32 == levelIPv6>>32 && f.kind == datagrams && !f.socket.address.covers(localhost6()):
		return eNOPROTOOPT
	case settable:
		value := binary.LittleEndian.Uint32(view(m, a[4], 4))
		if !option.accepts(value) {
			return eINVAL
		}
		if f.options == nil {
			f.options = map[socketOption]uint32{}
		}
		f.options[option] = value
		f.applyOptions()
		return 0
	}
	return g.unsupported("socket option " + option.String())
}
