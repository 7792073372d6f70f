package output

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/simtest/run"
)

// reportRoundTrips prints the matrix of round trips between regions, and says for which
// of them no distance is known. One region has none.
func reportRoundTrips(w io.Writer, trips []run.RoundTrip) {
	regions := Regions(trips)
	if len(regions) < 2 {
		return
	}
	fmt.Fprintf(w, "\nround trips\n")
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintf(t, "  \t%s\n", strings.Join(regions, "\t"))
	for _, a := range regions {
		fmt.Fprintf(t, "  %s", a)
		for _, b := range regions {
			fmt.Fprintf(t, "\t%s", Trip(trips, a, b))
		}
		fmt.Fprintln(t)
	}
	t.Flush()
	if text := AssumedTrips(trips); text != "" {
		fmt.Fprintln(w, Indent(text))
	}
}

// Regions are those between which the round trips are, in their order.
func Regions(trips []run.RoundTrip) []string {
	var list []string
	for _, t := range trips {
		for _, r := range []string{t.From, t.To} {
			if !slices.Contains(list, r) {
				list = append(list, r)
			}
		}
	}
	return list
}

// Trip is the round trip between two regions for people: "63-66 ms", with a question
// mark if it is assumed, or "" if there is none.
func Trip(trips []run.RoundTrip, a, b string) string {
	i := slices.IndexFunc(trips, func(t run.RoundTrip) bool { return t.From == a && t.To == b || t.From == b && t.To == a })
	if i < 0 {
		return ""
	}
	ms := func(ns int64) string {
		return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.2f", time.Duration(ns).Seconds()*1000), "0"), ".")
	}
	text := ms(trips[i].Min)
	if trips[i].Max != trips[i].Min {
		text += "-" + ms(trips[i].Max)
	}
	if text += " ms"; trips[i].Assumed {
		text += " ?"
	}
	return text
}

// AssumedTrips says what is assumed of regions whose distance is not known, and where to
// set it; "" if all are known.
func AssumedTrips(trips []run.RoundTrip) string {
	for _, t := range trips {
		if t.Assumed {
			return fmt.Sprintf("? no distance is known from %s to %s: %s is assumed. Name regions as AWS, Google Cloud or Azure do, or set round trips under [network].",
				t.From, t.To, strings.TrimSuffix(Trip(trips, t.From, t.To), " ?"))
		}
	}
	return ""
}
