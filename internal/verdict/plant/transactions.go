package plant

import (
	"cmp"
	"slices"

	"simulacrum/checker/history"
)

// WrongTotal adds 1 to a balance in a read of all accounts. If totalKnown is false, the first such
// read defines the total, so there must be a second. The read must follow a transfer that moves money.
func WrongTotal(totalKnown bool) Anomaly {
	needs := "a successful read of all accounts after a committed transfer that moves money"
	if !totalKnown {
		needs += ", and either a second read or -total"
	}
	return Anomaly{name: "a wrong total", needs: needs, places: func(x *Index, _ Scope) []place {
		firstTransfer := map[string]int64{} // its call, by account
		for _, k := range x.keys {
			for _, w := range k.writes {
				if call, ok := firstTransfer[k.name]; (!ok || w.op.Call < call) && w.isAcknowledged() && changesBalance(w.op, k.name) {
					firstTransfer[k.name] = w.op.Call
				}
			}
		}
		// Accounts start with money, so a balance shows an unrecorded transfer only if it has changed.
		testsTransfer := func(r *read) bool {
			call, ok := firstTransfer[r.key.name]
			return ok && call <= r.op.Return || !r.value.Equal(r.key.reads[0].value)
		}
		audits := filter(x.readsByOp(), func(reads []*read) bool { return len(reads) >= len(x.keys) })
		if !totalKnown && len(audits) < 2 {
			return nil
		}
		audits = filter(audits, func(reads []*read) bool { return slices.ContainsFunc(reads, testsTransfer) })
		return spread(audits, func(reads []*read) place {
			n, _ := reads[0].value.Int()
			return place{apply: func(d *draft) { d.answer(reads[0], history.Int(n+1)) }}
		})
	}}
}

// changesBalance reports whether an operation overwrites an account, or increments it by a net amount.
func changesBalance(op *history.Op, account string) bool {
	var net int64
	for _, a := range op.Actions {
		if a.Key != account || !a.F.Writes() {
			continue
		}
		amount, known := a.Arg.Int()
		if a.F != history.Increment || !known {
			return true
		}
		net += amount
	}
	return net != 0
}

// InvalidBalance replaces a balance by a list.
func InvalidBalance() Anomaly {
	return Anomaly{name: "an invalid balance", needs: "a successful read", places: func(x *Index, _ Scope) []place {
		return spread(x.reads, func(r *read) place {
			return place{apply: func(d *draft) { d.answer(r, history.List(0)) }}
		})
	}}
}

// LongFork makes transactions disagree on the order of writes: each sees one key and misses the
// next, around a cycle of keys.
func LongFork() Anomaly {
	return Anomaly{name: "a long fork", needs: "two transactions that read the same two written keys", places: func(x *Index, _ Scope) []place {
		cycle := x.readCycle()
		if cycle == nil {
			return nil
		}
		return []place{{apply: func(d *draft) {
			for i := 0; i < len(cycle); i += 2 {
				seen := cycle[i].value
				if writes := cycle[i].key.writes; len(writes) > 0 {
					seen = writes[0].value
				} else if seen.IsAbsent() {
					seen = history.Int(unwritten)
				}
				d.answer(cycle[i], seen)
				d.answer(cycle[i+1], history.NoKey())
			}
		}}}
	}}
}

// readCycle returns a cycle in the bipartite graph whose edges are the reads of written keys by
// transactions, or nil. The reads at 2i and 2i+1 belong to one transaction.
func (x *Index) readCycle() []*read {
	type node struct {
		key *key
		op  *history.Op
	}
	edges := map[node][]*read{}
	for _, k := range x.keys {
		if !slices.ContainsFunc(k.reads, (*read).testsWrite) {
			continue
		}
		for i, r := range k.reads {
			if r.op.Outcome == history.OK && !r.afterOwnWrite && (i == 0 || k.reads[i-1].op != r.op) {
				edges[node{key: k}] = append(edges[node{key: k}], r)
				edges[node{op: r.op}] = append(edges[node{op: r.op}], r)
			}
		}
	}
	// In a depth-first search of an undirected graph, the first node that is met twice is on the path.
	depth := map[node]int{}
	var visit func(n node, path []*read) []*read
	visit = func(n node, path []*read) []*read {
		if at, met := depth[n]; met && n.key != nil {
			return path[at:]
		} else if met {
			return slices.Concat(path[at+1:], path[at:at+1])
		}
		depth[n] = len(path)
		for _, r := range edges[n] {
			if len(path) > 0 && r == path[len(path)-1] {
				continue
			}
			next := node{key: r.key}
			if n.key != nil {
				next = node{op: r.op}
			}
			if cycle := visit(next, append(path, r)); cycle != nil {
				return cycle
			}
		}
		return nil
	}
	for _, k := range x.keys {
		if _, met := depth[node{key: k}]; met {
			continue
		}
		if cycle := visit(node{key: k}, nil); cycle != nil {
			return cycle
		}
	}
	return nil
}

