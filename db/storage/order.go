package storage

import "bytes"

// sourceOrder keeps the sources of a forward merge sorted by their current keys, and sources with
// equal keys from newest to oldest. Consecutive keys mostly come from one source, so a step costs
// one comparison with the runner-up instead of one with every source.
type sourceOrder struct {
	srcs []source // newest first
	curs []*entry // srcs[i].cur()

	end    []byte // exclusive bound of the keys; nil if there is none
	sorted []int  // indexes of the sources that have a key before end
	tied   int    // how many of sorted were at the key that least returned
	broken bool   // a source has returned an error
}

func (o *sourceOrder) add(s source) {
	o.srcs, o.curs = append(o.srcs, s), append(o.curs, s.cur())
}

// sortAll sorts the sources after any of them have moved.
func (o *sourceOrder) sortAll() {
	o.sorted, o.broken = o.sorted[:0], false
	for n := range o.srcs {
		o.sorted = append(o.sorted, n)
	}
	o.tied = len(o.sorted)
	o.sortTied()
}

// least returns the least key and the indexes of the sources that are at it, newest first. There
// are none at the end. The caller may advance those sources, and must then call sortTied.
func (o *sourceOrder) least() (key []byte, at []int) {
	if o.tied = 0; len(o.sorted) == 0 {
		return nil, nil
	}
	key, o.tied = o.curs[o.sorted[0]].key, 1
	for o.tied < len(o.sorted) && bytes.Equal(o.curs[o.sorted[o.tied]].key, key) {
		o.tied++
	}
	return key, o.sorted[:o.tied]
}

// sortTied restores the order after the sources that least returned have moved.
func (o *sourceOrder) sortTied() {
	for j := o.tied - 1; j >= 0; j-- {
		o.sink(j)
	}
	o.tied = 0
}

// sink moves sorted[j] to its place among the later sources, or removes it if it is exhausted.
func (o *sourceOrder) sink(j int) {
	s := o.sorted
	n := s[j]
	c := o.curs[n]
	if !c.ok || o.end != nil && bytes.Compare(c.key, o.end) >= 0 {
		o.broken = o.broken || !c.ok && o.srcs[n].err() != nil
		o.sorted = append(s[:j], s[j+1:]...)
		return
	}
	for ; j+1 < len(s); j++ {
		if d := bytes.Compare(c.key, o.curs[s[j+1]].key); d < 0 || d == 0 && n < s[j+1] {
			break
		}
		s[j] = s[j+1]
	}
	s[j] = n
}

// err returns the error of the newest source that has one.
func (o *sourceOrder) err() error {
	for n, c := range o.curs {
		if !c.ok {
			if err := o.srcs[n].err(); err != nil {
				return err
			}
		}
	}
	return nil
}
