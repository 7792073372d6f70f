package figures

import (
	"simulacrum/checker"
	"simulacrum/checker/history"
)

// MinOutage is the shortest outage, in nanoseconds. Shorter waits are latency.
const MinOutage = history.LongOperation

// Group is what some clients got.
type Group struct {
	// Region is "" for all clients.
	Region string `json:"region,omitempty"`
	// Clients counts those that made a request.
	Clients int `json:"clients"`
	// Answered, Failed and Unknown count the requests.
	Answered int `json:"answered"`
	Failed   int `json:"failed"`
	Unknown  int `json:"unknown"`
	// Measured lasts from the end of the start-up to the end of the last wait.
	Measured checker.Window `json:"measured"`
	// Latency is nil if no request was answered after the start-up.
	Latency *Latency `json:"latency,omitempty"`
	// LongestWait is that of the operation LongestOp.
	LongestWait checker.Window   `json:"longest_wait"`
	LongestOp   int              `json:"longest_wait_op"`
	Outages     []checker.Window `json:"outages,omitempty"`
	// Available is the percentage of the measured time outside of outages.
	Available float64 `json:"available_percent"`

	waits   []checker.Wait // one for each operation
	service checker.Service
}

// Group computes the figures of the clients of a region, or of all if that is "".
func (r Run) Group(region string) Group {
	start, end := r.Start(), endOf(r.History)
	g := Group{Region: region, Measured: checker.Window{From: start, To: start}}
	var took []int64
	var busy int64
	lastEnd := map[string]int64{}
	checker.Waits(r.History, end, func(op *history.Op, waits []checker.Wait) {
		isProbe := op.Purpose == history.ForProbe
		if !IsRequest(op) && !isProbe || region != "" && r.Regions[op.Client] != region {
			return
		}
		if op.Return != history.Never && op.Latency() < MinOutage { // a file has the breaks of long operations only
			waits = waits[len(waits)-1:]
			waits[0].From = op.Intended()
		}
		for _, w := range waits {
			if isProbe && w.Ending == checker.Served { // it has kept its client from the workload, and is no part of that
				w.Ending = checker.Continued
			}
			if w.From = max(w.From, start); w.To >= w.From {
				g.service.Waits, g.Measured.To = append(g.service.Waits, w), max(g.Measured.To, w.To)
			}
		}
		to := waits[len(waits)-1].To
		g.add(op, checker.Window{From: max(op.Intended(), start), To: min(to, op.Return)})
		if isProbe {
			return
		}
		if _, seen := lastEnd[op.Client]; !seen {
			g.Clients++
		}
		// A longer pause is a lull of the workload, and no part of its usual rate.
		busy, lastEnd[op.Client] = busy+max(to-max(op.Call-MinOutage, lastEnd[op.Client]), 0), to
		switch {
		case checker.Answered(op):
			g.Answered++
		case op.Outcome == history.Fail:
			g.Failed++
		default:
			g.Unknown++
		}
		if hasLatency(op, start) {
			took = append(took, op.Latency())
		}
	})
	// Clients that wait for the set-up have no request outstanding.
	inRegion := func(client string) bool { return region == "" || r.Regions[client] == region }
	if first := checker.FirstAnswer(r.History, inRegion); first != history.Never && start < checker.FirstAnswer(r.History, nil) {
		g.service.Waits = append(g.service.Waits, checker.Wait{Window: checker.Window{From: start, To: first}})
	}
	g.Latency = latencyOf(took)
	g.findOutages(busy / int64(max(g.Answered, 1)))
	return g
}

// endOf returns the last time that a history has.
func endOf(h *history.History) (end int64) {
	for i := range h.Ops {
		if end = max(end, h.Ops[i].Call); h.Ops[i].Return != history.Never {
			end = max(end, h.Ops[i].Return)
		}
	}
	return end
}

// add records the wait for a whole operation, unless it ended during the start-up.
func (g *Group) add(op *history.Op, w checker.Window) {
	if w.To < w.From {
		return
	}
	if g.waits = append(g.waits, checker.Wait{Window: w, Op: op}); w.Length() > g.LongestWait.Length() {
		g.LongestWait, g.LongestOp = w, op.ID
	}
}

// findOutages sets the outages, given the usual time between two answers to one client.
func (g *Group) findOutages(interval int64) {
	slow := checker.Service{Interval: interval}
	for _, w := range g.service.Waits {
		if w.Ending != checker.Unanswered && w.Length() < MinOutage {
			w.From = w.To
		}
		slow.Waits = append(slow.Waits, w)
	}
	var down int64
	for _, w := range parts(&slow, MinOutage, MinOutage) {
		g.Outages, down = append(g.Outages, w), down+w.Length()
	}
	g.Available = 100 - 100*float64(down)/float64(max(g.Measured.Length(), 1))
}

// Silences returns all times in which the clients waited and none got an answer, however short they are.
func (g *Group) Silences() []checker.Window { return parts(&g.service, 1, MinOutage) }

// parts returns the times of a service's outages in which clients waited, with pauses of at most gap.
func parts(s *checker.Service, shortest, gap int64) (all []checker.Window) {
	for _, o := range s.Outages(shortest, gap) {
		for _, w := range o.Parts {
			if w.Length() >= shortest {
				all = append(all, w)
			}
		}
	}
	return all
}
