package plant

import (
	"math"
	"slices"
	"sort"
	"strings"

	"simulacrum/checker/history"
)

// effort bounds one search for a shape.
type effort struct {
	// transactions is how many are searched, from the start of the history.
	transactions int
	// width is how many candidates are tried for each role after the first, the nearest first.
	width int
	// trialsPerStart bounds the excerpts with the same first transaction, which tend to fail alike.
	trialsPerStart int
}

// efforts returns the searches to make in turn. Most histories have a place among neighbors near
// their start, so the cost seldom depends on their length.
func efforts() []effort {
	return []effort{{500, 8, 2}, {math.MaxInt, 8, 2}, {math.MaxInt, math.MaxInt, math.MaxInt}}
}

// These bounds keep a search that finds nothing below a tenth of a second, plus a few passes over
// the history.
const (
	maxTrials           = 300
	baseSteps           = 1_000_000
	stepsPerTransaction = 20
)

// matcher assigns transactions to the roles of a shape, and keys to its letters, by backtracking.
type matcher struct {
	shape
	effort
	levels *Levels
	accept func(*history.History) bool

	// candidates holds, for each role, the transactions that have enough reads and writes for it.
	candidates []map[bucket][]*transaction
	chosen     []*transaction
	keys       map[rune]string

	stepsLeft, trialsLeft, trialsOfStart int
}

// bucket is what the earlier roles determine of a role's transaction. Other fields are empty.
type bucket struct{ key, session string }

// find reports whether accept accepts the excerpt of some transactions that fit a shape.
func (l *Levels) find(s shape, e effort, accept func(*history.History) bool) bool {
	txns := l.load(e.transactions)
	m := &matcher{shape: s, effort: e, levels: l, accept: accept, keys: map[rune]string{},
		stepsLeft: baseSteps + stepsPerTransaction*len(txns), trialsLeft: maxTrials}
	for _, r := range s.roles {
		if !slices.ContainsFunc(txns, func(t *transaction) bool { return s.mayPlay(r, t) }) {
			return false
		}
	}
	for i := range s.roles {
		m.candidates = append(m.candidates, s.buckets(i, txns))
	}
	for _, t := range m.candidates[0][bucket{}] {
		m.trialsOfStart = 0
		if m.try(t) {
			return true
		}
	}
	return false
}

// mayPlay reports whether a transaction can have a role, whatever the other roles are.
func (s *shape) mayPlay(r role, t *transaction) bool {
	switch {
	case len(t.reads) < len(r.reads), len(t.writes) < len(r.writes), r.only != nil && !r.only(t):
		return false
	case r.follows != anyTime && t.op.Stale, r.follows == inSession && t.session == "":
		return false
	case t.op.Outcome == history.Info && r.aborts:
		return true
	case !t.committed():
		return s.conflict && r.writes != "" && t.op.Return != history.Never
	}
	return true
}

// link returns a letter that the i-th role shares with an earlier one, or 0.
func (s *shape) link(i int) rune {
	for _, letter := range s.roles[i].writes + s.roles[i].reads {
		if slices.ContainsFunc(s.roles[:i], func(r role) bool { return strings.ContainsRune(r.reads+r.writes, letter) }) {
			return letter
		}
	}
	return 0
}

// buckets returns the candidates for the i-th role.
func (s *shape) buckets(i int, txns []*transaction) map[bucket][]*transaction {
	r, link, all := s.roles[i], s.link(i), map[bucket][]*transaction{}
	for _, t := range txns {
		if !s.mayPlay(r, t) {
			continue
		}
		keys := []string{""}
		if strings.ContainsRune(r.writes, link) {
			keys = t.writes
		} else if link != 0 {
			keys = t.reads
		}
		for _, key := range keys {
			b := r.bucket(key, t)
			if list := all[b]; len(list) == 0 || list[len(list)-1] != t {
				all[b] = append(list, t)
			}
		}
	}
	return all
}

func (r role) bucket(key string, ofSession *transaction) bucket {
	if r.follows == inSession {
		return bucket{key, ofSession.session}
	}
	return bucket{key: key}
}

func (m *matcher) exhausted() bool {
	return m.stepsLeft <= 0 || m.trialsLeft <= 0 || m.trialsOfStart >= m.trialsPerStart
}

