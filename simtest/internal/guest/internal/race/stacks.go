package race

const (
	// pcBits is the size of a program counter: a function's index, and 16 bits for the block.
	pcBits = 40
	// maxStacks bounds the table of stacks. Recursion can produce any number of them.
	maxStacks = 1 << 22
	// maxFrames bounds the stacks in a report.
	maxFrames = 64

	recentBits = 14
)

// stackID is an index into stackTable.sites.
type stackID uint32

const (
	emptyStack stackID = iota
	lostStack          // the table was full
)

// site is a program counter and the stack of its callers.
type site uint64

func siteOf(callers stackID, pc uint64) site { return site(callers)<<pcBits | site(pc&(1<<pcBits-1)) }

func (s site) pc() uint64       { return uint64(s) & (1<<pcBits - 1) }
func (s site) callers() stackID { return stackID(s >> pcBits) }

// stackTable interns stacks as a tree of calls, so that each recorded access has its whole stack.
type stackTable struct {
	sites  []site
	ids    map[site]stackID // looked up only
	recent [1 << recentBits]struct {
		site site
		id   stackID
	} // a cache of ids
}

func newStackTable() *stackTable {
	return &stackTable{sites: make([]site, lostStack+1), ids: map[site]stackID{}}
}

func (t *stackTable) intern(s site) stackID {
	cached := &t.recent[s*0x9e3779b97f4a7c15>>(64-recentBits)]
	if cached.site == s {
		return cached.id
	}
	id, ok := t.ids[s]
	if !ok {
		if len(t.sites) == maxStacks {
			return lostStack
		}
		id = stackID(len(t.sites))
		t.sites, t.ids[s] = append(t.sites, s), id
	}
	cached.site, cached.id = s, id
	return id
}

// Stack lists return addresses, innermost first.
type Stack struct {
	PCs []uint64
	// Truncated is set if outer calls are missing.
	Truncated bool
}

func (t *stackTable) expand(s site) (stack Stack) {
	for ; s != 0 && !stack.Truncated; s = t.sites[s.callers()] {
		stack.PCs = append(stack.PCs, s.pc())
		stack.Truncated = s.callers() == lostStack || len(stack.PCs) == maxFrames
	}
	return stack
}

// callStack mirrors the stack of a goroutine.
type callStack struct {
	frames   []frame
	interned int // the number of frames whose id is set; many calls return before one is needed
}

type frame struct {
	returnPC uint64
	depth    uint32 // in bytes
	id       stackID
}

// exit removes the frame at a depth, and the deeper ones that a recovered panic has left behind.
func (s *callStack) exit(depth uint32) {
	n := len(s.frames)
	for n > 0 && s.frames[n-1].depth >= depth {
		n--
	}
	s.frames, s.interned = s.frames[:n], min(s.interned, n)
}

// site returns the site of a program counter in the innermost function.
func (s *callStack) site(t *stackTable, pc uint64) site {
	id := emptyStack
	if s.interned > 0 {
		id = s.frames[s.interned-1].id
	}
	for ; s.interned < len(s.frames); s.interned++ {
		f := &s.frames[s.interned]
		id = t.intern(siteOf(id, f.returnPC))
		f.id = id
	}
	return siteOf(id, pc)
}
