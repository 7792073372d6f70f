package sql

import (
	"bytes"
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/view"
	kvworkloads "simulacrum/workloads/kv"
)

const (
	// logTail is the number of Raft log entries shown for a replica.
	logTail = 8
	// maxBrowserOutput limits the bytes that one input prints in the browser.
	maxBrowserOutput = 1 << 20
)

// viewedDatabase implements view.Database with the prompt's own commands.
type viewedDatabase struct {
	run   *harness.Run
	shell *shell // nil before the first input
}

// Attach returns the database of a run for simulate view, or nil for other systems.
func Attach(r *harness.Run) view.Database {
	if scenarios.ClusterOf(r) == nil {
		return nil
	}
	return &viewedDatabase{run: r}
}

// Readable implements view.Database.
func (d *viewedDatabase) Readable() func(string) string {
	namer := scenarios.ClusterOf(d.run).Namer()
	return func(text string) string { return namer.Readable(kvworkloads.Plain(text)) }
}

// Ranges implements view.Database. It describes each range as its leaseholder sees it, or else the
// running replica that has applied most.
func (d *viewedDatabase) Ranges() (ranges []view.Range) {
	w, namer := worldOf(d.run), scenarios.ClusterOf(d.run).Namer()
	leaders, terms := map[kv.RangeID]string{}, map[kv.RangeID]uint64{}
	for _, r := range w.replicas(0, false) {
		if _, term := r.Leader(); r.IsLeader() && term >= terms[r.RangeID()] {
			leaders[r.RangeID()], terms[r.RangeID()] = r.node.Name(), term
		}
	}
	replicas := w.replicas(0, true)
	slices.SortStableFunc(replicas, func(a, b placedReplica) int { return a.Desc().StartKey.Compare(b.Desc().StartKey) })
	for _, r := range replicas {
		row := view.Range{Name: fmt.Sprintf("r%d", r.RangeID()), Label: namer.Label(r.Desc().Span()), Bytes: r.State().Stats.LiveBytes, Leader: leaders[r.RangeID()]}
		if r.HoldsLease() {
			row.Leaseholder = r.node.Name()
		}
		for _, rd := range r.Desc().Replicas {
			if n := w.stage.Cluster.NodeOf(rd.NodeID); n != nil && rd.Type.Votes() {
				row.Replicas = append(row.Replicas, n.Name())
			} else if n != nil {
				row.Replicas = append(row.Replicas, n.Name()+" (no vote)")
			}
		}
		ranges = append(ranges, row)
	}
	return ranges
}

// Tables implements view.Database.
func (d *viewedDatabase) Tables(rangeID int64) (tables []view.Table) {
	w, readable := worldOf(d.run), d.Readable()
	add := func(title string, v replicaView, note string) {
		columns, rows, err := v.collect(w.replicas(kv.RangeID(rangeID), v.onePerRange))
		if err != nil {
			note = err.Error()
		}
		for _, row := range rows {
			for i := range row {
				row[i] = readable(row[i])
			}
		}
		tables = append(tables, view.Table{Title: title, Columns: columns, Rows: rows, Note: note})
	}
	add("Leases", leasesView, "")
	add("Raft", raftView, "r7/2 is replica 2 of r7. Leaders and followers are named by these replica numbers.")
	add("Raft log", replicaView{columns: []string{"index", "term", "state", "command"}, onePerRange: rangeID == 0, rows: logRows},
		fmt.Sprintf("The last %d cached entries. Select a range to compare its replicas.", logTail))
	add("Locks", locksView, "")
	add("Transactions", txnsView, "A transaction has a record only after its first heartbeat or its commit.")
	return tables
}

func logRows(r placedReplica) (rows [][]string, _ error) {
	for _, e := range slices.Backward(r.LogTail(logTail)) {
		state := "appended"
		if e.Index <= r.State().AppliedIndex {
			state = "applied"
		} else if e.Committed {
			state = "committed"
		}
		rows = append(rows, []string{fmt.Sprint(e.Index), fmt.Sprint(e.Term), state, e.Command})
	}
	return rows, nil
}

// Execute implements view.Database.
func (d *viewedDatabase) Execute(input string, interrupted func() bool) (output, prompt string) {
	if d.shell == nil {
		d.shell = &shell{world: worldOf(d.run), said: map[hlc.Timestamp]string{}, inBrowser: true}
		d.shell.world.options.Defaults = scenarios.FromSpec(d.run.Scenario).SessionDefaults()
	}
	var out bytes.Buffer
	d.shell.out, d.shell.world.interrupted, d.shell.quit = &out, interrupted, false
	if d.shell.text(input); out.Len() > maxBrowserOutput {
		out.Truncate(maxBrowserOutput)
		fmt.Fprintf(&out, "\nThe output is cut after %d bytes.\n", maxBrowserOutput)
	}
	return out.String(), d.shell.prompt()
}
