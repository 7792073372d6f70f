// Package figurestest computes the figures of a stored run again, by brute force and from the definitions in
// docs/reference/verdicts.md. It shares no code with the product, not even the reader of histories.
package figurestest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

const second = int64(time.Second)

type operation struct {
	Client, Outcome, Err, Purpose string
	Call, Queued                  int64
	Return                        *int64
	Breaks                        []int64
}

func (o *operation) isAnswered() bool { return o.Outcome == "ok" || o.Err == "condition failed" }

type span struct {
	From int64 `json:"from_ns"`
	To   int64 `json:"to_ns"`
}

// wait lasts until To. A client that retries soon keeps the service waiting until retry.
type wait struct {
	span
	retry          int64
	failed, serves bool
}

type latency struct {
	P50 int64 `json:"p50_ns"`
	P95 int64 `json:"p95_ns"`
	P99 int64 `json:"p99_ns"`
	Max int64 `json:"max_ns"`
}

// group has the fields of results.json.
type group struct {
	Region                             string
	Clients, Answered, Failed, Unknown int
	Measured                           span
	Latency                            latency
	LongestWait                        span `json:"longest_wait"`
	Outages                            []span
	Available                          float64 `json:"available_percent"`
}

func (g group) String() string {
	return fmt.Sprintf("%q: %d clients, %d/%d/%d requests, %v, latency %v, wait %d, outages %v, %.6f %%", g.Region, g.Clients, g.Answered, g.Failed, g.Unknown,
		g.Measured, g.Latency, g.LongestWait.To-g.LongestWait.From, g.Outages, g.Available)
}

// Printed are the figures that the summary of a run must show, each as its text.
type Printed struct {
	Requests                           int
	Operations, Available, LongestWait string
	// LongestOutage is "" if there is none.
	LongestOutage string

	cells []string // of the page
}

// Run is a stored run.
type Run struct {
	// History and Plan are the contents of history.jsonl and plan.txt.
	History, Plan string
	// Regions has the region of each client.
	Regions map[string]string
}

// TB is the part of testing.TB that property tests have too.
type TB interface {
	Fatal(args ...any)
	Errorf(format string, args ...any)
}

func (r Run) operations(t TB) (ops []operation) {
	for line := range strings.Lines(r.History) {
		var op operation
		if err := json.Unmarshal([]byte(line), &op); err != nil {
			t.Fatal(err)
		}
		ops = append(ops, op)
	}
	return ops
}

