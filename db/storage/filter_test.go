package storage

import (
	"testing"

	"simulacrum/sim/env"
)

// loadEvenKeys writes the even keys below 2n as three overlapping runs.
func loadEvenKeys(t *testing.T, task env.Task, e *Engine, n int) {
	for run := range 3 {
		var b Batch
		for i := run; i < n; i += 3 {
			b.Put(append(numberedKey(2*i), "/version"...), numberedValue(i))
		}
		e.Commit(&b, false, nil)
		if run == 0 {
			must(t, e.Compact(task))
		}
		must(t, e.Flush(task))
	}
}

func keyPrefix([]byte) int { return len(numberedKey(0)) }

func TestFiltersSaveBlockReads(t *testing.T) {
	const keys = 3000
	get := func(e *Engine, n int) (bool, error) {
		_, ok, err := e.Get(append(numberedKey(n), "/version"...))
		return ok, err
	}
	front := func(e *Engine, n int) (bool, error) {
		_, _, ok, err := e.Front(numberedKey(n), append(numberedKey(n), 0xff))
		return ok, err
	}
	for _, c := range []struct {
		name   string
		prefix func([]byte) int
		read   func(*Engine, int) (bool, error)
	}{{"Get", nil, get}, {"Get by prefix", keyPrefix, get}, {"Front by prefix", keyPrefix, front}} {
		var blockReads [2]int64
		for i, knobs := range []map[string]int64{{"storage.filter.bits": 0}, nil} {
			w := newWorld(t, 1, knobs)
			w.prefix = c.prefix
			w.run(func(task env.Task) {
				e := w.open(task)
				loadEvenKeys(t, task, e, keys)
				for n := range 2 * keys {
					before := e.Stats().BlockReads
					if ok, err := c.read(e, n); err != nil || ok != (n%2 == 0) {
						t.Fatalf("%s of key %d: %t, %v", c.name, n, ok, err)
					}
					blockReads[i] += int64(n%2) * (e.Stats().BlockReads - before)
				}
			})
		}
		t.Logf("%s: %d block reads for absent keys without filters, %d with", c.name, blockReads[0], blockReads[1])
		if blockReads[0] < keys || blockReads[1]*10 > blockReads[0] {
			t.Errorf("%s: filters save less than 90%%", c.name)
		}
	}
}

// Tables describe themselves, so the options may change between two starts.
func TestOptionsChangeBetweenStarts(t *testing.T) {
	w := newWorld(t, 1, map[string]int64{"storage.compression": 1})
	w.run(func(task env.Task) { loadEvenKeys(t, task, w.open(task), 300) })
	w.crash(true)
	w.prefix = keyPrefix
	w.run(func(task env.Task) {
		e := w.open(task)
		e.limits.compression, e.limits.filterBits = false, 0
		for range 2 {
			for n := range 300 {
				if _, ok, err := e.Get(append(numberedKey(2*n), "/version"...)); !ok || err != nil {
					t.Fatalf("key %d: %t, %v", 2*n, ok, err)
				}
			}
			must(t, e.Compact(task))
		}
	})
}
