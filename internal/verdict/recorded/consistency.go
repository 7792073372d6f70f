package recorded

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker/graph"
	"simulacrum/checker/history"
)

// held says how the deciders are to hold transactions to a model, and whether that is all
// that the model asks.
func held(model string, g graph.Options) (graph.Options, bool) {
	g.NoRealTime, g.NoSessions = true, true
	// A transaction is one operation on the whole database, so these models coincide with others.
	switch model {
	case "linearizable":
		model = strictSerializable
	case "sequential", "session-serializable":
		model = "strong-session-serializable"
	}
	base := model
	switch {
	case model == noStaleReads:
		g.NoRealTime, g.NoSessions, base = false, false, "serializable"
	case model == strictSerializable:
		g.NoRealTime, g.NoSessions, g.AllRealTime, base = false, false, true, "serializable"
	case strings.HasPrefix(model, "strong-session-"):
		g.NoSessions, base = false, strings.TrimPrefix(model, "strong-session-")
	case strings.HasPrefix(model, "strong-"):
		g.NoRealTime, g.NoSessions, g.AllRealTime, base = false, false, true, strings.TrimPrefix(model, "strong-")
	}
	switch base {
	case "serializable", "repeatable-read": // the same where nobody reads by predicate
		g.Isolation = graph.Serializable
	case "snapshot-isolation":
		g.Isolation = graph.SnapshotIsolation
	case "read-committed":
		g.Isolation = graph.ReadCommitted
	case "read-uncommitted":
		g.Isolation = graph.ReadUncommitted
	default:
		return g, false
	}
	return g, true
}

// consistent validates the consistency models and anomalies of o, and normalizes their names.
func (m Model) consistent(o *Options) error {
	if (o.Consistency != "" || o.Anomalies != "") && m.Shape != history.Transactions {
		return fmt.Errorf("-consistency and -anomalies apply only to models of transactions, not to %s", m.Name)
	}
	var models []string
	for _, name := range o.Consistency.List() {
		model, ok := modelName(name)
		if !ok {
			return fmt.Errorf("no consistency model %q; use one of %s", name, strings.Join(modelNames(), " "))
		}
		models = append(models, model)
	}
	o.named = models != nil
	if o.NoRealTime && models == nil {
		models = []string{"serializable"}
	}
	if models == nil {
		models = []string{noStaleReads}
	}
	o.Consistency = Names("").And(models...)
	for _, name := range o.Anomalies.List() {
		base, _ := splitName(plain(name))
		if groups[base] == nil && !slices.Contains(graph.Names(), base) {
			return fmt.Errorf("no anomaly %q; use one of %s, or G1 or G2; a cycle's name may end in -session or -realtime", name, strings.Join(graph.Names(), " "))
		}
	}
	if o.named {
		all := o.Anomalies.List()
		o.Anomalies = ""
		for _, name := range all {
			if strings.HasPrefix(name, "-") {
				o.Anomalies = o.Anomalies.And(name)
			} else {
				o.extra = o.extra.And(plain(name))
			}
		}
	}
	return nil
}

// plain is the name of an anomaly as it stands here: Elle says process for session.
func plain(name string) string {
	name = strings.TrimPrefix(strings.TrimPrefix(strings.TrimPrefix(name, "-"), ":"), "-")
	if base, ok := strings.CutSuffix(name, "-process"); ok {
		return base + "-session"
	}
	return name
}

// wanted reports whether -anomalies forbids an anomaly. If it only allows some, all others are forbidden.
func (o *Options) wanted(anomaly string) bool {
	base, edges := splitName(anomaly)
	included, forbidsSome := false, false
	for _, name := range o.Anomalies.List() {
		asked, askedEdges := splitName(plain(name))
		members := append([]string{asked}, groups[asked]...)
		sameEdges := askedEdges == edges || askedEdges == ""
		if strings.HasPrefix(name, "-") {
			if sameEdges && slices.Contains(members, base) {
				return false
			}
			continue
		}
		// The graph reports a cycle under its narrowest name, so a name must include those.
		covers := func(member string) bool { return member == base || slices.Contains(specialCases(member), base) }
		hasEdges := sameEdges || edges == "" || askedEdges == "realtime"
		forbidsSome = true
		included = included || hasEdges && slices.ContainsFunc(members, covers)
	}
	return included || !forbidsSome
}

// narrow asks the deciders for no more than the anomalies that were asked for: what allows
// the others is decided completely.
func (o *Options) narrow(g *graph.Options) {
	if o.Anomalies == "" {
		return
	}
	any := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			return o.wanted(name) || o.wanted(name+"-session") || o.wanted(name+"-realtime")
		})
	}
	least := graph.ReadUncommitted
	switch {
	case any("G2-item"):
		least = graph.Serializable
	case any("G-single", "G-nonadjacent", "lost-update", "internal"):
		least = graph.SnapshotIsolation
	case any("G1a", "G1b", "G1c", "incompatible-order", "dirty-update", "future-read", "aborted-write"):
		least = graph.ReadCommitted
	}
	g.Isolation = max(g.Isolation, least)
	timed := func(suffix string) bool {
		return slices.ContainsFunc(graph.Names(), func(name string) bool { return o.wanted(name + suffix) })
	}
	g.NoRealTime = g.NoRealTime || !timed("-realtime")
	g.NoSessions = g.NoSessions || !timed("-session") && !timed("-realtime")
}

// ConsistencyHelp says what transactions can be held to, and by which anomalies.
func ConsistencyHelp() string {
	var b strings.Builder
	b.WriteString("\nconsistency models of transactions, as jepsen.io/consistency and Elle name them:\n")
	wrap(&b, modelNames())
	b.WriteString("  The default, no-stale-reads, is serializable with session order, and real-time order between\n" +
		"  transactions on common keys; strict-serializable has real-time order between all.\n")
	b.WriteString("\nanomalies; the name of a cycle may end in -session or -realtime:\n")
	wrap(&b, append(graph.Names(), "G1", "G2"))
	return b.String()
}

// wrap prints names on lines of readable length.
func wrap(b *strings.Builder, names []string) {
	const width = 90
	line := " "
	for _, name := range names {
		if len(line)+len(name) >= width {
			b.WriteString(line + "\n")
			line = " "
		}
		line += " " + name
	}
	b.WriteString(line + "\n")
}