// SecondInsert makes a transaction miss a row and insert it again (G2).
func SecondInsert() Anomaly {
	return Anomaly{name: "a second insert into a group", needs: "a transaction that reads a group into which another inserts", places: func(x *Index, _ Scope) []place {
		reads := filter(x.reads, func(r *read) bool { return r.key.firstWrite != nil && r.key.firstWrite.op != r.op && r.testsWrite() })
		return spread(reads, func(r *read) place {
			return place{apply: func(d *draft) { d.edit(r.index).Actions = r.key.firstWrite.op.Actions }}
		})
	}}
}

// RepeatedWrite makes two transactions write the same value, as after a lost update.
func RepeatedWrite() Anomaly {
	return Anomaly{name: "a value that was written twice", needs: "two acknowledged writes", places: func(x *Index, _ Scope) []place {
		writes := x.actions(func(op *history.Op, a *history.Action) bool {
			return op.Outcome == history.OK && a.F.Writes() && a.Arg.Kind() == history.IntKind
		})
		if len(writes) < 2 {
			return nil
		}
		first, second := writes[0], writes[1]
		return []place{{apply: func(d *draft) { d.edit(second.index).Actions[second.action] = first.op.Actions[first.action] }}}
	}}
}

const reordered = "a later write without an earlier one"

// MissingEarlierKey hides a key from a transaction that sees a later key of the same family, which
// the same gateway wrote after it. parse is that of txn.Sequential.
func MissingEarlierKey(parse func(key string) (family string, position int, ok bool)) Anomaly {
	ordered := func(a, b *read) bool {
		first, second := a.key.firstWrite.op, b.key.firstWrite.op
		_, from, _ := parse(a.key.name)
		_, to, _ := parse(b.key.name)
		// Clients share a family, so a delayed write can follow that of a later position.
		return from < to && first.Return < second.Call && first.Gateway == second.Gateway
	}
	return Anomaly{name: reordered, needs: "a read of two keys that one gateway wrote in sequence", places: func(x *Index, _ Scope) []place {
		for _, reads := range x.readsByOp() {
			families := map[string][]*read{}
			for _, r := range reads {
				family, _, ok := parse(r.key.name)
				if !ok || r.key.firstWrite == nil || !r.testsWrite() {
					continue
				}
				for _, other := range families[family] {
					early, late := r, other
					if ordered(late, early) {
						early, late = late, early
					}
					if ordered(early, late) {
						return []place{{apply: func(d *draft) {
							d.answer(early, history.NoKey())
							d.answer(late, late.key.firstWrite.value)
						}}}
					}
				}
				families[family] = append(families[family], r)
			}
		}
		return nil
	}}
}

// MissingEarlierSubkey does the same in a read whose rows are subkeys, the latest first.
func MissingEarlierSubkey() Anomaly {
	return Anomaly{name: reordered, needs: "a successful read of two subkeys of a written key", places: func(x *Index, _ Scope) []place {
		reads := filter(x.readsOfWrites(), func(r *read) bool { return len(r.value.Rows()) > 1 })
		return spread(reads, func(r *read) place {
			rows := slices.Clone(r.value.Rows())
			rows[0].Value, rows[1].Value = history.Int(unwritten), history.NoKey()
			return place{func(d *draft) { d.answer(r, history.Rows(rows...)) }, r}
		})
	}}
}

// MissingEarlierElement does the same in a read of a set.
func MissingEarlierElement() Anomaly {
	return Anomaly{name: reordered, needs: "two writes in sequence, and a successful read after them", places: func(x *Index, _ Scope) []place {
		for _, k := range x.keys {
			if k.firstWrite == nil || len(k.reads) == 0 {
				continue
			}
			early := slices.MinFunc(k.writes, func(a, b *write) int { return cmp.Compare(a.op.End(), b.op.End()) })
			r := slices.MaxFunc(k.reads, func(a, b *read) int { return cmp.Compare(a.op.Return, b.op.Return) })
			for _, late := range k.writes {
				if early.op.Return < late.op.Call && late.op.Call <= r.op.Return {
					return []place{{func(d *draft) { d.answer(r, history.List(elements(late.value)...)) }, r}}
				}
			}
		}
		return nil
	}}
}
