package realenv

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/internal/node/socket"
	"simulacrum/sim/env"
)

var (
	errKilled = errors.New("killed")
	errMemory = errors.New("out of memory")
)

// unwinding is the sentinel that takes a dead process's code off its stack. Only
// the goroutines of this package recover it.
type unwinding struct{}

// recoverUnwinding must be deferred. It passes other panics on.
func recoverUnwinding() {
	if r := recover(); r != nil && r != any(unwinding{}) {
		panic(r)
	}
}

// Proc is one incarnation of a process. Only its own callbacks and tasks may call the methods of
// env.Env. Any goroutine may call Post, Kill, Alive, Reason and Done.
type Proc struct {
	world  *World
	name   string
	fs     *procFS
	signal chan struct{} // wakes the loop
	done   chan struct{} // closed when the loop has ended

	mu      sync.Mutex
	inbox   []event
	reason  error // nil while it lives
	writers map[*socket.Writer]struct{}

	// The remaining fields belong to the loop.
	dead         bool
	round, queue []event // the rest of this round, and the next one
	current      *task
	coroutines   map[*coroutine]struct{}
	idle         []*coroutine
	timers       timerHeap
	slots        []*timer
	freeSlots    []*timer
	unflushed    []*output
	streams      map[string]*rand.Rand
	memory       int64
	abandoned    int // computations of Detach that no task waits for
	listener     net.Listener
	accept       func(env.Conn) env.Handler
}

var (
	_ env.Env          = (*Proc)(nil)
	_ env.Scheduler    = (*Proc)(nil)
	_ env.SecretSource = (*Proc)(nil)
)

func newProc(w *World, name, dir string) *Proc {
	p := &Proc{
		world: w, name: name, signal: make(chan struct{}, 1), done: make(chan struct{}),
		writers: map[*socket.Writer]struct{}{}, coroutines: map[*coroutine]struct{}{}, streams: map[string]*rand.Rand{},
	}
	p.fs = newProcFS(p, dir)
	return p
}

// spawn runs a goroutine that World.Close waits for.
func (p *Proc) spawn(fn func()) {
	p.world.all.Go(func() {
		fn()
	})
}

func (p *Proc) begin(main func(env.Env)) {
	p.queue = append(p.queue, event{fn: func() { main(p) }})
	p.spawn(func() {
		p.loop()
		close(p.done)
	})
}

// Kill ends the incarnation and waits for its tasks. See World.Kill.
func (p *Proc) Kill(reason error) {
	p.Post(func() { p.die(reason) })
	<-p.done
}

// Done returns a channel that is closed when the incarnation has died and its tasks have ended.
func (p *Proc) Done() <-chan struct{} { return p.done }

// Alive reports whether the incarnation lives.
func (p *Proc) Alive() bool { return p.Reason() == nil }

// Reason is why the incarnation died, or nil.
func (p *Proc) Reason() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reason
}

// die closes the sockets and files of the process, so that its remaining code has no effect.
func (p *Proc) die(reason error) {
	if p.dead {
		return
	}
	if p.dead = true; p.listener != nil {
		p.listener.Close()
	}
	p.fs.release()
	p.mu.Lock()
	writers := p.writers
	p.reason, p.writers, p.inbox = cmp.Or(reason, errKilled), nil, nil
	p.world.died(p)
	p.mu.Unlock()
	for w := range writers {
		w.Abort()
	}
}

// exit leaves the code of a process that died under itself.
func (p *Proc) exit() { panic(unwinding{}) }

// Name implements env.Process.
func (p *Proc) Name() string { return p.name }

// Wall implements env.Process.
func (p *Proc) Wall() int64 { return time.Now().UnixNano() + p.world.clockOffset.Load() }

// Mono implements env.Process. It starts above zero, which SetDeadline reads as
// "none".
func (p *Proc) Mono() time.Duration { return time.Since(p.world.start) + time.Second }

// Rand implements env.Process.
func (p *Proc) Rand(name string) *rand.Rand {
	if r, ok := p.streams[name]; ok {
		return r
	}
	h := fnv.New128a()
	var seed [8]byte
	binary.LittleEndian.PutUint64(seed[:], p.world.cfg.Seed)
	h.Write(seed[:])
	h.Write([]byte(p.name + "\x00" + name))
	sum := h.Sum(nil)
	r := rand.New(rand.NewPCG(binary.BigEndian.Uint64(sum), binary.BigEndian.Uint64(sum[8:])))
	p.streams[name] = r
	return r
}

// Charge implements env.Process: real work takes its own time.
func (p *Proc) Charge(env.Class, int64) {}

// Memory implements env.Process.
func (p *Proc) Memory(delta int64) {
	p.memory += delta
	if limit := p.world.cfg.Memory; limit > 0 && p.memory > limit {
		p.Fatal(errMemory)
	}
}

// Probe implements env.Process: nobody asks for faults here.
func (p *Proc) Probe(env.Probe) {}

// Knob implements env.Process.
func (p *Proc) Knob(k *env.Knob) int64 {
	if v, ok := p.world.cfg.Knobs[k.Name]; ok {
		return v
	}
	return k.Default
}

// Log implements env.Process.
func (p *Proc) Log(format string, args ...any) {
	if p.world.cfg.Log != nil && !p.dead {
		p.world.cfg.Log(p.name, fmt.Sprintf(format, args...))
	}
}

// Fatal implements env.Process.
func (p *Proc) Fatal(reason error) {
	p.Log("fatal: %v", reason)
	p.die(reason)
	p.exit()
}

// FS implements env.Env.
func (p *Proc) FS() vfs.FS { return p.fs }