// CheckFolder compares results.json and index.html in a run's folder with its history.jsonl and plan.txt.
func CheckFolder(t TB, folder string, regions map[string]string) Printed {
	read := func(name string) string {
		data, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	var results struct{ Figures json.RawMessage }
	if err := json.Unmarshal([]byte(read("results.json")), &results); err != nil {
		t.Fatal(err)
	}
	p, page := Run{read("history.jsonl"), read("plan.txt"), regions}.Check(t, results.Figures), read("index.html")
	for _, cell := range p.cells {
		if !strings.Contains(page, cell) {
			t.Errorf("%s: the page lacks %s", folder, cell)
		}
	}
	return p
}

// Check compares figures, in the form of results.json, with those that follow from the run.
func (r Run) Check(t TB, figures []byte) (p Printed) {
	var reported struct {
		All     group `json:"all_clients"`
		Regions []group
	}
	if err := json.Unmarshal(figures, &reported); err != nil {
		t.Fatal(err)
	}
	ops, counts := r.operations(t), map[string]int{}
	var regions []string
	for _, op := range ops {
		if op.Err == "undone" {
			continue
		}
		if counts[op.Outcome]++; op.Purpose == "" && r.Regions[op.Client] != "" {
			regions = append(regions, r.Regions[op.Client])
		}
	}
	if slices.Sort(regions); len(slices.Compact(slices.Clone(regions))) == 1 {
		regions = nil
	}
	regions = append(slices.Compact(regions), "")
	groups := append(reported.Regions, reported.All)
	if len(groups) != len(regions) {
		t.Fatal("there are ", len(groups), " groups, want ", len(regions))
	}
	start, available, outage := startOf(ops, r.Plan, reported.All.Measured.From), 100.0, int64(0)
	for i, region := range regions {
		want := compute(ops, start, region, r.Regions)
		if groups[i].String() != want.String() {
			t.Errorf("got\n%s\nwant\n%s", groups[i], want)
		}
		if p.Requests = want.Answered + want.Failed + want.Unknown; region != "" || len(regions) == 1 {
			available = min(available, want.Available)
		}
		for _, w := range want.Outages {
			outage = max(outage, w.To-w.From)
		}
		if p.LongestWait = seconds(want.LongestWait.To - want.LongestWait.From); want.Clients > 0 {
			p.cells = append(p.cells, fmt.Sprintf("<b>%.2f %%</b>", want.Available), `<td class="n">`+p.LongestWait+"</td>")
		}
	}
	if outage > 0 {
		p.LongestOutage = seconds(outage)
	}
	p.Available = fmt.Sprintf("%.2f %%", available)
	p.Operations = fmt.Sprintf("%d ok, %d failed, %d with unknown outcome", counts["ok"], counts["fail"], counts["info"])
	return p
}

// During returns how many requests overlap a period, how many of them were answered, and the longest wait and
// outage that overlap it.
func (r Run) During(t TB, from, to int64) (requests, answered int, wait, outage int64) {
	ops := r.operations(t)
	start := startOf(ops, r.Plan, math.MaxInt64)
	for i, op := range ops {
		own := waitsOf(ops, i)
		w := span{max(op.Call-op.Queued, start), own[len(own)-1].To}
		if op.Err == "undone" || op.Purpose != "" && op.Purpose != "probe" || w.To < w.From || w.From > to || w.To < from {
			continue
		}
		if wait = max(wait, w.To-w.From); op.Purpose == "" {
			if requests++; op.isAnswered() {
				answered++
			}
		}
	}
	regions := append(slices.Sorted(maps.Values(r.Regions)), "")
	for _, region := range regions {
		if g := compute(ops, start, region, r.Regions); region == "" || g.Clients > 0 && g.Clients < compute(ops, start, "", nil).Clients {
			for _, w := range g.Outages {
				if w.From <= to && from <= w.To {
					outage = max(outage, w.To-w.From)
				}
			}
		}
	}
	return requests, answered, wait, outage
}

func seconds(ns int64) string { return fmt.Sprintf("%.2f s", float64(ns)/1e9) }

func firstAnswer(ops []operation, include func(*operation) bool) int64 {
	first := int64(math.MaxInt64)
	for _, op := range ops {
		if op.Purpose == "" && op.isAnswered() && op.Return != nil && include(&op) {
			first = min(first, *op.Return)
		}
	}
	return first
}

func anyOperation(*operation) bool { return true }

var timedFault = regexp.MustCompile(`(?m)^at T\+(\S+) (\S+)`)

// startOf returns the end of the start-up. A plan does not say when a fault at a probe began, or whether a clock
// fault exceeds the bound, so with those the reported time only has to be early enough.
func startOf(ops []operation, plan string, reported int64) int64 {
	start := firstAnswer(ops, anyOperation)
	if start == math.MaxInt64 {
		return 0
	}
	isUncertain := strings.Contains(plan, "at probe")
	for _, m := range timedFault.FindAllStringSubmatch(plan, -1) {
		if at, _ := time.ParseDuration(m[1]); strings.HasPrefix(m[2], "clock-") {
			isUncertain = isUncertain || int64(at) < start
		} else {
			start = min(start, int64(at))
		}
	}
	if isUncertain {
		return min(start, reported)
	}
	return start
}

// waitsOf returns the waits of the operation with an index.
func waitsOf(ops []operation, i int) (all []wait) {
	op, end, next := &ops[i], int64(0), int64(0)
	for j := len(ops) - 1; j >= 0; j-- {
		if end = max(end, ops[j].Call); ops[j].Return != nil {
			end = max(end, *ops[j].Return)
		}
		if j > i && ops[j].Client == op.Client && ops[j].Err != "undone" {
			next = ops[j].Call
		}
	}
	from := op.Call - op.Queued
	for b := range slices.Chunk(op.Breaks, 2) {
		all, from = append(all, wait{span: span{from, b[0]}, retry: b[0]}), b[1]
	}
	last := wait{span: span{from, max(end, from)}, failed: !op.isAnswered(), serves: op.isAnswered() && op.Purpose == ""}
	if op.Return != nil {
		last.To = *op.Return
	} else if next > op.Call {
		last.To = from
	}
	if last.retry = last.To; last.failed && op.Return != nil && next > last.To && next-last.To <= second {
		last.retry = next
	}
	return append(all, last)
}

func compute(ops []operation, start int64, region string, regions map[string]string) group {
	g := group{Region: region, Measured: span{start, start}}
	inRegion := func(op *operation) bool { return region == "" || regions[op.Client] == region }
	var waits []wait
	var took []int64
	var busy int64
	lastEnd := map[string]int64{}
	for i := range ops {
		op := &ops[i]
		if op.Err == "undone" || op.Purpose != "" && op.Purpose != "probe" || !inRegion(op) {
			continue
		}
		own := waitsOf(ops, i)
		for _, w := range own {
			if w.From = max(w.From, start); w.retry >= w.From {
				waits, g.Measured.To = append(waits, w), max(g.Measured.To, w.retry)
			}
		}
		if w := (span{max(op.Call-op.Queued, start), own[len(own)-1].To}); w.To-w.From > g.LongestWait.To-g.LongestWait.From {
			g.LongestWait = w
		}
		if op.Purpose != "" {
			continue
		}
		end := own[len(own)-1].retry
		busy += max(end-max(op.Call-second, lastEnd[op.Client]), 0)
		lastEnd[op.Client] = end
		switch {
		case op.isAnswered():
			if g.Answered++; op.Call-op.Queued >= start && op.Return != nil {
				took = append(took, *op.Return-op.Call+op.Queued)
			}
		case op.Outcome == "fail":
			g.Failed++
		default:
			g.Unknown++
		}
	}
	if own := firstAnswer(ops, inRegion); start < firstAnswer(ops, anyOperation) && own != math.MaxInt64 {
		waits = append(waits, wait{span: span{start, own}, retry: own, failed: true})
	}
	g.Clients, g.Latency = len(lastEnd), latency{quantile(took, 50), quantile(took, 95), quantile(took, 99), quantile(took, 100)}
	g.Outages = outagesOf(waits, busy/int64(max(g.Answered, 1)))
	var down int64
	for _, w := range g.Outages {
		down += w.To - w.From
	}
	g.Available = 100 - float64(100*down)/float64(max(g.Measured.To-start, 1))
	return g
}

// quantile returns the least value that at least a percentage of the values does not exceed.
func quantile(values []int64, percent int) int64 {
	for i, v := range slices.Sorted(slices.Values(values)) {
		if 100*(i+1) >= percent*len(values) {
			return v
		}
	}
	return 0
}

// outagesOf counts the waiting clients again between each two moments at which anything changes.
func outagesOf(waits []wait, interval int64) (all []span) {
	var moments []int64
	answers := map[int64]int64{}
	for _, w := range waits {
		if moments = append(moments, w.From, w.retry); w.serves {
			answers[w.retry]++
		}
	}
	slices.Sort(moments)
	moments = slices.Compact(moments)
	slow := slices.DeleteFunc(slices.Clone(waits), func(w wait) bool { return !w.failed && w.retry-w.From < second })
	var debt, waited int64
	var open []span
	finish := func() {
		for _, w := range open {
			if w.To-w.From >= second && waited >= second {
				all = append(all, w)
			}
		}
		debt, waited, open = 0, 0, nil
	}
	for i := 1; i < len(moments); i++ {
		from, to, waiting := moments[i-1], moments[i], int64(0)
		for _, w := range slow {
			if w.From <= from && to <= w.retry {
				waiting++
			}
		}
		if n := len(open); waiting > 0 && n > 0 && from-open[n-1].To <= second {
			waited, open[n-1].To = waited+to-open[n-1].To, to
		} else if waiting > 0 {
			waited, open = waited+to-from, append(open, span{from, to})
		}
		if waiting > 0 {
			debt = min(debt+waiting*(to-from), 2*interval+waiting*second)
		}
		if debt -= 2 * interval * answers[to]; answers[to] > 0 && (debt <= 0 || interval == 0) {
			finish()
		}
	}
	finish()
	return all
}
