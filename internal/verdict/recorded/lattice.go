package recorded

import (
	"slices"
	"strings"
)

// The consistency models of transactions and the anomalies that each forbids, by the
// names of jepsen.io/consistency and of Elle. The relations are those of the literature
// that Elle cites: Adya ("Weak Consistency", 1999), Bailis et al. ("Highly Available
// Transactions", 2013), Cerone et al. (2015) and Daudjee and Salem (2004, 2006).

// noStaleReads is what a database with clocks of bounded skew promises that does not wait
// for its commits: serializable, keeping sessions, and keeping real time between
// transactions that touch a common key.
const noStaleReads = "no-stale-reads"

const strictSerializable = "strict-serializable"

// weaker lists of each model those next below it: who satisfies it satisfies them.
var weaker = map[string][]string{
	strictSerializable:                  {noStaleReads, "linearizable", "strong-snapshot-isolation", "session-serializable"},
	noStaleReads:                        {"strong-session-serializable"},
	"session-serializable":              {"serializable"},
	"strong-session-serializable":       {"serializable", "strong-session-snapshot-isolation"},
	"serializable":                      {"repeatable-read", "snapshot-isolation", "update-serializable"},
	"strong-snapshot-isolation":         {"strong-session-snapshot-isolation", "strong-read-committed"},
	"strong-session-snapshot-isolation": {"snapshot-isolation", "strong-session-read-committed"},
	"update-serializable":               {"forward-consistent-view"},
	"snapshot-isolation":                {"forward-consistent-view", "monotonic-snapshot-read", "parallel-snapshot-isolation", "prefix"},
	"repeatable-read":                   {"cursor-stability", "monotonic-atomic-view"},
	"forward-consistent-view":           {"consistent-view"},
	"consistent-view":                   {"cursor-stability", "monotonic-view"},
	"parallel-snapshot-isolation":       {"causal-cerone", "rola"},
	"prefix":                            {"causal-cerone"},
	"causal-cerone":                     {"read-atomic"},
	"rola":                              {"read-atomic"},
	"read-atomic":                       {"monotonic-atomic-view"},
	"monotonic-atomic-view":             {"read-committed"},
	"monotonic-snapshot-read":           {"read-committed"},
	"monotonic-view":                    {"read-committed"},
	"cursor-stability":                  {"read-committed"},
	"read-committed":                    {"read-uncommitted"},
	"strong-read-committed":             {"strong-session-read-committed", "strong-read-uncommitted"},
	"strong-session-read-committed":     {"read-committed", "strong-session-read-uncommitted"},
	"strong-read-uncommitted":           {"strong-session-read-uncommitted"},
	"strong-session-read-uncommitted":   {"read-uncommitted"},
	"read-uncommitted":                  nil,
	"linearizable":                      {"sequential"},
	"sequential":                        {"causal"},
	"causal":                            {"writes-follow-reads", "pram", "strong-session-read-atomic"},
	"pram":                              {"monotonic-reads", "monotonic-writes", "read-your-writes"},
	"writes-follow-reads":               nil,
	"monotonic-reads":                   nil,
	"monotonic-writes":                  nil,
	"read-your-writes":                  nil,

	// Biswas and Enea (2019) call these two read atomic and read committed, as do Plume and AWDIT.
	"strong-session-read-atomic":           {"strong-session-monotonic-atomic-view", "read-your-writes"},
	"strong-session-monotonic-atomic-view": nil,
}

// otherNames are further names of models. Elle calls strict serializability strong
// serializability as well, and where nobody reads by predicate and the order of versions
// is free, what is view-serializable is serializable.
var otherNames = map[string]string{
	"pl-1": "read-uncommitted", "pl-2": "read-committed", "pl-cs": "cursor-stability", "pl-2l": "monotonic-view", "pl-msr": "monotonic-snapshot-read",
	"pl-2+": "consistent-view", "pl-fcv": "forward-consistent-view", "pl-si": "snapshot-isolation", "pl-2.99": "repeatable-read",
	"pl-3u": "update-serializable", "pl-3": "serializable", "pl-ss": strictSerializable,
	"strong-session-pl-1": "strong-session-read-uncommitted", "strong-session-pl-2": "strong-session-read-committed",
	"strong-pl-1": "strong-read-uncommitted", "strong-pl-2": "strong-read-committed",
	"strong-serializable": strictSerializable, "strong-session-pl-3": "strong-session-serializable",
	"conflict-serializable": "serializable", "view-serializable": "serializable", "1sr": "serializable",
}

