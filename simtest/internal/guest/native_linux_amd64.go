package guest

import (
	"errors"
	"fmt"

	"simulacrum/internal/host/filecache"
	"simulacrum/simtest/internal/guest/native"
)

// nativeEngine runs a module that package native has translated.
type nativeEngine struct {
	program *native.Program
	calls   []linkedCall // by the index of the import
	start   *image
	pool    instancePool
}

// compileNative translates a module, or finds its machine code below cacheDir if that is not "".
func compileNative(module []byte, start *image, cacheDir string) (engine, error) {
	var cache native.Cache
	if cacheDir != "" {
		cache = filecache.Dir(cacheDir + "/native")
	}
	p, err := native.CompileCached(module, cache)
	if err != nil {
		return nil, err
	}
	e := &nativeEngine{program: p, start: start}
	if err := e.link(); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return e, nil
}

// link finds the host calls, and sees that an instance can be had: a system may refuse that much address space.
func (e *nativeEngine) link() error {
	for _, i := range e.program.Imports() {
		c, err := findCall(i.Module, i.Name)
		if err != nil {
			return err
		}
		if i.Params != c.params {
			return fmt.Errorf("the program calls %s with other parameters than it has", i.Name)
		}
		e.calls = append(e.calls, c.link())
	}
	instance, err := e.program.NewInstance()
	if err != nil {
		return err
	}
	defer instance.Close()
	if e.start == nil || e.start.size > len(instance.Memory()) {
		return errNoImage
	}
	return nil
}

func (e *nativeEngine) close() error { return e.program.Close() }

// acquire returns an instance with the image in its memory: that of a series, of the pool, or a new one.
func (e *nativeEngine) acquire(s *Series) (*native.Instance, error) {
	if kept, ok := s.takeInstance().(*native.Instance); ok {
		if kept.Reset(e.program, e.start.size) == nil {
			e.start.restore(kept.Memory())
			return kept, nil
		}
		_ = kept.Close() // a new one does the same
	}
	show := e.start.show
	if s == nil {
		if idle := e.pool.get(); idle != nil {
			return idle, nil
		}
		show = e.start.showHuge
	}
	instance, err := e.program.NewInstance()
	if err != nil {
		return nil, err
	}
	if err := show(instance.Memory()); err != nil {
		e.start.fill(instance.Memory())
	}
	return instance, nil
}

// release keeps an instance for the next run of a series, or without one in the pool.
func (e *nativeEngine) release(instance *native.Instance, s *Series) {
	if s != nil && s.instance == nil {
		s.instance = instance
		return
	}
	if err := e.recycle(instance); err != nil {
		_ = instance.Close()
		return
	}
	e.pool.put(instance)
}

func (e *nativeEngine) run(g *guest) (code int, err error) {
	instance, err := e.acquire(g.cfg.Series)
	if err != nil {
		return 0, err
	}
	defer e.release(instance, g.cfg.Series)
	defer g.endMaps()
	defer g.endCoverage()
	defer g.reportSwitches()
	defer g.reportEnding()
	memory := &flatMemory{}
	g.stackPointer = instance.StackPointer
	g.muter = instance
	trap := instance.Run(func(function int, args []uint64) bool {
		memory.bytes = instance.Memory() // it may have grown
		c := &e.calls[function]
		if c.fn == nil {
			code = int(uint32(args[0]))
			return false
		}
		c.call(g, memory, args)
		g.unmuteIfDue()
		return true
	})
	memory.bytes = instance.Memory()
	if trap != nil {
		panic(trap)
	}
	return code, nil
}
