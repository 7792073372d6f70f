package regions

import (
	"strings"

	"simulacrum/db/placement"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// ShownZone is what SHOW ZONE CONFIGURATION says of a thing.
type ShownZone struct {
	Target string // such as TABLE t, or PARTITION "us-east" OF INDEX t@i
	Text   string // the statement that configures it so
}

// Zones returns the default zone configuration, and those of all objects with regions or zones.
func Zones(c *lookup.Catalog, base placement.Config) ([]ShownZone, error) {
	all := []ShownZone{shownZone("RANGE default", base)}
	for _, d := range c.Databases() {
		if d.PrimaryRegion == "" && d.Zone == nil {
			continue
		}
		z, err := showZone(base, d, &catalog.Table{}, catalog.Zone{}, "DATABASE "+tree.Quote(d.Name))
		if err != nil {
			return nil, err
		}
		all = append(all, z)
	}
	for _, t := range c.Tables(0) {
		o := c.Descriptor(t.Database)
		if len(t.Indexes) == 0 || o == nil {
			continue
		}
		list := t.Zones
		if t.Locality != nil && (t.Locality.Kind == catalog.Global || t.Locality.Region != "") {
			list = append([]catalog.Zone{{}}, list...)
		}
		if t.ByRow() {
			for _, r := range o.Database.Regions {
				list = append(list[:len(list):len(list)], catalog.Zone{Region: r})
			}
		}
		seen := map[[2]string]bool{}
		for _, p := range list {
			if at := [2]string{p.Index, p.Region}; !seen[at] {
				seen[at] = true
				z, err := showZone(base, o.Database, t, p, targetName(c, t, p))
				if err != nil {
					return nil, err
				}
				all = append(all, z)
			}
		}
	}
	return all, nil
}

// ZoneFor returns the own or inherited configuration of the object in SHOW ZONE CONFIGURATION.
func ZoneFor(c *lookup.Catalog, s *tree.Show, base placement.Config) (ShownZone, error) {
	switch s.On {
	case "RANGE":
		if s.Table.Table == "default" {
			return shownZone("RANGE default", base), nil
		}
		return ShownZone{}, sqlstate.New(sqlstate.FeatureNotSupported, "SHOW ZONE CONFIGURATION FOR RANGE %s is not supported yet", s.Table.Table)
	case "DATABASE":
		d, err := c.Database(s.Table.Table)
		if err != nil {
			return ShownZone{}, err
		}
		return showZone(base, d, &catalog.Table{}, catalog.Zone{}, "DATABASE "+tree.Quote(d.Name))
	}
	asked := &tree.ConfigureZone{Kind: s.On, Name: *s.Table, Index: s.Index}
	if s.On == "PARTITION" {
		asked.Index = s.Name
		asked.Of = s.Index
	}
	t, z, err := zoneTarget(c, asked)
	if err != nil {
		return ShownZone{}, err
	}
	return showZone(base, c.Descriptor(t.Database).Database, t, z, targetName(c, t, z))
}

func targetName(c *lookup.Catalog, t *catalog.Table, z catalog.Zone) string {
	name := tree.String(c.FullName(t))
	what := "TABLE " + name
	if z.Index != "" {
		what = "INDEX " + name + "@" + tree.Quote(z.Index)
	}
	if z.Region != "" {
		what = "PARTITION " + tree.Quote(z.Region) + " OF " + what
	}
	return what
}

func showZone(base placement.Config, d *catalog.Database, t *catalog.Table, z catalog.Zone, target string) (ShownZone, error) {
	l := &layoutBuilder{base: base}
	wanted, err := l.config(d, t, &catalog.Index{Name: z.Index}, z.Region)
	if err != nil {
		return ShownZone{}, err
	}
	var shown []catalog.Field
	for _, f := range fieldsOf(d, t, z.Index, z.Region) {
		if onlyShown[f.Name] != "" {
			shown = append(shown, f)
		}
	}
	if wanted, err = placement.ParseConfig(zoneText(shown, true), wanted); err != nil {
		return ShownZone{}, err
	}
	return shownZone(target, wanted), nil
}

func shownZone(target string, c placement.Config) ShownZone {
	return ShownZone{target, "ALTER " + target + " CONFIGURE ZONE USING\n\t" + strings.Join(c.Fields(), ",\n\t")}
}
