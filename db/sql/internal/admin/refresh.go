package admin

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/settings"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/sim/env"
)

// ProbeRefreshed marks that statistics were refreshed automatically.
const ProbeRefreshed env.Probe = "sql: statistics refreshed by themselves"

// Probes lists the probes of the package.
func Probes() []env.Probe { return []env.Probe{ProbeRefreshed} }

const (
	// Statistics are refreshed when 1/staleFraction of a table's rows have changed.
	staleFraction = 5
	// refreshDelay postpones the refresh, because a burst of changes usually continues.
	refreshDelay = time.Second
	// A gateway refreshes a table refreshBurst times in a row, and then once in each refreshInterval.
	// A small, busy table is always due, and each refresh discards the cached plans of all sessions.
	refreshBurst    = 3
	refreshInterval = time.Minute
	// automatic is the name of statistics that the Refresher creates.
	automatic = "__auto__"
)

// Change counts the rows that a statement has changed in a table.
type Change struct {
	Table catalog.ID
	Rows  int64
}

// ChangeOf returns the change that a plan with the given row count has made. ok is false if it does
// not affect statistics.
func ChangeOf(p *plan.Plan, rows int64) (c Change, ok bool) {
	for n := p.Root; p.Mutation && rows > 0; n = n.Inputs()[0] {
		if m, ok := n.(*plan.Mutate); ok {
			return Change{m.Table.ID, rows}, !m.Table.Temporary
		}
		if loop, ok := n.(*plan.RowLoop); ok {
			t := loop.Mutation.Table
			return Change{t.ID, rows}, t.Kind == catalog.TableKind && !t.Temporary
		}
		if len(n.Inputs()) != 1 {
			break
		}
	}
	return Change{}, false
}

// Refresher refreshes the statistics of tables that were changed a lot through one gateway.
type Refresher struct {
	Env env.Env
	// Run runs a statement as root in a session of its own.
	Run func(t env.Task, sql string) error

	counts  map[catalog.ID]*changeCount
	queue   []catalog.ID
	running bool
	// refilled is when each table will have its whole burst again, by the monotonic clock.
	refilled map[catalog.ID]time.Duration
}

type changeCount struct {
	rows  int64
	since int64 // creation time of the statistics that were current when counting began
}

// Note counts the changes of a committed transaction and schedules the refreshes that are due.
func (r *Refresher) Note(cat *schema.Catalog, changes []Change) {
	if len(changes) == 0 || cat == nil || !settings.ClusterEnabled(cat, "sql.stats.automatic_collection.enabled") {
		return
	}
	if r.counts == nil {
		r.counts, r.refilled = map[catalog.ID]*changeCount{}, map[catalog.ID]time.Duration{}
	}
	for _, c := range changes {
		table, err := cat.TableByID(c.Table)
		if err != nil {
			delete(r.counts, c.Table)
			delete(r.refilled, c.Table)
			continue
		}
		var rows, at int64
		if st := cat.Statistics(table); st != nil {
			rows, at = st.Rows, st.At
		}
		for _, child := range cat.Hierarchy().Tree(table)[1:] { // they are refreshed with the table
			if st := cat.Statistics(child); st != nil {
				rows += st.Rows
			}
		}
		n := r.counts[c.Table]
		if n == nil || n.since != at { // another gateway may have refreshed them
			n = &changeCount{since: at}
			r.counts[c.Table] = n
		}
		if n.rows += c.Rows; n.rows < r.Env.Knob(knobRefreshRows) || n.rows < rows/staleFraction || slices.Contains(r.queue, c.Table) {
			continue
		}
		n.rows = 0
		r.queue = append(r.queue, c.Table)
		if !r.running {
			r.running = true
			r.Env.Go("refresh statistics", r.drain)
		}
	}
}

// drain refreshes the queued tables as their rate limits allow. A failed refresh is not retried
// until the table is due again.
func (r *Refresher) drain(t env.Task) {
	defer func() { r.running = false }()
	for len(r.queue) > 0 && t.Sleep(refreshDelay) == nil {
		now := r.Env.Mono()
		i := slices.IndexFunc(r.queue, func(id catalog.ID) bool { return r.refilled[id]-now <= (refreshBurst-1)*refreshInterval })
		if i < 0 {
			continue
		}
		id := r.queue[i]
		r.queue = slices.Delete(r.queue, i, i+1)
		r.refilled[id] = max(r.refilled[id], now) + refreshInterval
		// A historical read does not delay writers.
		if r.Run(t, fmt.Sprintf("CREATE STATISTICS %s FROM [%d AS t] AS OF SYSTEM TIME '-10ms'", automatic, id)) == nil {
			r.Env.Probe(ProbeRefreshed)
		}
	}
}
