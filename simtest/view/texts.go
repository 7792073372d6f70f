package view

import (
	"encoding/binary"
	"sort"
	"sync"

	"github.com/klauspost/compress/s2"
)

// blockBytes is the size at which a block of texts is compressed.
const blockBytes = 64 << 10

// textList is an append-only list of strings, compressed in blocks. After the last add, get may be
// called concurrently.
type textList struct {
	blocks []textBlock
	open   []byte // the texts after the last block, each preceded by its length
	count  int

	mu sync.Mutex
	// cached are the texts of the block that was read last. The first has the index cachedFrom.
	cached     []string
	cachedFrom int
}

type textBlock struct {
	end  int // the index after its last text
	data []byte
}

func (l *textList) add(text string) {
	l.open = append(binary.AppendUvarint(l.open, uint64(len(text))), text...)
	if l.count++; len(l.open) >= blockBytes {
		// Encode returns a slice with the capacity of the worst case.
		//lint:ignore SA1019 Its successor would be one more library, and these blocks stay in memory.
		l.blocks = append(l.blocks, textBlock{l.count, append([]byte(nil), s2.Encode(nil, l.open)...)})
		l.open = l.open[:0]
	}
}

func (l *textList) get(i int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i < l.cachedFrom || i >= l.cachedFrom+len(l.cached) {
		l.load(sort.Search(len(l.blocks), func(b int) bool { return l.blocks[b].end > i }))
	}
	return l.cached[i-l.cachedFrom]
}

// load fills the cache from a block, or from the open texts if the index is past the last block.
func (l *textList) load(block int) {
	data := l.open
	if block < len(l.blocks) {
		var err error
		if data, err = s2.Decode(nil, l.blocks[block].data); err != nil {
			panic("view: a block in memory is corrupt: " + err.Error())
		}
	}
	if l.cached, l.cachedFrom = l.cached[:0], 0; block > 0 {
		l.cachedFrom = l.blocks[block-1].end
	}
	for all, at := string(data), 0; at < len(all); {
		size, n := binary.Uvarint(data[at:])
		at += n + int(size)
		l.cached = append(l.cached, all[at-int(size):at])
	}
}
