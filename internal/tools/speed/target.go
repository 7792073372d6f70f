package main

import (
	"fmt"
	"io"
	"text/tabwriter"
)

// target is one row of the table of speed targets.
type target struct {
	measure, figure, goal string
	met                   bool
}

// atMostAThird returns the target that a cost falls to a third of its base value.
func atMostAThird(measure string, base, now float64) target {
	return target{measure, fmt.Sprintf("%.2f (%.1f -> %.1f)", now/base, base, now), "a third", 3*now <= base}
}

func printTargets(w io.Writer, targets []target) {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "\nmeasure\tfigure\ttarget\tresult")
	for _, x := range targets {
		result := "missed"
		if x.met {
			result = "met"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", x.measure, x.figure, x.goal, result)
	}
	t.Flush()
}
