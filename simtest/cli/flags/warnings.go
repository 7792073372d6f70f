package flags

import (
	"errors"
	"flag"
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
		case o.Sweep && o.Shrink && name == "fail-fast":
			reason = "-shrink takes failures that a sweep has stored"
		default:
			continue
		}
		o.Warnings = append(o.Warnings, fmt.Sprintf("-%s has no effect: %s", name, reason))
	}
}

// watchRepeats makes the flags that take a value warn when a later one replaces it. A second plan is
// an error, since the faults of the first would never happen.
func (o *Options) watchRepeats(set *flag.FlagSet) {
	set.VisitAll(func(f *flag.Flag) {
		_, isSwitch := f.Value.(interface{ IsBoolFlag() bool })
		if !isSwitch && f.Name != "scenario" && f.Name != "known" && f.Name != "waive" { // these add up
			f.Value = &watchedValue{Value: f.Value, name: f.Name, options: o}
		}
	})
}

type watchedValue struct {
	flag.Value
	name, last string
	options    *Options
}

// Set implements flag.Value.
func (v *watchedValue) Set(value string) error {
	switch {
	case v.last == "" || v.last == value:
	case v.name == "plan":
		return errors.New("a run has one plan: join the files")
	default:
		v.options.Warnings = append(v.options.Warnings, fmt.Sprintf("-%s %s has no effect: -%[1]s %[3]s replaces it", v.name, v.last, value))
	}
	v.last = value
	return v.Value.Set(value)
}

// String implements flag.Value. Package flag also calls it on a zero value.
func (v *watchedValue) String() string { return v.last }
