package admin

import (
	"slices"
	"strings"

	"simulacrum/db/placement"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

type place struct {
	region string
	zones  []types.Datum
}

// Regions returns the sorted names of the regions in which the cluster has nodes.
func Regions(topology Topology) (names []string) {
	for _, p := range placesOf(topology) {
		names = append(names, p.region)
	}
	return names
}

// placesOf returns the regions with their zones, sorted by name.
func placesOf(topology Topology) []place {
	if topology == nil {
		return nil
	}
	var all []place
	for _, l := range topology.Places() {
		r, ok := l.Value(placement.RegionKey)
		if !ok {
			continue
		}
		i, known := slices.BinarySearchFunc(all, r, func(p place, r string) int { return strings.Compare(p.region, r) })
		if !known {
			all = slices.Insert(all, i, place{region: r})
		}
		if z, ok := l.Value(placement.ZoneKey); ok && !slices.Contains(all[i].zones, types.Datum(types.String(z))) {
			all[i].zones = append(all[i].zones, types.String(z))
			slices.SortFunc(all[i].zones, types.Compare)
		}
	}
	return all
}

func (c *Context) defaultZone() placement.Config {
	if c.Topology == nil {
		return placement.DefaultConfig()
	}
	return c.Topology.Usual()
}

func textArray(list []string) types.Datum {
	out := make([]types.Datum, len(list))
	for i, s := range list {
		out[i] = types.String(s)
	}
	return types.NewArray(types.StringType, out)
}

// ShowRegions runs SHOW REGIONS for the cluster, one database or all databases.
func (c *Context) ShowRegions(s *tree.Show) (*Result, error) {
	cat := c.Catalog
	text, list := types.StringType, types.ArrayOf(types.StringType)
	places := placesOf(c.Topology)
	var rows [][]types.Datum
	switch s.On {
	case "CLUSTER":
		for _, p := range places {
			rows = append(rows, []types.Datum{types.String(p.region), types.NewArray(text, p.zones)})
		}
		return &Result{[]string{"region", "zones"}, []*types.Type{text, list}, rows}, nil
	case "ALL DATABASES":
		for _, d := range cat.Databases() {
			primary := types.Datum(nil)
			if d.PrimaryRegion != "" {
				primary = types.String(d.PrimaryRegion)
			}
			rows = append(rows, []types.Datum{types.String(d.Name), textArray(d.Regions), primary})
		}
		return &Result{[]string{"database_name", "regions", "primary_region"}, []*types.Type{text, list, text}, rows}, nil
	case "DATABASE":
		d, err := c.database(s.Name)
		if err != nil {
			return nil, err
		}
		regions := slices.Clone(d.Regions)
		slices.SortStableFunc(regions, func(a, b string) int { // the primary one first
			switch d.PrimaryRegion {
			case a:
				return -1
			case b:
				return 1
			}
			return 0
		})
		for _, r := range regions {
			zones := types.NewArray(text, nil)
			if i := slices.IndexFunc(places, func(p place) bool { return p.region == r }); i >= 0 {
				zones = types.NewArray(text, places[i].zones)
			}
			rows = append(rows, []types.Datum{types.String(d.Name), types.String(r), types.Bool(r == d.PrimaryRegion), zones})
		}
		return &Result{[]string{"database", "region", "primary", "zones"}, []*types.Type{text, text, types.BoolType, list}, rows}, nil
	}
	for _, p := range places {
		var in, first []string
		for _, d := range cat.Databases() {
			if slices.Contains(d.Regions, p.region) {
				in = append(in, d.Name)
			}
			if d.PrimaryRegion == p.region {
				first = append(first, d.Name)
			}
		}
		rows = append(rows, []types.Datum{types.String(p.region), types.NewArray(text, p.zones), textArray(in), textArray(first)})
	}
	return &Result{[]string{"region", "zones", "database_names", "primary_region_of"}, []*types.Type{text, list, list, list}, rows}, nil
}

// database returns the database with the given name, or the current one for "".
func (c *Context) database(name string) (*catalog.Database, error) {
	if name == "" {
		name = c.Database
	}
	all := c.Catalog.Databases()
	i := slices.IndexFunc(all, func(d *catalog.Database) bool { return d.Name == name })
	if i < 0 {
		return nil, sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", name)
	}
	return all[i], nil
}

// ShowSurvivalGoal runs SHOW SURVIVAL GOAL.
func (c *Context) ShowSurvivalGoal(s *tree.Show) (*Result, error) {
	d, err := c.database(s.Name)
	if err != nil {
		return nil, err
	}
	goal := types.Datum(nil)
	if d.PrimaryRegion != "" {
		goal = types.String("zone")
		if d.Survive == catalog.SurviveRegion {
			goal = types.String("region")
		}
	}
	return &Result{[]string{"database", "survival_goal"}, []*types.Type{types.StringType, types.StringType}, [][]types.Datum{{types.String(d.Name), goal}}}, nil
}

// ShowZones runs SHOW ZONE CONFIGURATION and SHOW ZONE CONFIGURATIONS.
func (c *Context) ShowZones(s *tree.Show) (*Result, error) {
	cat := c.Catalog
	var err error
	var zones []schema.ShownZone
	if s.On == "" {
		zones, err = cat.Zones(c.defaultZone())
	} else {
		var z schema.ShownZone
		z, err = cat.ZoneFor(s, c.defaultZone())
		zones = append(zones, z)
	}
	if err != nil {
		return nil, err
	}
	var rows [][]types.Datum
	for _, z := range zones {
		rows = append(rows, []types.Datum{types.String(z.Target), types.String(z.Text)})
	}
	return &Result{[]string{"target", "raw_config_sql"}, []*types.Type{types.StringType, types.StringType}, rows}, nil
}
