package guest

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// hostCall is a function that programs call. Its arguments are words whose upper half is 0 where the parameter has 32 bits.
type hostCall struct {
	name   string
	params string // i: 32 bits, I: 64 bits
	fn     func(g *guest, m api.Memory, a []uint64) errno
}

// The two modules that programs import from: that of WASI preview 1, which Go's standard library knows, and ours, which
// the patches of package overlay add.
const (
	wasiModule = "wasi_snapshot_preview1"
	ownModule  = "simulacrum"
)

func ok(*guest, api.Memory, []uint64) errno { return 0 }

// wasi are the functions of https://github.com/WebAssembly/WASI/blob/main/legacy/preview1/docs.md that Go uses, but proc_exit.
func wasi() []hostCall {
	return []hostCall{
		{"args_sizes_get", "ii", func(g *guest, m api.Memory, a []uint64) errno { return putSizes(m, a, g.cfg.Args) }},
		{"args_get", "ii", func(g *guest, m api.Memory, a []uint64) errno { return putStrings(m, a, g.cfg.Args) }},
		{"environ_sizes_get", "ii", func(g *guest, m api.Memory, a []uint64) errno { return putSizes(m, a, g.cfg.Env) }},
		{"environ_get", "ii", func(g *guest, m api.Memory, a []uint64) errno { return putStrings(m, a, g.cfg.Env) }},
		{clockCall, "iIi", clockTime},
		{"random_get", "ii", random},
		{"sched_yield", "", ok},
		{"poll_oneoff", "iiii", poll},
		{"fd_close", "i", fdClose},
		{"fd_fdstat_get", "ii", fdFlags},
		{"fd_fdstat_set_flags", "ii", fdSetFlags},
		{"fd_fdstat_set_rights", "iII", ok},
		{"fd_filestat_get", "ii", fdStat},
		{"fd_filestat_set_size", "iI", fdTruncate},
		{"fd_filestat_set_times", "iIIi", ok},
		{"fd_pread", "iiiIi", fdReadAt},
		{"fd_prestat_dir_name", "iii", rootName},
		{"fd_prestat_get", "ii", rootGet},
		{"fd_pwrite", "iiiIi", fdWriteAt},
		{"fd_read", "iiii", fdRead},
		{"fd_readdir", "iiiIi", fdReadDir},
		{"fd_seek", "iIii", fdSeek},
		{"fd_sync", "i", fdSync},
		{"fd_write", "iiii", fdWrite},
		{"path_create_directory", "iii", makeDir},
		{"path_filestat_get", "iiiii", pathStat},
		{"path_filestat_set_times", "iiiiIIi", setTimes},
		{"path_link", "iiiiiii", link},
		{"path_open", "iiiiiIIii", open},
		{"path_readlink", "iiiiii", readLink},
		{"path_remove_directory", "iii", removeDir},
		{"path_rename", "iiiiii", rename},
		{"path_symlink", "iiiii", symlink},
		{"path_unlink_file", "iii", unlink},
		{"sock_accept", "iii", sockAccept},
		{"sock_shutdown", "ii", sockShutdown},
	}
}

// own are the functions of ownModule.
func own() []hostCall {
	return []hostCall{
		{"attach", "i", attach},
		{"census", "", census},
		{"compute", "i", compute},
		{"deadlocked", "", deadlocked},
		{"layout", "ii", layout},
		{"machine", "i", attachMachine},
		{"share_clock", "i", shareClock},
		{"test_clue", "iii", testClue},
		{"test_failing", "", testFailing},
		{"race_attach", "i", raceAttach},
		{raceFlushCall, "i", raceFlush},
		{"test_event", "i", testEvent},
		{"cover", "iiii", cover},
		{enterCall, "ii", enter},
		{"held", "", held},
		{"reset_on_close", "ii", sockResetOnClose},
		{"dialed", "i", sockDialed},
		{"sync_start", "ii", syncStart},
		{"lock", "ii", flock},
		{"record_lock", "iiiIIi", recordLock},
		{"map_open", "ii", mapOpen},
		{"map_open_range", "iIi", mapOpenRange},
		{"room", "ii", room},
		{"send_message", "iiiiiii", sockSendMessage},
		{"receive_message", "iiiiiiii", sockReceiveMessage},
		{"address", "i", ownAddress},
		{"socket", "i", sockOpen},
		{"socket_attach", "iiiiiii", sockAttach},
		{"socket_address", "iii", sockAddress},
		{"socket_option", "iiiii", sockOption},
		{"open", "iiiiiIIii", openWithPerm},
		{"mkdir", "iiii", makeDirWithPerm},
		{"chdir", "iii", chdir},
		{"chmod", "iiii", chmod},
		{"fchmod", "ii", fdChmod},
		{"pipe", "ii", openPipe},
		{"dup", "ii", dup},
		{"dup2", "ii", dupTo},
		{"mmap", "iIIii", mmap},
		{"munmap", "iI", munmap},
		{"map_discard", "iI", discardPages},
		{"map_space", "iI", addMapSpace},
		{"limit", "iii", limitReached},
		{substituteCall, "iii", substituteRan},
		{constantCall, "i", chooseConstant},
		{"test_state", "iiii", testState},
	}
}

