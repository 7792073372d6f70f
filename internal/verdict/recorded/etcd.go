package recorded

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Each response of etcd names its revision, so the state at every revision follows from the acknowledged
// writes without a search. A revision that none of them owns belongs to a write of unknown outcome, or to the
// end of a lease. judgeRevisions checks that revisions follow real time. Together, both decide linearizability.

// keyVersion is the state of a key from a revision on.
type keyVersion struct {
	revision int64
	deleted  bool
	value    history.Value // None if only a read without values has shown the version
	lease    int64         // -1 if that is unknown
	number   int64         // etcd's version of the key, or 0 if that is unknown
	op       *history.Op   // which wrote or showed it; nil before the first
}

// etcdKey holds all that is known of one key.
type etcdKey struct {
	byRevision map[int64]*keyVersion
	versions   []*keyVersion // sorted, once all are known
	// Operations of unknown outcome may have put these values, or deleted the key.
	mayPut    []history.Value
	mayDelete bool
}

type etcdStore struct {
	incomplete bool // any revision without an owner may have changed any key
	keys       map[string]*etcdKey
	names      []string // sorted
	owners     map[int64]*history.Op
	owned      []int64         // sorted
	revoked    map[int64]int64 // by lease, the revision by which its keys are gone
	findings   []checker.Finding
}

// judgeEtcdStore checks each range, condition and deletion against the state at its revision. It returns
// nothing for a history without revisions.
func judgeEtcdStore(h *history.History, o Options) []checker.Verdict {
	s := &etcdStore{incomplete: o.Incomplete || o.initial != nil, keys: map[string]*etcdKey{}, owners: map[int64]*history.Op{}, revoked: map[int64]int64{}}
	var answered []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Etcd != nil && op.Outcome != history.Fail {
			if s.addWrites(op); op.Etcd.Revision > 0 {
				answered = append(answered, op)
			}
		}
	}
	if len(answered) == 0 {
		return nil
	}
	for _, op := range answered {
		s.addSightings(op)
	}
	s.sort()
	for _, op := range answered {
		s.check(op)
	}
	return conclude(checker.Verdict{Check: "revision-states"}, s.findings, checker.Plural(len(answered), "response")+" agree with the keys at their revisions", "", true)
}

func (s *etcdStore) key(name string) *etcdKey {
	if s.keys[name] == nil {
		s.keys[name] = &etcdKey{byRevision: map[int64]*keyVersion{1: {revision: 1, deleted: true}}}
	}
	return s.keys[name]
}

func (s *etcdStore) report(key string, op *history.Op, v *keyVersion, format string, args ...any) {
	ops := []*history.Op{op}
	if v != nil && v.op != nil && v.op != op {
		ops = append(ops, v.op)
	}
	s.findings = append(s.findings, finding(key, fmt.Sprintf(format, args...), ops...))
}

func changesKey(step history.EtcdStep) bool {
	return step.F == history.Write || step.F == history.Delete && step.Count > 0
}

func (s *etcdStore) addWrites(op *history.Op) {
	r := op.Etcd
	if r.Revoked != 0 && r.Revision > 0 {
		s.revoked[r.Revoked] = min(cmp.Or(s.revoked[r.Revoked], r.Revision), r.Revision)
	}
	owns := r.Revision > 0 && slices.ContainsFunc(r.Steps, changesKey)
	if owns {
		s.owners[r.Revision] = op
	}
	for _, step := range r.Steps {
		switch k := s.key(step.Key); {
		case step.F == history.Scan, step.F == history.Delete && step.Count == 0 && r.Revision > 0:
		case owns:
			k.byRevision[r.Revision] = &keyVersion{revision: r.Revision, deleted: step.F == history.Delete, value: step.Value, lease: step.Lease, op: op}
		case step.F == history.Write:
			k.mayPut = append(k.mayPut, step.Value)
		default:
			k.mayDelete = true
		}
	}
}