// try assigns the next role to t, and reports whether the remaining roles can then be filled.
func (m *matcher) try(t *transaction) bool {
	m.stepsLeft--
	r := m.roles[len(m.chosen)]
	if m.exhausted() || !m.fitsChosen(r, t) {
		return false
	}
	m.chosen = append(m.chosen, t)
	found := m.bind(r, t, r.writes+r.reads)
	m.chosen = m.chosen[:len(m.chosen)-1]
	return found
}

// fitsChosen reports whether t can have a role beside the transactions of the earlier roles.
func (m *matcher) fitsChosen(r role, t *transaction) bool {
	for i, other := range m.chosen {
		switch {
		case other == t, !other.committed() && !t.committed(), r.concurrent && !t.overlaps(other):
			return false
		case slices.Contains(r.sees, i) && t.precedes(other): // no system reads the future
			return false
		case m.disjoint && slices.ContainsFunc(t.writes, func(key string) bool { return slices.Contains(other.writes, key) }):
			return false
		}
	}
	if r.follows == anyTime {
		return true
	}
	previous := m.chosen[len(m.chosen)-1]
	sameSession := t.session != "" && t.session == previous.session
	return !previous.op.Stale && sameSession == (r.follows == inSession)
}

// bind chooses keys of t for the given letters of its role, and continues with the next role.
func (m *matcher) bind(r role, t *transaction, letters string) bool {
	if letters == "" {
		return m.extend()
	}
	letter, rest := rune(letters[0]), letters[1:]
	if key, bound := m.keys[letter]; bound {
		return m.accesses(r, t, letter, key) && m.bind(r, t, rest)
	}
	keys := t.reads
	if strings.ContainsRune(r.writes, letter) {
		keys = t.writes
	}
	for _, key := range keys {
		if m.exhausted() {
			break
		}
		if m.isBound(key) || !m.accesses(r, t, letter, key) {
			continue
		}
		m.keys[letter] = key
		found := m.bind(r, t, rest)
		delete(m.keys, letter)
		if found {
			return true
		}
	}
	return false
}

func (m *matcher) isBound(key string) bool {
	return strings.ContainsFunc("xyz", func(letter rune) bool {
		other, bound := m.keys[letter]
		return bound && other == key
	})
}

// accesses reports whether t does to a key what its role does to a letter.
func (m *matcher) accesses(r role, t *transaction, letter rune, key string) bool {
	const keysPerStep = 16 // comparing that many costs about as much as trying a candidate
	m.stepsLeft -= 1 + len(t.steps)/keysPerStep
	reads := 0
	for _, read := range t.reads {
		if read == key {
			reads++
		}
	}
	if reads < strings.Count(r.reads, string(letter)) {
		return false
	}
	if strings.ContainsRune(r.writes, letter) {
		return slices.Contains(t.writes, key)
	}
	// Another role writes this key.
	return !m.disjoint || !slices.Contains(t.writes, key)
}

// extend tries the candidates for the next role, or the excerpt if all roles are filled.
func (m *matcher) extend() bool {
	i := len(m.chosen)
	if i == len(m.roles) {
		return m.trial()
	}
	r, previous := m.roles[i], m.chosen[i-1]
	list := m.candidates[i][r.bucket(m.keys[m.link(i)], previous)]
	after := func(time int64) int {
		return sort.Search(len(list), func(j int) bool { return list[j].op.Call > time })
	}
	if r.follows != anyTime {
		list = list[after(previous.op.Return):]
	}
	middle := after(previous.op.Call)
	for d := 0; d < min(m.width, len(list)) && !m.exhausted(); d++ {
		for _, j := range [...]int{middle + d, middle - d - 1} {
			if 0 <= j && j < len(list) && m.try(list[j]) {
				return true
			}
		}
	}
	return false
}

func (m *matcher) trial() bool {
	for _, t := range m.chosen {
		// A transaction that failed on its own was not aborted because of the others.
		if m.conflict && !t.committed() && !slices.ContainsFunc(m.chosen, t.overlaps) {
			return false
		}
	}
	m.trialsLeft--
	m.trialsOfStart++
	return m.accept(m.levels.excerpt(m.roles, m.chosen))
}