// exitCall is the function of wasiModule that ends the program. Each engine provides it in its own way.
const exitCall = "proc_exit"

// findCall finds a function that a program imports. That of exitCall has no fn.
func findCall(module, name string) (hostCall, error) {
	var calls []hostCall
	switch module {
	case wasiModule:
		calls = append(wasi(), hostCall{name: exitCall, params: "i"})
	case ownModule:
		calls = own()
	}
	if i := slices.IndexFunc(calls, func(c hostCall) bool { return c.name == name }); i >= 0 {
		return calls[i], nil
	}
	return hostCall{}, fmt.Errorf("the program needs %s of %s, which a simulated machine does not have: build it again with simulate build", name, module)
}

// linkedCall is a hostCall with what each call needs to know about its name and parameters.
type linkedCall struct {
	fn         func(g *guest, m api.Memory, a []uint64) errno
	narrow     uint32 // a bit for each parameter of 32 bits
	readsClock bool
	// instruments is set for a call that must not change the run, or hide an endless loop.
	instruments bool
}

func (c hostCall) link() linkedCall {
	l := linkedCall{fn: c.fn, readsClock: c.name == clockCall}
	l.instruments = slices.Contains([]string{enterCall, raceFlushCall, substituteCall, constantCall}, c.name)
	for i, param := range c.params {
		if param == 'i' {
			l.narrow |= 1 << i
		}
	}
	return l
}

// isFree reports whether a host call takes no virtual time, because it must not affect the schedule.
func (g *guest) isFree(c *linkedCall, a []uint64) bool {
	return c.readsClock && a[1] == freeReading || g.isQuiet()
}

// call makes a host call, counts it towards the machine's work, and leaves its result in a[0]. It also
// updates the clock that the runtime reads between calls.
func (c *linkedCall) call(g *guest, m api.Memory, a []uint64) {
	for narrow := c.narrow; narrow != 0; narrow &= narrow - 1 {
		i := bits.TrailingZeros32(narrow)
		a[i] = uint64(uint32(a[i])) // the upper half is anything
	}
	if clock := g.control.clock; clock != nil {
		clock.collect(g, m)
	}
	if g.races != nil {
		g.races.drain(m)
	}
	if !c.instruments {
		if !g.isFree(c, a) {
			g.calls++
		}
		g.cfg.Progress.calls.Add(1)
	}
	g.inHost = true
	a[0] = uint64(c.fn(g, m, a))
	g.inHost = false
	if g.substitute != nil && a[0] != 0 && errno(a[0]) != eAGAIN {
		g.substitute = nil // this error is a likelier cause of what follows
	}
	if clock := g.control.clock; clock != nil {
		clock.publish(g, m)
	}
}

// flatMemory is the part of api.Memory that host calls use, for an engine whose memory is a slice.
type flatMemory struct {
	api.Memory
	bytes []byte
}

// Size implements api.Memory.
func (m *flatMemory) Size() uint32 { return uint32(len(m.bytes)) }

// Read implements api.Memory.
func (m *flatMemory) Read(at, n uint32) ([]byte, bool) {
	end := uint64(at) + uint64(n)
	if end > uint64(len(m.bytes)) {
		return nil, false
	}
	return m.bytes[at:end:end], true
}

// view returns n bytes of the program's memory.
func view(m api.Memory, at, n uint64) (b []byte) {
	flat, ok := m.(*flatMemory)
	if ok { // this call is inlined
		b, ok = flat.Read(uint32(at), uint32(n))
	} else {
		b, ok = m.Read(uint32(at), uint32(n))
	}
	if !ok {
		panic("guest: the program hands over memory that it does not have")
	}
	return b
}

func putUint32(m api.Memory, at uint64, v uint32) { binary.LittleEndian.PutUint32(view(m, at, 4), v) }

func putSizes(m api.Memory, a []uint64, list []string) errno {
	n := 0
	for _, s := range list {
		n += len(s) + 1
	}
	putUint32(m, a[0], uint32(len(list)))
	putUint32(m, a[1], uint32(n))
	return 0
}

func putStrings(m api.Memory, a []uint64, list []string) errno {
	at := a[1]
	for i, s := range list {
		putUint32(m, a[0]+uint64(4*i), uint32(at))
		b := view(m, at, uint64(len(s)+1))
		copy(b, s)
		b[len(s)] = 0
		at += uint64(len(s) + 1)
	}
	return 0
}
