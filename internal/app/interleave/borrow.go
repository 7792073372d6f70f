package interleave

import (
	"slices"
	"strings"
)

// Most tests create their own rows, so the requests of two tests never meet, even if they would
// deadlock on the same rows. A borrowed request is one from anywhere in the recording whose keys have
// been replaced by those of A. It reads other values than the application saw, so only the numbers of
// its rows are compared, and only a deadlock is reported.

// borrowedPartners returns the requests that lock two tables in the opposite order of a, one of each
// kind, with the keys of a.
func (s *search) borrowedPartners(a *request) (all []*request) {
	order := a.lockOrder()
	if len(order) < 2 {
		return nil
	}
	chosen := map[string]bool{}
	for _, l := range s.timelines {
		for _, b := range l.requests {
			usable := !b.txn.guarded && len(b.steps) <= maxSteps && b.txn.before.login.Database == a.txn.before.login.Database
			if usable && !chosen[b.shape] && conflictingOrders(order, b.lockOrder()) {
				chosen[b.shape] = true
				all = append(all, b.withKeysOf(a))
			}
		}
	}
	all = slices.DeleteFunc(all, func(b *request) bool { return s.tried[pairName(a, b)] })
	s.untried += max(0, len(all)-maxPartners)
	return all[:min(len(all), maxPartners)]
}

// lockOrder returns the tables in which the request's transaction locks existing rows, in order.
func (r *request) lockOrder() (tables []string) {
	for _, s := range r.txn.steps {
		if (s.Locks || s.Is(0, "update", "delete")) && len(s.Tables) > 0 && !slices.Contains(tables, s.Tables[0]) {
			tables = append(tables, s.Tables[0])
		}
	}
	return tables
}

// conflictingOrders reports whether two tables occur in both lists, in opposite orders.
func conflictingOrders(a, b []string) bool {
	var positions []int
	for _, table := range a {
		if i := slices.Index(b, table); i >= 0 {
			positions = append(positions, i)
		}
	}
	return !slices.IsSorted(positions)
}

// keyColumn is a column that is named like a key or a reference.
type keyColumn struct{ table, name string }

// keyColumnOf returns the key with which token i is compared in the statement's condition. Other
// conditions, such as one on a status, belong to the request's logic and must stay.
func (s *step) keyColumnOf(i int) (c keyColumn, ok bool) {
	name := s.columnOf(i)
	if len(s.Tables) == 0 || !strings.HasSuffix(strings.ToLower(name), "id") {
		return c, false
	}
	where := s.Index("where")
	return keyColumn{s.Tables[0], name}, where >= 0 && where < i
}

// keys returns the distinct values with which the request's conditions compare each key, in order.
func (r *request) keys() map[keyColumn][]string {
	all := map[keyColumn][]string{}
	for _, s := range r.txn.steps {
		for i := range s.Tokens {
			value, isInput := s.input(i)
			if !isInput {
				continue
			}
			if c, ok := s.keyColumnOf(i); ok && !slices.Contains(all[c], value) {
				all[c] = append(all[c], value)
			}
		}
	}
	return all
}

// withKeysOf returns the request's transaction as a borrowed request. Its n-th value of each key
// becomes the n-th of a, if a has one.
func (r *request) withKeysOf(a *request) *request {
	own, wanted := r.keys(), a.keys()
	borrowed := &request{timeline: r.timeline, index: r.index, txn: r.txn, shape: "borrowed " + r.shape, borrowed: true}
	for _, s := range r.txn.steps {
		adapted := s.withInputs(func(i int, old string) string {
			c, ok := s.keyColumnOf(i)
			n := slices.Index(own[c], old)
			if !ok || n >= len(wanted[c]) {
				return ""
			}
			return wanted[c][n]
		}).rescanned()
		adapted.borrowed = true
		borrowed.steps = append(borrowed.steps, adapted)
	}
	return borrowed
}
