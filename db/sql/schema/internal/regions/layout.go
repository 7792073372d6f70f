package regions

import (
	"fmt"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/placement"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/types"
)

// Layout returns what the schema says of where ranges belong: base with regions, localities and
// zones in their turn. places are the regions of the cluster. What a table does not need said is in
// no part. The keys that every statement reads, to see whether the schema has changed, can be read
// in all places as of now if a database has regions.
func Layout(c *lookup.Catalog, base placement.Config, places []string) ([]placement.Part, error) {
	l := &layoutBuilder{base: base}
	for _, d := range c.Databases() {
		if d.PrimaryRegion != "" && l.parts == nil && slices.Contains(places, d.PrimaryRegion) {
			if err := l.system(d.PrimaryRegion, places); err != nil {
				return nil, err
			}
		}
	}
	if !c.Snapshot.Placed() {
		return l.parts, nil
	}
	for _, t := range c.Tables(0) {
		if o := c.Descriptor(t.Database); len(t.Indexes) > 0 && o != nil {
			if err := l.table(o.Database, t); err != nil {
				return nil, fmt.Errorf("table %q: %w", t.Name, err)
			}
		}
	}
	return l.parts, nil
}

type layoutBuilder struct {
	base  placement.Config
	parts []placement.Part
}

// add appends a span. Adjacent spans with equal configurations are merged, so that small tables can
// share a range.
func (l *layoutBuilder) add(from, to keys.Key, c placement.Config) {
	if n := len(l.parts); n > 0 && l.parts[n-1].Span.EndKey.Equal(from) && l.parts[n-1].Config.String() == c.String() {
		l.parts[n-1].Span.EndKey = to
		return
	}
	l.parts = append(l.parts, placement.Part{Span: keys.Span{Key: from, EndKey: to}, Config: c})
}

// system places the tables of versions, descriptors, names and roles so that every region reads
// them locally.
func (l *layoutBuilder) system(primary string, places []string) error {
	m := placement.MultiRegion{Home: primary, Regions: places}
	if len(places) > 2 {
		m.Goal = placement.SurviveRegion
	}
	c, err := m.Config(l.base)
	c.GlobalReads = true
	l.add(keys.TablePrefix(uint64(records.VersionTable)), keys.TablePrefix(uint64(records.RoleTable)+1), c)
	return err
}

// table adds the parts of a table: all of it, or index by index, and region by region within each.
func (l *layoutBuilder) table(d *catalog.Database, t *catalog.Table) error {
	if d.PrimaryRegion == "" && d.Zone == nil && t.Zones == nil {
		return nil
	}
	from := keys.TablePrefix(uint64(t.ID))
	end := keys.TablePrefix(uint64(t.ID)).PrefixEnd()
	var parts []placement.Part
	for _, x := range t.Indexes {
		all, err := regionKeys(t, &x)
		if err != nil {
			return err
		}
		for _, r := range all {
			c, err := l.config(d, t, &x, r.region)
			if err != nil {
				return err
			}
			parts = append(parts, placement.Part{Span: keys.Span{Key: r.from}, Config: c})
		}
	}
	slices.SortFunc(parts, func(a, b placement.Part) int { return a.Span.Key.Compare(b.Span.Key) })
	for i := range parts { // no key lies between two parts: the first one begins with the table, each ends where the next begins
		to := end
		if i < len(parts)-1 {
			to = parts[i+1].Span.Key
		}
		l.add(from, to, parts[i].Config)
		from = to
	}
	return nil
}

type regionKey struct {
	region string
	from   keys.Key
}

// regionKeys returns where the rows of each region begin in an index: one place, of no region,
// unless the table is REGIONAL BY ROW.
func regionKeys(t *catalog.Table, x *catalog.Index) ([]regionKey, error) {
	start := keys.IndexPrefix(uint64(t.ID), uint64(x.ID))
	// An index that a job fills for another locality is placed as that will want it, so that its rows need not move afterwards.
	if !x.HasImplicitRegion() && (!t.ByRow() || x.Columns[0].Column != t.Locality.Column) {
		return []regionKey{{from: start}}, nil
	}
	var out []regionKey
	typ := t.Column(x.Columns[0].Column).Type
	for i, label := range typ.Labels {
		k, err := row.EncodeKey(start.Clone(), typ, types.Enum{Type: typ, Order: int32(i)}, x.Columns[0].Desc)
		if err != nil {
			return nil, err
		}
		out = append(out, regionKey{label, k})
	}
	return out, nil
}

// config returns what is wanted of an index, or of its rows of one region: what locality and
// survival goal ask for, changed by the zones of the database, the table, the index and the
// partition.
func (l *layoutBuilder) config(d *catalog.Database, t *catalog.Table, x *catalog.Index, region string) (placement.Config, error) {
	c := l.base
	if d.PrimaryRegion != "" {
		m := placement.MultiRegion{Home: d.PrimaryRegion, Regions: d.Regions, Restricted: d.Restricted}
		if d.Survive == catalog.SurviveRegion {
			m.Goal = placement.SurviveRegion
		}
		global := false
		if p := t.Locality; p != nil {
			global = p.Kind == catalog.Global
			if p.Region != "" {
				m.Home = p.Region
			}
		}
		if region != "" {
			m.Home = region
		}
		m.Restricted = m.Restricted && !global
		var err error
		if c, err = m.Config(c); err != nil {
			return c, err
		}
		c.GlobalReads = global
	}
	return placement.ParseConfig(zoneText(fieldsOf(d, t, x.Name, region), false), c)
}

// fieldsOf returns the fields of the zones of a database, a table, an index and the rows of a
// region; where several have one, that of the smallest.
func fieldsOf(d *catalog.Database, t *catalog.Table, index, region string) []catalog.Field {
	// From the widest zone to the narrowest, so that later fields override earlier ones.
	within := []catalog.Zone{{}, {Index: index}}
	if region != "" {
		within = append(within, catalog.Zone{Region: region}, catalog.Zone{Index: index, Region: region})
	}
	out := slices.Clone(d.Zone)
	for i, at := range within {
		for _, z := range t.Zones {
			if z.Index != at.Index || z.Region != at.Region || i%2 == 1 && index == "" {
				continue
			}
			for _, f := range z.Fields {
				out = append(slices.DeleteFunc(out, func(o catalog.Field) bool { return o.Name == f.Name }), f)
			}
		}
	}
	return out
}

// RegionStart returns the key with which the rows of a region begin in an index, or all rows if the
// table has no region of that name.
func RegionStart(t *catalog.Table, x *catalog.Index, region string) keys.Key {
	all, err := regionKeys(t, x)
	if err != nil || len(all) == 0 {
		return nil
	}
	for _, r := range all {
		if r.region == region {
			return r.from
		}
	}
	return all[0].from
}