// addSightings records the versions that an operation has seen, and that no acknowledged write has made.
func (s *etcdStore) addSightings(op *history.Op) {
	var rows []history.EtcdRow
	for _, c := range op.Etcd.Conditions {
		if s.key(c.Key); !op.Etcd.Failed && c.Version == 0 {
			rows = append(rows, history.EtcdRow{Key: c.Key, Revision: c.Revision})
		}
	}
	for _, step := range op.Etcd.Steps {
		rows = append(rows, step.Rows...)
	}
	for _, row := range rows {
		k := s.key(row.Key)
		explained := s.incomplete || slices.ContainsFunc(k.mayPut, func(v history.Value) bool { return row.Value.IsNone() || v.Equal(row.Value) })
		switch v := k.byRevision[row.Revision]; {
		case row.Revision <= 1 || s.owners[row.Revision] != nil || !explained: // checkPresent reports what is wrong
		case v == nil:
			k.byRevision[row.Revision] = &keyVersion{revision: row.Revision, value: row.Value, lease: -1, op: op}
		case v.value.IsNone():
			v.value = row.Value
		}
	}
}

// sort orders the versions of each key, and numbers those whose predecessors are all known.
func (s *etcdStore) sort() {
	s.names, s.owned = slices.Sorted(maps.Keys(s.keys)), slices.Sorted(maps.Keys(s.owners))
	for _, name := range s.names {
		k := s.keys[name]
		k.versions = slices.SortedFunc(maps.Values(k.byRevision), func(a, b *keyVersion) int { return cmp.Compare(a.revision, b.revision) })
		for i, v := range k.versions[1:] {
			if before := k.versions[i]; !v.deleted && (before.deleted || before.number > 0) && s.isCertain(k, before, v.revision-1) {
				v.number = before.number + 1
			}
		}
	}
}

// at returns the latest known version of a key at a revision.
func (k *etcdKey) at(revision int64) *keyVersion {
	return k.versions[max(sort.Search(len(k.versions), func(i int) bool { return k.versions[i].revision > revision }), 1)-1]
}

// hasUnowned reports whether some revision after a version and up to the given one has no owner.
func (s *etcdStore) hasUnowned(v *keyVersion, revision int64) bool {
	from, _ := slices.BinarySearch(s.owned, v.revision+1)
	to, _ := slices.BinarySearch(s.owned, revision+1)
	return int64(to-from) < revision-v.revision
}

// mayBeGone reports whether a key with the latest known version v can be missing at a revision.
func (s *etcdStore) mayBeGone(k *etcdKey, v *keyVersion, revision int64) bool {
	return v.deleted || (k.mayDelete || v.lease != 0 || s.incomplete) && s.hasUnowned(v, revision) || s.mayBePut(k, v, revision-1)
}

// mayBePut reports whether an unknown put can have followed v by a revision. Its lease may then have ended.
func (s *etcdStore) mayBePut(k *etcdKey, v *keyVersion, revision int64) bool {
	return (k.mayPut != nil || s.incomplete) && s.hasUnowned(v, revision)
}

// isCertain reports whether v is still the state of its key at a revision.
func (s *etcdStore) isCertain(k *etcdKey, v *keyVersion, revision int64) bool {
	return !s.mayBePut(k, v, revision) && (v.deleted || !s.mayBeGone(k, v, revision))
}

func (s *etcdStore) check(op *history.Op) {
	r := op.Etcd
	before := r.Revision // the revision that the request has read
	if s.owners[r.Revision] == op {
		before--
	} else if slices.ContainsFunc(r.Steps, func(step history.EtcdStep) bool { return step.F == history.Delete && step.Count < 0 }) {
		for _, step := range r.Steps { // it may own its revision, so only the state after it is known
			if step.F == history.Delete {
				s.checkAbsent(op, step.Key, r.Revision)
			}
		}
		return
	}
	s.checkConditions(op, before)
	written := map[string]bool{}
	for _, step := range r.Steps {
		revisionOf := func(key string) int64 {
			if written[key] {
				return cmp.Or(step.At, r.Revision)
			}
			return cmp.Or(step.At, before)
		}
		switch {
		case step.F == history.Scan:
			s.checkRange(op, step, revisionOf)
			continue
		case step.F == history.Write, written[step.Key]:
		case step.Count == 0:
			s.checkAbsent(op, step.Key, before)
		case step.Count > 0:
			s.checkPresent(op, history.EtcdRow{Key: step.Key}, before)
		}
		written[step.Key] = true
	}
}

