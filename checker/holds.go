package checker

import (
	"slices"

	"simulacrum/checker/history"
)

// Hold is a period in which a transaction could not end, through no fault of the system.
type Hold struct {
	Window
	// Actions are those of the transaction. Any of them may have taken a lock.
	Actions []history.Action
}

// blockedKeys returns the keys that may stay locked during a hold: those of its transaction, and those
// of each writing transaction that may wait for a blocked key.
func (d *Demand) blockedKeys(h Hold) map[string]bool {
	var others [][]string
	for i := range d.ops {
		op := &d.ops[i]
		writes := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F.Writes() })
		if writes && op.Call < h.To && h.From < op.Return {
			others = append(others, keysOfAll(op.Actions))
		}
	}
	users := map[string][]int{} // indexes of others, by key
	for i, keys := range others {
		for _, key := range keys {
			users[key] = append(users[key], i)
		}
	}
	blocked := map[string]bool{}
	for queue := keysOfAll(h.Actions); len(queue) > 0; queue = queue[1:] {
		key := queue[0]
		if blocked[key] {
			continue
		}
		blocked[key] = true
		for _, i := range users[key] {
			queue = append(queue, others[i]...)
			others[i] = nil
		}
	}
	return blocked
}

// heldPeriods returns, by key, the periods of the holds that may block it.
func (d *Demand) heldPeriods(holds []Hold) map[string][]Window {
	periods := map[string][]Window{}
	for _, h := range holds {
		blocked := d.blockedKeys(h)
		for _, key := range d.keys {
			if blocked[key] {
				periods[key] = append(periods[key], h.Window)
			}
		}
	}
	return periods
}

func keysOfAll(actions []history.Action) (all []string) {
	for i := range actions {
		all = append(all, keysOf(&actions[i])...)
	}
	return all
}
