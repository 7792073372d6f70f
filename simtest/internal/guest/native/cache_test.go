//go:build linux && amd64

package native

import (
	"slices"
	"testing"
)

type countingCache struct {
	entries map[string][]byte
	puts    int
}

func (c *countingCache) Get(name string) []byte { return c.entries[name] }

func (c *countingCache) Put(name string, data []byte) {
	c.entries[name] = data
	c.puts++
}

func TestCache(t *testing.T) {
	cache := &countingCache{entries: map[string][]byte{}}
	check := func(what string, module []byte, puts int) {
		want, got := &Program{module: parse(module)}, &Program{module: parse(module)}
		wantText, gotText := want.translate(len(module)), got.translateCached(module, cache)
		if !slices.Equal(gotText, wantText) || !slices.Equal(got.symbols, want.symbols) {
			t.Errorf("%s: the machine code differs", what)
		}
		if cache.puts != puts {
			t.Errorf("%s: %d translations, want %d", what, cache.puts, puts)
		}
	}
	module := start(filling(1, 2))
	check("first use", module, 1)
	check("second use", module, 1)
	check("another module", start(filling(1, 3)), 2)
	cache.entries[cacheKey(module)][0]++
	check("a damaged entry", module, 3)
}
