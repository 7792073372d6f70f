package layertest

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"simulacrum/db/storage"
)

func describeValue(v []byte) string {
	if v == nil {
		return "nothing"
	}
	return fmt.Sprintf("%.12q of %d bytes", bytes.TrimRight(v, "\x00"), len(v))
}

// difference describes the first key that differs from want, or returns "".
func (c *contents) difference(want *contents) string {
	for key, v := range c {
		if (v == nil) != (want[key] == nil) || !bytes.Equal(v, want[key]) {
			return fmt.Sprintf("key %d has %s, want %s", key, describeValue(v), describeValue(want[key]))
		}
	}
	return ""
}

// seek returns the first key with a value among from, from+step and so on within [lo, hi), or -1.
func (c *contents) seek(from, step, lo, hi int) int {
	for key := from; lo <= key && key < hi; key += step {
		if c[key] != nil {
			return key
		}
	}
	return -1
}

// scanAll returns all that r contains. It shares the values that equal those of likely, to save copies.
func (x *Engine) scanAll(r storage.Reader, likely *contents) *contents {
	it, got, previous := r.NewIter(nil, nil), &contents{}, -1
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		key, err := strconv.Atoi(string(bytes.TrimPrefix(it.Key(), []byte("k"))))
		if err != nil || key <= previous || key >= engineKeys {
			x.fail("a scan returned %q after key %d", it.Key(), previous)
			break
		}
		got[key], previous = likely[key], key
		if got[key] == nil || !bytes.Equal(got[key], it.Value()) {
			got[key] = append([]byte{}, it.Value()...)
		}
	}
	x.succeeded(it.Err())
	return got
}

func (x *Engine) openSnapshot() {
	if len(x.views) < maxViews {
		s, want, name := x.engine.NewSnapshot(), x.current(), fmt.Sprint("the snapshot after value ", x.values)
		x.log("open %s", name)
		x.views = append(x.views, view{func() { x.checkReader(name, s, want) }, s.Close})
	}
}

func (x *Engine) openIterator() {
	if len(x.views) < maxViews {
		name := fmt.Sprint("the iterator after value ", x.values)
		x.log("open %s", name)
		x.views = append(x.views, x.newIterator(name, x.engine, x.current()))
	}
}

func (x *Engine) closeView() {
	if len(x.views) > 0 {
		i := x.rng.IntN(len(x.views))
		x.views[i].check()
		x.views[i].close()
		x.views = slices.Delete(x.views, i, i+1)
	}
}

// read checks the engine and one open view. The disk is sound, so the scrubber must have found nothing.
func (x *Engine) read() {
	if x.engine.Prefetches() {
		x.engine.Prefetch(engineKey(x.drawKey()), x.rng.IntN(2) == 0)
	}
	x.checkReader("the engine", x.engine, x.current())
	if len(x.views) > 0 {
		x.views[x.rng.IntN(len(x.views))].check()
	}
	if damaged := x.engine.Damaged(); len(damaged) > 0 {
		x.fail("the engine reports a damaged block: %v", damaged[0])
	}
}

// checkReader compares a full scan, some point reads and some moves of an iterator with the model.
func (x *Engine) checkReader(name string, r storage.Reader, want *contents) {
	if d := x.scanAll(r, want).difference(want); d != "" {
		x.fail("in a scan of %s, %s", name, d)
	}
	for range 8 {
		key := x.rng.IntN(engineKeys)
		if v, ok, err := r.Get(engineKey(key)); x.succeeded(err) && (ok != (want[key] != nil) || !bytes.Equal(v, want[key])) {
			x.fail("a get of key %d from %s returned %s, want %s", key, name, describeValue(v), describeValue(want[key]))
		}
		if _, v, ok, err := r.Front(engineKey(key), append(engineKey(key), 0)); x.succeeded(err) && (ok != (want[key] != nil) || !bytes.Equal(v, want[key])) {
			x.fail("the front of key %d in %s is %s, want %s", key, name, describeValue(v), describeValue(want[key]))
		}
	}
	it := x.newIterator("an iterator of "+name, r, want)
	it.check()
	it.close()
}

// newIterator returns a bounded iterator. Each check continues from the position of the previous one.
func (x *Engine) newIterator(name string, r storage.Reader, want *contents) view {
	lo, hi := x.drawSpan()
	it, at := r.NewIter(engineKey(lo), engineKey(hi)), -1
	return view{close: it.Close, check: func() {
		for i := 0; i < 16 && x.err == nil; i++ {
			var valid bool
			var move string
			from, target := at, max(0, lo-1+x.rng.IntN(hi-lo+3))
			switch n := x.rng.IntN(12); {
			case at >= 0 && n >= 8:
				move, valid, at = "Next", it.Next(), want.seek(at+1, 1, lo, hi)
			case at >= 0 && n >= 4:
				move, valid, at = "Prev", it.Prev(), want.seek(at-1, -1, lo, hi)
			case n%4 == 0:
				move, valid, at = "First", it.First(), want.seek(lo, 1, lo, hi)
			case n%4 == 1:
				move, valid, at = "Last", it.Last(), want.seek(hi-1, -1, lo, hi)
			case n%4 == 2:
				move, valid, at = fmt.Sprint("SeekGE ", target), it.SeekGE(engineKey(target)), want.seek(max(target, lo), 1, lo, hi)
			default:
				move, valid, at = fmt.Sprint("SeekLT ", target), it.SeekLT(engineKey(target)), want.seek(min(target, hi)-1, -1, lo, hi)
			}
			if x.succeeded(it.Err()) && (valid != (at >= 0) || valid && (!bytes.Equal(it.Key(), engineKey(at)) || !bytes.Equal(it.Value(), want[at]))) {
				x.fail("%s over [%d, %d): %s from key %d reached %q (valid: %t), want key %d", name, lo, hi, move, from, it.Key(), valid, at)
			}
		}
	}}
}
