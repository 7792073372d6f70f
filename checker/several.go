package checker

import (
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// Several decides by search whether transactions of reads and writes are linearizable as
// wholes, each at one moment (Knossos' multi-register). Keys that no transaction ties
// together, directly or through others, are searched apart: linearizability is local.
func Several(h *history.History, o Options) (Verdict, []KeyResult) {
	return searchAll(groupKeys(h, &o), &o)
}

// groupKeys makes one search of each group of keys that transactions tie together.
func groupKeys(h *history.History, o *Options) []*searchKey {
	group := map[string]string{} // to another key of its group, or to itself
	var find func(string) string
	find = func(key string) string {
		up, ok := group[key]
		if !ok || up == key {
			group[key] = key
			return key
		}
		top := find(up)
		group[key] = top
		return top
	}
	for i := range h.Ops {
		for _, a := range h.Ops[i].Actions {
			x, y := find(h.Ops[i].Actions[0].Key), find(a.Key)
			group[max(x, y)] = min(x, y)
		}
	}
	members := map[string][]string{}
	var tops []string
	for key := range group { //determinism:ok sorted below
		top := find(key)
		if members[top] == nil {
			tops = append(tops, top)
		}
		members[top] = append(members[top], key)
	}
	sort.Strings(tops)
	by := map[string]*searchKey{}
	var all []*searchKey
	for _, top := range tops {
		slices.Sort(members[top])
		var rows []history.Row
		for _, key := range members[top] {
			rows = append(rows, history.Row{Key: key, Value: o.initial(key)})
		}
		k := &searchKey{key: strings.Join(members[top], " "), inits: history.Rows(rows...)}
		by[top], all = k, append(all, k)
	}
	clients := map[string]int{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if len(op.Actions) == 0 || op.Stale {
			continue
		}
		k := by[find(op.Actions[0].Key)]
		if op.Outcome == history.Fail {
			k.noteFailed(op, op.Actions)
			continue
		}
		if relevant(op, op.Actions) == nil {
			continue
		}
		if _, ok := clients[op.Client]; !ok {
			clients[op.Client] = len(clients)
		}
		ret := op.Return
		if op.Outcome == history.Info {
			ret = math.MaxInt64
		}
		k.ops = append(k.ops, porcupine.Operation{ClientId: clients[op.Client], Input: &searchInput{op, op.Actions}, Call: op.Call, Return: ret})
	}
	return slices.DeleteFunc(all, func(k *searchKey) bool { return len(k.ops) == 0 })
}

// stepSeveral applies a transaction to the values of several keys.
func stepSeveral(state history.Value, in *searchInput) (bool, history.Value) {
	rows := slices.Clone(state.Rows())
	for _, a := range in.actions {
		i := rowIndex(rows, a.Key)
		if a.F == history.Read && in.op.Outcome == history.Info {
			if !a.Result.IsNone() && !a.Result.Equal(rows[i].Value) {
				return true, state // it cannot have happened here, and has done nothing
			}
			continue
		}
		if a.F == history.CAS && in.op.Outcome == history.Info && !a.Expect.Equal(rows[i].Value) {
			return true, state // the transaction is atomic, so its other actions have no effect either
		}
		ok, v := step(rows[i].Value, &searchInput{in.op, []history.Action{a}})
		if !ok {
			return false, state
		}
		rows[i].Value = v
	}
	return true, history.Rows(rows...)
}
