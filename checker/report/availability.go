package report

import (
	"fmt"
	"slices"

	"simulacrum/checker"
)

// availabilityRow is the availability that one group of clients saw.
type availabilityRow struct {
	Service
	ByTime, Unavailable string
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
			u := checker.UptimeOf(r.History, func(client string) bool { return groupOf[client] == s.Region })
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
