package flags

import (
	"fmt"
	"maps"
	"slices"
)

// warnOfUnusedFlags warns of the flags that another one overrides. They are no errors, since earlier
// releases accepted them.
func (o *Options) warnOfUnusedFlags(given map[string]bool) {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		var reason string
		switch {
		case o.List && name != "list" && name != "json":
			reason = "-list runs nothing"
		case o.JSON && (name == "details" || name == "spaces"):
			reason = "-json always has all results"
		case o.Sweep && o.Shrink && name == "spaces":
			reason = "-shrink reports only failures"
		default:
			continue
		}
		o.Warnings = append(o.Warnings, fmt.Sprintf("-%s has no effect: %s", name, reason))
	}
}