// forbids lists of each model the anomalies that it adds to those of weaker models.
var forbids = map[string][]string{
	"read-uncommitted":                  {"G0", "duplicate-elements", "garbage-read", "lost-write"},
	"read-committed":                    {"G1a", "G1b", "G1c"},
	"cursor-stability":                  {"lost-update"},
	"consistent-view":                   {"G-single"},
	"read-atomic":                       {"internal"},
	"rola":                              {"lost-update"},
	"repeatable-read":                   {"G2-item", "lost-update", "internal"},
	"snapshot-isolation":                {"G-nonadjacent", "internal"},
	"serializable":                      {"G2-item", "internal"},
	"strong-session-read-uncommitted":   {"G0-session"},
	"strong-session-read-committed":     {"G1c-session"},
	"strong-session-snapshot-isolation": {"G-nonadjacent-session"},
	"strong-session-serializable":       {"G2-item-session"},
	"strong-read-uncommitted":           {"G0-realtime"},
	"strong-read-committed":             {"G1c-realtime"},
	"strong-snapshot-isolation":         {"G-nonadjacent-realtime"},
	noStaleReads:                        {"G2-item-realtime"},
	strictSerializable:                  {"G2-item-realtime"},
}

// means lists of each anomaly those that it is a case of, or that are there whenever it is.
var means = map[string][]string{
	"G0":                 {"G1c"},
	"G-single":           {"G-nonadjacent", "G2-item"},
	"G-nonadjacent":      {"G2-item"},
	"lost-update":        {"G-nonadjacent", "G2-item"},
	"G1c":                {"G2-item"},
	"incompatible-order": {"G1a"},
	"dirty-update":       {"G1a"},
	"aborted-write":      {"G1a"},
	"future-read":        {"G1c"},
}

// groups are names that stand for several anomalies.
var groups = map[string][]string{
	"G1":  {"G1a", "G1b", "G1c", "G0", "incompatible-order", "dirty-update", "aborted-write", "future-read"},
	"G2":  {"G2-item", "G-single", "G-nonadjacent", "lost-update"},
	"GSI": {"G-single", "G-nonadjacent"}, "G-SI": {"G-single", "G-nonadjacent"}, "GSIb": {"G-single"}, "G-SIb": {"G-single"},
	"write-skew": {"G2-item"}, "G-single-item": {"G-single"}, "G-nonadjacent-item": {"G-nonadjacent"},
}

// modelName finds a model by any of its names.
func modelName(name string) (string, bool) {
	s := strings.ToLower(strings.TrimPrefix(name, ":"))
	if other, ok := otherNames[s]; ok {
		s = other
	}
	_, ok := weaker[s]
	return s, ok
}

// modelNames lists all models, sorted.
func modelNames() []string {
	var all []string
	for name := range weaker {
		all = append(all, name)
	}
	slices.Sort(all)
	return all
}

// Implies reports whether every history that satisfies a consistency model satisfies the other.
func Implies(model, other string) bool {
	return model == other || slices.ContainsFunc(weaker[model], func(next string) bool { return Implies(next, other) })
}

// splitName takes an anomaly's name apart: G2-item-realtime is G2-item in time "realtime".
func splitName(anomaly string) (base, time string) {
	for _, time := range []string{"session", "realtime"} {
		if base, ok := strings.CutSuffix(anomaly, "-"+time); ok {
			return base, time
		}
	}
	return anomaly, ""
}

// isCase: whoever finds the first anomaly has found the second.
func isCase(anomaly, other string) bool {
	if anomaly == other {
		return true
	}
	base, time := splitName(anomaly)
	to, toTime := splitName(other)
	// What needs no session is there with sessions as well, and a session is real time.
	if time != toTime && (time == "realtime" || toTime == "") {
		return false
	}
	return base == to || slices.ContainsFunc(means[base], func(next string) bool { return isCase(next, to) })
}

// rulesOut: no history with the anomaly satisfies the model.
func rulesOut(anomaly, model string) bool {
	return slices.ContainsFunc(forbids[model], func(forbidden string) bool { return isCase(anomaly, forbidden) }) ||
		slices.ContainsFunc(weaker[model], func(next string) bool { return rulesOut(anomaly, next) })
}

// weakest lists the weakest of the models that are ruled out, sorted: every stronger one is
// ruled out with them.
func weakest(ruledOut func(model string) bool) []string {
	var out []string
	for _, model := range modelNames() {
		if ruledOut(model) {
			out = append(out, model)
		}
	}
	return slices.DeleteFunc(slices.Clone(out), func(model string) bool {
		return slices.ContainsFunc(out, func(other string) bool { return other != model && Implies(model, other) })
	})
}
