package experiment

import (
	"strings"
	"testing"

	"simulacrum/simtest/measure"
)

func TestMaxOfSeedsIsShownAndJudged(t *testing.T) {
	key := measure.Key{Metric: measure.LongestOutage}
	r := &report{Variants: []*variant{{values: []map[measure.Key]float64{{key: 1}, {}, {key: 9}}}}}
	d := &definition{Measures: []measureDef{{Name: "worst", Metric: key.Metric, Max: true}}}
	shown := r.addMeasure(d.Measures[0]).Estimates[0].format("s")
	if judged := *d.observe(quantity{Measure: "worst"}, r).Values[0].Value; judged != 9 || !strings.HasPrefix(shown, "9") {
		t.Errorf("judged %v and showed %q, want 9", judged, shown)
	}
	var csv strings.Builder
	if err := r.writeCSV(&csv); err != nil || !strings.HasSuffix(csv.String(), ",9\n") {
		t.Errorf("error %v, CSV:\n%s", err, &csv)
	}
}