func (s *etcdStore) checkConditions(op *history.Op, revision int64) {
	var last *keyVersion
	for _, c := range op.Etcd.Conditions {
		k := s.keys[c.Key]
		last = k.at(revision)
		holds := last.deleted && c.Revision+c.Version == 0 || !last.deleted && (c.Version == 0 && c.Revision == last.revision || c.Version > 0 && c.Version == last.number)
		switch {
		case op.Etcd.Failed && !(holds && s.isCertain(k, last, revision)):
			return
		case op.Etcd.Failed:
		case c.Version > 0:
			s.checkPresent(op, history.EtcdRow{Key: c.Key, Version: c.Version}, revision)
		case c.Revision > 0:
			s.checkPresent(op, history.EtcdRow{Key: c.Key, Revision: c.Revision}, revision)
		default:
			s.checkAbsent(op, c.Key, revision)
		}
	}
	if n := len(op.Etcd.Conditions); op.Etcd.Failed && n > 0 {
		s.report(op.Etcd.Conditions[n-1].Key, op, last, "a transaction failed, although its conditions held at revision %d.", revision)
	}
}

func (s *etcdStore) checkRange(op *history.Op, step history.EtcdStep, revisionOf func(key string) int64) {
	returned := map[string]bool{}
	for _, row := range step.Rows {
		returned[row.Key] = true
		s.checkPresent(op, row, revisionOf(row.Key))
	}
	isCut := step.Limit > 0 && int64(len(step.Rows)) >= step.Limit
	var atLeast, atMost int64
	from, _ := slices.BinarySearch(s.names, step.Key)
	for _, name := range s.names[from:] {
		if name != step.Key && name >= step.End && step.End != "\x00" {
			break
		}
		k, revision := s.keys[name], revisionOf(name)
		switch v := k.at(revision); {
		case returned[name]:
			atLeast++
			atMost++
		case !isCut || name < step.Rows[len(step.Rows)-1].Key:
			s.checkAbsent(op, name, revision)
		case !s.mayBeGone(k, v, revision):
			atLeast++
			atMost++
		case !v.deleted || s.mayBePut(k, v, revision):
			atMost++
		}
	}
	if step.Count >= 0 && (step.Count < atLeast || step.Count > atMost && !s.incomplete) {
		s.report(step.Key, op, nil, "a range counts %d keys, but has %d to %d.", step.Count, atLeast, atMost)
	}
}

func (s *etcdStore) checkAbsent(op *history.Op, key string, revision int64) {
	k := s.keys[key]
	if v := k.at(revision); !s.mayBeGone(k, v, revision) {
		s.report(key, op, v, "the key is missing at revision %d, although revision %d has put it.", revision, v.revision)
	}
}

// checkPresent checks a key that an operation has found at a revision.
func (s *etcdStore) checkPresent(op *history.Op, row history.EtcdRow, revision int64) {
	k := s.keys[row.Key]
	switch v := k.at(revision); {
	case row.Revision == 0 && s.mayBePut(k, v, revision):
	case v.deleted:
		s.report(row.Key, op, v, "the key was found at revision %d, at which it did not exist.", revision)
	case row.Revision != 0 && row.Revision != v.revision:
		s.report(row.Key, op, v, "at revision %d, the key was found with the revision %d, and not %d.", revision, row.Revision, v.revision)
	case !row.Value.IsNone() && !row.Value.Equal(v.value):
		s.report(row.Key, op, v, "at revision %d, the key was found with the value %s, and not %s.", revision, row.Value, v.value)
	case row.Version != 0 && v.number != 0 && row.Version != v.number:
		s.report(row.Key, op, v, "at revision %d, the key was found with the version %d, and not %d.", revision, row.Version, v.number)
	case s.revoked[v.lease] > v.revision && s.revoked[v.lease] <= revision:
		s.report(row.Key, op, v, "the key was found at revision %d, after its lease had been revoked.", revision)
	}
}
