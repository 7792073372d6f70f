package guest

import "sync" //determinism:ok an entry depends only on its key and on the program

// programFrames describes each stack frame of a program once for all its processes. It reads the
// image, so that a process that overwrites its line table cannot affect another.
type programFrames struct {
	image     *image
	described sync.Map // describedFrame by frameKey
}

type frameKey struct{ header, funcData, pc uint64 }

// describe returns the description of a return address. If p is nil, it reads the memory of t.
func (p *programFrames) describe(t lineTable, pc uint64) (f describedFrame) {
	key := frameKey{t.header, t.funcData, pc}
	if p != nil {
		if known, ok := p.described.Load(key); ok {
			return known.(describedFrame)
		}
		t.memory = p.image.data()
	}
	f.calls, f.size, f.ok = t.frames(pc)
	if p != nil && f.ok { // the number of invalid addresses has no bound
		p.described.Store(key, f)
	}
	return f
}
