package report

import (
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// availabilityRow is the availability that one group of clients saw.
type availabilityRow struct {
	Service
	ByTime, Unavailable string
}

// uptime returns the availability of some clients. It leaves out the start-up of a simulated system.
func (r *Report) uptime(include func(client string) bool) checker.Uptime {
	if r.Recorded != "" {
		return checker.UptimeOf(r.History, include)
	}
	firstFault := int64(history.Never)
	for _, f := range r.Faults {
		if len(f.Spells) > 0 && !f.Harmless {
			firstFault = min(firstFault, f.Spells[0].Start)
		}
	}
	return checker.UptimeAfterStartup(r.History, include, firstFault)
}

// availability returns the rows of the availability table: all clients, then each region.
func (r *Report) availability() []availabilityRow {
	if r.History == nil || len(r.History.Ops) == 0 {
		return nil
	}
	const everywhere = "all clients"
	all := map[string]string{}
	var regions []string
	for i := range r.History.Ops {
		client := r.History.Ops[i].Client
		all[client] = everywhere
		if region := r.ClientRegions[client]; region != "" && !slices.Contains(regions, region) {
			regions = append(regions, region)
		}
	}
	slices.Sort(regions)
	var rows []availabilityRow
	add := func(groups []string, groupOf map[string]string) {
		for _, s := range ByRegion(r.History, groups, groupOf) {
			u := r.uptime(func(client string) bool { return groupOf[client] == s.Region })
			rows = append(rows, availabilityRow{s, fmt.Sprintf("%.2f %%", u.Percent()), fmt.Sprintf("%.1f s", float64(u.Down)/1e9)})
		}
	}
	add([]string{everywhere}, all)
	add(regions, r.ClientRegions)
	if r.ClientRegions == nil && r.Places != nil {
		for _, s := range r.Places.Regions {
			rows = append(rows, availabilityRow{Service: s})
		}
	}
	return rows
}
