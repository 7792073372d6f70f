package sql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/cluster"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/tree"
)

// table makes a result of texts, for what does not come from SQL.
func table(title string, columns []string, rows [][]string) *result {
	r := &result{title: title, columns: columns, right: make([]bool, len(columns))}
	for _, row := range rows {
		var cells []*string
		for _, c := range row {
			cells = append(cells, &c)
		}
		r.rows = append(r.rows, cells)
	}
	return r
}

// nodes lists the machines of the cluster as they are, whatever other nodes know of it.
func (w *world) nodes() *result {
	var rows [][]string
	for _, n := range w.stage.Cluster.Nodes() {
		state := "up"
		switch {
		case !n.Joined():
			state = "not a member"
		case n.Paused():
			state = "paused"
		case n.Server() == nil:
			state = "down"
		case n == w.gateway:
			state = "up, our gateway"
		}
		rows = append(rows, []string{n.Name(), n.Place().Region, n.Place().Zone, state, fmt.Sprint(len(w.stage.Cluster.Leases(n.Name())))})
	}
	r := table("", []string{"node", "region", "zone", "state", "leases"}, rows)
	r.right[4] = true
	return r
}

// held is a range as the newest of its replicas that are up knows it.
type held struct {
	desc   *kv.RangeDescriptor
	leader string // the node that holds the lease
}

// newest collects the ranges from the nodes that are up.
func (w *world) newest() []held {
	var all []held
	for _, n := range w.stage.Cluster.Nodes() {
		if n.Server() == nil {
			continue
		}
		n.Server().VisitReplicas(func(r *replica.Replica) bool {
			d := r.Desc()
			i := slices.IndexFunc(all, func(h held) bool { return h.desc.RangeID == d.RangeID })
			if i < 0 {
				i = len(all)
				all = append(all, held{desc: d})
			}
			if d.Generation > all[i].desc.Generation {
				all[i].desc = d
			}
			if r.HoldsLease() {
				all[i].leader = n.Name()
			}
			return true
		})
	}
	slices.SortFunc(all, func(a, b held) int { return cmp.Compare(string(a.desc.StartKey), string(b.desc.StartKey)) })
	return all
}

// ranges prints where the ranges are, of a table or all.
func (s *shell) ranges(arg string) {
	arg = strings.TrimSuffix(arg, ";")
	var span keys.Span
	if arg != "" {
		id, ok := s.tableID(arg)
		if !ok {
			return
		}
		span = keys.Span{Key: keys.TablePrefix(id), EndKey: keys.TablePrefix(id).PrefixEnd()}
	}
	var rows [][]string
	for _, h := range s.world.newest() {
		if arg != "" && !h.desc.Span().Overlaps(span) {
			continue
		}
		var where []string
		for _, rd := range h.desc.Replicas {
			name := fmt.Sprintf("n%d", rd.NodeID)
			if n := s.world.stage.Cluster.NodeOf(rd.NodeID); n != nil {
				name = placed(n)
			}
			if !rd.Type.Votes() {
				name += " (no vote)"
			}
			where = append(where, name)
		}
		rows = append(rows, []string{fmt.Sprintf("r%d", h.desc.RangeID), h.desc.StartKey.String(), h.desc.EndKey.String(), or(h.leader, "nobody"), strings.Join(where, ", ")})
	}
	s.print(table("", []string{"range", "from", "to", "leaseholder", "replicas"}, rows))
}

func placed(n *cluster.Node) string { return n.Name() + " " + n.Place().Region }

// tableID asks SQL for the number of a table.
func (s *shell) tableID(name string) (uint64, bool) {
	r, err := s.query("SELECT " + tree.QuoteText(name) + "::REGCLASS::OID")
	if err != nil {
		s.fail("", err)
		return 0, false
	}
	var id uint64
	if len(r.rows) == 1 && r.rows[0][0] != nil {
		_, err = fmt.Sscan(*r.rows[0][0], &id)
	}
	return id, err == nil && id != 0
}

// query runs one statement whose result is not printed.
func (s *shell) query(sql string) (*result, error) {
	out := &result{}
	if s.world.conn == nil && !(s.world.replayed && s.reconnect()) {
		return out, errLost
	}
	err := s.world.exec(sql, sink{done: func(r *result) { out = r }, notice: s.notice})
	return out, err
}
