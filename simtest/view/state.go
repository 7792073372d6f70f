package view

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/network"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/webui"
	"simulacrum/simtest/world"
)

// Attach returns the database of a run, or nil if the run has none.
type Attach func(*harness.Run) Database

// Database inspects the SQL database in one execution of a run. Its methods are called between
// events, and only Execute may change the run.
type Database interface {
	// Ranges returns all ranges in key order.
	Ranges() []Range
	// Tables returns the leases, Raft state, locks and transactions of one range, or of all for ID 0.
	Tables(rangeID int64) []Table
	// Readable returns a function that rewrites texts for people. It outlives the run.
	Readable() func(string) string
	// Execute runs input for the SQL prompt, and returns its output and the next prompt. It cancels
	// a statement when interrupted returns true.
	Execute(input string, interrupted func() bool) (output, prompt string)
}

// Range is a row of the table of ranges.
type Range = webui.Range

// Table is a part of a system's state. The page has a tab for each.
type Table struct {
	Title   string     `json:"title"`
	Columns []string   `json:"columns"`
	Rows    [][]string `json:"rows"`
	Note    string     `json:"note,omitempty"`
}

// Limits of a frame and of a table.
const maxRanges, maxRows = 200, 500

// frame is the state that the page draws during playback.
type frame struct {
	Event  uint64      `json:"event"`
	Nodes  []nodeState `json:"nodes"` // in the order of places
	Cuts   []cut       `json:"cuts"`
	Ranges []Range     `json:"ranges"`
	// MoreRanges counts the first ranges, which are not listed.
	MoreRanges int `json:"ranges_not_listed"`
}

type nodeState struct {
	State    string        `json:"state"` // up, down or paused
	Offset   time.Duration `json:"offset,omitempty"`
	Leases   int           `json:"leases,omitempty"`
	Replicas int           `json:"replicas,omitempty"`
}

// cut blocks the messages from some machines to others.
type cut struct {
	From []string `json:"from"`
	To   []string `json:"to"`
}

// hardware is implemented by the fault targets of all systems, through world.Machines.
// record refuses any other target.
type hardware interface {
	Machine(name string) *world.Machine
	Network() *network.Network
}

// places returns all machines of a topology, with the clients last.
func places(t nemesis.Topology) []nemesis.Place {
	return slices.Concat(t.All(), t.Applications, t.Clients)
}

func takeFrame(r *harness.Run, db Database) frame {
	f := frame{Event: r.Sim.Events()}
	leases, replicas := map[string]int{}, map[string]int{}
	if db != nil {
		all := db.Ranges()
		for _, each := range all {
			leases[each.Leaseholder]++
			for _, replica := range each.Replicas {
				node, _, _ := strings.Cut(replica, " ")
				replicas[node]++
			}
		}
		f.MoreRanges = max(0, len(all)-maxRanges)
		f.Ranges = all[f.MoreRanges:]
	}
	hw := r.Deployment.Target().(hardware)
	for _, p := range places(r.Topology) {
		m := hw.Machine(p.Name)
		n := nodeState{State: "up", Offset: m.Clock().Offset(), Leases: leases[p.Name], Replicas: replicas[p.Name]}
		if m.Proc() == nil {
			n.State = "down"
		} else if m.Paused() {
			n.State = "paused"
		}
		f.Nodes = append(f.Nodes, n)
	}
	hw.Network().VisitCuts(func(from, to []string) { f.Cuts = append(f.Cuts, cut{from, to}) })
	return f
}

// state is the exact state after an event.
type state struct {
	Frame  frame   `json:"frame"`
	Tables []Table `json:"tables"`
}

// inspect returns the state of a paused run. A machine other than "" restricts the tables to its rows.
func inspect(r *harness.Run, db Database, machine string, rangeID int64) state {
	s := state{Frame: takeFrame(r, db)}
	if db != nil {
		s.Tables = db.Tables(rangeID)
	}
	goroutines, hasGuests := goroutineTable(r)
	if hasGuests {
		s.Tables = append(s.Tables, goroutines)
	}
	if !hasGuests || db != nil {
		s.Tables = append(s.Tables, taskTable(r))
	}
	for i := range s.Tables {
		t := &s.Tables[i]
		if column := slices.Index(t.Columns, "node"); machine != "" && column >= 0 {
			t.Rows = slices.DeleteFunc(t.Rows, func(row []string) bool { return row[column] != machine })
		}
		if more := len(t.Rows) - maxRows; more > 0 {
			t.Rows, t.Note = t.Rows[:maxRows], fmt.Sprintf("%s %d more rows: select a node or a range.", t.Note, more)
		}
	}
	return s
}

// goroutineTable returns the goroutines of guest programs, and reports whether the run has any guests.
func goroutineTable(r *harness.Run) (t Table, ok bool) {
	text, ok := r.Deployment.Stacks()
	t = Table{Title: "Goroutines", Columns: []string{"node", "goroutines"}}
	all := places(r.Topology)
	for line := range strings.Lines(text) {
		name, rest, _ := strings.Cut(line, ": ")
		if slices.ContainsFunc(all, func(p nemesis.Place) bool { return p.Name == name }) {
			t.Rows = append(t.Rows, []string{name, rest})
		} else if n := len(t.Rows); n > 0 {
			t.Rows[n-1][1] += line
		}
	}
	return t, ok
}

// taskFrames is the number of calls shown for each task.
const taskFrames = 3

func taskTable(r *harness.Run) Table {
	t := Table{Title: "Tasks", Columns: []string{"node", "task", "waits for", "waited", "stack"}}
	for _, w := range r.Sim.WaitingTasks() {
		waited := r.Sim.Now().Sub(w.Since).Round(time.Microsecond)
		t.Rows = append(t.Rows, []string{w.Machine, w.Task, w.For, waited.String(), strings.Join(w.Stack[:min(len(w.Stack), taskFrames)], "\n")})
	}
	return t
}
