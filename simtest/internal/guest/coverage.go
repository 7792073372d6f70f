package guest

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// Coverage collects which blocks the programs of one simulation execute, if they were built with
// go build -cover. Its zero value is ready for Config.Coverage.
type Coverage struct {
	packages map[string]*PackageCoverage // by hash
	running  []*guest
}

// PackageCoverage is the coverage of one version of a package.
type PackageCoverage struct {
	// Hash identifies the package and its blocks.
	Hash string
	// Blocks are the lines of a Go coverage profile without their counts.
	Blocks []string
	// Executed has bit i%8 of byte i/8 set if block i was executed.
	Executed []byte

	firstBlock []int // of each function, and then the number of blocks
}

// Packages returns the coverage so far, sorted by hash. It does not change the run.
func (c *Coverage) Packages() (all []*PackageCoverage) {
	for _, g := range c.running {
		g.coverage.collect()
	}
	for _, hash := range slices.Sorted(maps.Keys(c.packages)) {
		all = append(all, c.packages[hash])
	}
	return all
}

// coverageCounters locates the counters of one process.
type coverageCounters struct {
	memory   api.Memory
	from, to uint64
	packages []*PackageCoverage // in the order of registration
}

// Offsets in internal/coverage.MetaSymbolHeader, which begins the metadata of a package.
const metaHash, metaHashEnd, metaFuncCount, metaHeaderSize = 16, 32, 40, 44

// cover(*metadata, size, first counter, end of the counters) registers a package.
func cover(g *guest, m api.Memory, a []uint64) errno {
	c := g.cfg.Coverage
	if c == nil {
		return 0
	}
	meta := view(m, a[0], a[1])
	hash := hex.EncodeToString(meta[metaHash:metaHashEnd])
	if c.packages[hash] == nil {
		if c.packages == nil {
			c.packages = map[string]*PackageCoverage{}
		}
		c.packages[hash] = parseCoverageMeta(hash, meta)
	}
	if g.coverage.memory == nil {
		g.coverage, c.running = coverageCounters{memory: m, from: a[2], to: a[3]}, append(c.running, g)
	}
	g.coverage.packages = append(g.coverage.packages, c.packages[hash])
	return 0
}

// parseCoverageMeta decodes the metadata that the compiler writes for a package: a header, the
// offset of each function, a string table, and the functions with their blocks.
func parseCoverageMeta(hash string, meta []byte) *PackageCoverage {
	funcs := int(binary.LittleEndian.Uint32(meta[metaFuncCount:]))
	in := meta[metaHeaderSize+4*funcs:]
	next := func() uint64 {
		v, n := binary.Uvarint(in)
		in = in[n:]
		return v
	}
	var texts []string
	for range next() {
		n := next()
		texts, in = append(texts, string(in[:n])), in[n:]
	}
	p := &PackageCoverage{Hash: hash, firstBlock: []int{0}}
	for i := range funcs {
		in = meta[binary.LittleEndian.Uint32(meta[metaHeaderSize+4*i:]):]
		blocks, _, file := next(), next(), texts[next()]
		for range blocks {
			p.Blocks = append(p.Blocks, fmt.Sprintf("%s:%d.%d,%d.%d %d", file, next(), next(), next(), next(), next()))
		}
		p.firstBlock = append(p.firstBlock, len(p.Blocks))
	}
	p.Executed = make([]byte, (len(p.Blocks)+7)/8)
	return p
}

// collect adds the counters to their packages. A function that has run has stored the number of its
// counters, its package (from 1) and its index before the counters. All other words are zero.
func (c *coverageCounters) collect() {
	const headerWords = 3
	memory := view(c.memory, c.from, c.to-c.from)
	words := len(memory) / 4
	word := func(i int) int { return int(binary.LittleEndian.Uint32(memory[4*i:])) }
	for at := 0; at+headerWords <= words; at++ {
		n, pkg, fn := word(at), word(at+1)-1, word(at+2)
		if n == 0 {
			continue
		}
		counters := at + headerWords
		if at = counters + n - 1; at >= words || pkg < 0 || pkg >= len(c.packages) {
			continue
		}
		p := c.packages[pkg]
		if fn+1 >= len(p.firstBlock) || p.firstBlock[fn+1]-p.firstBlock[fn] != n {
			continue // the program has overwritten the counters
		}
		for i := range n {
			if block := p.firstBlock[fn] + i; word(counters+i) != 0 {
				p.Executed[block/8] |= 1 << (block % 8)
			}
		}
	}
}

// endCoverage collects the counters of a process whose memory is about to be freed.
func (g *guest) endCoverage() {
	if g.coverage.memory != nil {
		g.coverage.collect()
		c := g.cfg.Coverage
		g.coverage, c.running = coverageCounters{}, slices.DeleteFunc(c.running, func(o *guest) bool { return o == g })
	}
}
