package experiment

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
)

func TestCSVHasNoFormulas(t *testing.T) {
	for label, want := range map[string]string{
		"=1+1": "'=1+1", "+1 zone": "'+1 zone", "-1+1": "'-1+1", "@A1": "'@A1", " =A1": "' =A1", "\tx": "'\tx", "-3": "-3", "a=b": "a=b",
	} {
		r := &report{Axes: []string{label}, Variants: []*variant{{Label: label, Cases: []string{label}}},
			Rows: []*row{{Name: label, Estimates: []*estimate{{N: 1, Mean: -2.5}}}}}
		var text strings.Builder
		if err := r.writeCSV(&text); err != nil {
			t.Fatal(err)
		}
		records, err := csv.NewReader(strings.NewReader(text.String())).ReadAll()
		cells := slices.Concat(records...)
		if err != nil || !slices.Contains(cells, want) || !slices.Contains(cells, "-2.5") || label != want && slices.Contains(cells, label) {
			t.Errorf("%q: %q, %v", label, records, err)
		}
	}
}
