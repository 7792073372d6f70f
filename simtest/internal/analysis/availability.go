package analysis

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/internal/verdict/figures"
	"simulacrum/simtest/run"
)

// buckets is the number of bars of a distribution.
const buckets = 6

// The upper limits of all buckets but the last, and the labels of all. A wait below a second is no outage.
var (
	secondsLimits = [buckets - 1]int64{1, 2, 5, 10, 20}
	secondsLabels = [buckets]string{"<1", "1–2", "2–5", "5–10", "10–20", "≥20"}
	percentLimits = [buckets - 1]int64{25, 50, 75, 90, 99}
	percentLabels = [buckets]string{"<25", "25–50", "50–75", "75–90", "90–99", "≥99"}
)

// distribution counts runs by bucket.
type distribution [buckets]int

func distributionOf(value int64, limits [buckets - 1]int64) (d distribution) {
	bucket, _ := slices.BinarySearch(limits[:], value+1)
	d[bucket] = 1
	return d
}

func (d distribution) plus(other distribution) distribution {
	for i, n := range other {
		d[i] += n
	}
	return d
}

func (d distribution) runs() (sum int) {
	for _, n := range d {
		sum += n
	}
	return sum
}

// bucketOf returns the bucket of the run with a rank, which counts from 1.
func (d distribution) bucketOf(rank int) (bucket int) {
	for below := d[0]; below < rank && bucket < buckets-1; below += d[bucket] {
		bucket++
	}
	return bucket
}

// describeMedian names the bucket of the median, or both if the two middle runs are in different ones.
func (d distribution) describeMedian(labels [buckets]string) string {
	lower, upper := d.bucketOf((d.runs()+1)/2), d.bucketOf(d.runs()/2+1)
	if lower == upper || d.runs() == 0 {
		return "median " + labels[lower]
	}
	return "median between " + labels[lower] + " and " + labels[upper]
}

// impact is what clients saw of one kind of failure.
type impact struct {
	Runs   int `json:"runs"`
	AtRisk int `json:"at_risk,omitempty"` // the runs in which it met the clients' work
	// The distributions cover the runs in which a request overlapped the failure.
	Answered      distribution  `json:"answered,omitzero"`
	Outage        distribution  `json:"outage,omitzero"`
	Wait          distribution  `json:"wait,omitzero"`
	LongestOutage time.Duration `json:"longest_outage_ns,omitempty"`
	LongestWait   time.Duration `json:"longest_wait_ns,omitempty"`
}

func impactOf(x run.Exposure) impact {
	atRisk := 0
	if x.AtRisk {
		atRisk = 1
	}
	if x.Requests == 0 {
		return impact{Runs: 1, AtRisk: atRisk}
	}
	return impact{
		Runs: 1, AtRisk: atRisk,
		Answered:      distributionOf(int64(100*x.Answered/x.Requests), percentLimits),
		Outage:        distributionOf(x.LongestOutage/int64(time.Second), secondsLimits),
		Wait:          distributionOf(x.LongestWait/int64(time.Second), secondsLimits),
		LongestOutage: time.Duration(x.LongestOutage), LongestWait: time.Duration(x.LongestWait),
	}
}

func (i impact) plus(o impact) impact {
	return impact{
		Runs: i.Runs + o.Runs, AtRisk: i.AtRisk + o.AtRisk,
		Answered: i.Answered.plus(o.Answered), Outage: i.Outage.plus(o.Outage), Wait: i.Wait.plus(o.Wait),
		LongestOutage: max(i.LongestOutage, o.LongestOutage), LongestWait: max(i.LongestWait, o.LongestWait),
	}
}

// Measured returns the number of runs in the distributions.
func (i impact) Measured() int { return i.Outage.runs() }

// Histograms returns the three distributions for drawing.
func (i impact) Histograms() []histogram {
	durations := func(title string, d distribution, longest time.Duration) histogram {
		h := histogramOf(title, d, secondsLabels, "s")
		if longest > 0 {
			h.Note += ", worst " + figures.Seconds(int64(longest))
		}
		return h
	}
	return []histogram{
		histogramOf("Requests answered", i.Answered, percentLabels, "%"),
		durations("Longest outage", i.Outage, i.LongestOutage),
		durations("Longest wait", i.Wait, i.LongestWait),
	}
}

type histogram struct {
	Title, Note string
	Bars        []histogramBar
}

type histogramBar struct {
	Label          string
	Runs           int
	X, Top, Height int
}

func histogramOf(title string, d distribution, labels [buckets]string, unit string) histogram {
	const width, baseline, tallest = 48, 52, 38 // in the units of the picture
	h := histogram{Title: title, Note: d.describeMedian(labels) + " " + unit}
	most := max(slices.Max(d[:]), 1)
	for i, runs := range d {
		height := (tallest*runs + most - 1) / most // rounded up, so that a single run is visible
		h.Bars = append(h.Bars, histogramBar{Label: labels[i], Runs: runs, X: i * width, Top: baseline - height, Height: height})
	}
	return h
}

// worstRun is the run with the longest outage, whatever caused that.
type worstRun struct {
	Run    Run            `json:"run"`
	Outage figures.Outage `json:"outage"`
}

func (w worstRun) plus(o worstRun) worstRun {
	if longer := cmp.Compare(o.Outage.Length(), w.Outage.Length()); longer > 0 || longer == 0 && first(w.Run, o.Run) != w.Run {
		return o
	}
	return w
}

// Worst returns the run with the longest outage, or nil if none had one.
func (d *Document) Worst() *worstRun {
	if d.total.Worst.Outage.Length() == 0 {
		return nil
	}
	return &d.total.Worst
}
