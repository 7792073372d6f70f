package regions

import (
	"slices"
	"strings"

	"simulacrum/db/placement"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// onlyShown are fields of CONFIGURE ZONE that are shown, and that nodes have as knobs of their own.
var onlyShown = map[string]string{"gc.ttlseconds": "gc.ttl", "range_min_bytes": "range.min.bytes", "range_max_bytes": "range.max.bytes"}

// ConfigureZone runs ALTER ... CONFIGURE ZONE of a database, a table, an index or the rows of a region.
func ConfigureZone(e *ddl.Statement, s *tree.ConfigureZone) error {
	if s.Kind == "RANGE" {
		return sqlstate.New(sqlstate.FeatureNotSupported, "CONFIGURE ZONE of RANGE is not supported yet").At(s.Position()).
			WithHint("Configure databases, tables, indexes or partitions.")
	}
	if s.Kind == "DATABASE" {
		d, err := e.Catalog.Database(s.Name.Table)
		if err != nil {
			return err
		}
		if err := e.Catalog.CheckPrivilege(&d.Header, catalog.ZoneConfig, "database"); err != nil {
			return err
		}
		o, err := e.Writer.Modify(d.ID)
		if err != nil {
			return err
		}
		if o.Database.Zone, err = applyZoneOptions(e, o.Database.Zone, s); err != nil {
			return err
		}
		return saveZones(e, o)
	}
	old, z, err := zoneTarget(e.Catalog, s)
	if err != nil {
		return err
	}
	if err := e.Catalog.CheckPrivilege(&old.Header, catalog.ZoneConfig, "relation"); err != nil {
		return err
	}
	o, err := e.Writer.Modify(old.ID)
	if err != nil {
		return err
	}
	t := o.Table
	i := slices.IndexFunc(t.Zones, func(x catalog.Zone) bool { return x.Index == z.Index && x.Region == z.Region })
	if i < 0 {
		i = len(t.Zones)
		t.Zones = append(t.Zones, z)
	}
	if t.Zones[i].Fields, err = applyZoneOptions(e, t.Zones[i].Fields, s); err != nil {
		return err
	}
	if len(t.Zones[i].Fields) == 0 {
		t.Zones = slices.Delete(t.Zones, i, i+1)
	} else if err := tabledesc.CheckPlacement(t); err != nil {
		return err
	}
	return saveZones(e, o)
}

// zoneTarget returns the table that a statement configures, and which part of it.
func zoneTarget(c *lookup.Catalog, s *tree.ConfigureZone) (*catalog.Table, catalog.Zone, error) {
	var z catalog.Zone
	index := s.Index
	if s.Kind == "PARTITION" {
		z.Region = s.Index
		index = s.Of
	}
	if s.Kind == "INDEX" || index != "" {
		t, i, err := c.FindIndex(s.Name, index)
		if err != nil {
			return nil, z, err
		}
		z.Index = t.Indexes[i].Name
		return t, z, checkPartition(c, t, z.Region)
	}
	t, err := c.Table(s.Name)
	if err != nil {
		return nil, z, err
	}
	if t.Kind != catalog.TableKind && t.Kind != catalog.MaterializedViewKind {
		return nil, z, sqlstate.New(sqlstate.WrongObjectType, "%q has no ranges of its own", t.Name)
	}
	return t, z, checkPartition(c, t, z.Region)
}

// checkPartition fails if a table has no rows of that name: the partitions of tables that are REGIONAL BY ROW are called by their regions.
func checkPartition(c *lookup.Catalog, t *catalog.Table, name string) error {
	if name == "" || t.ByRow() && slices.Contains(c.Descriptor(t.Database).Database.Regions, name) {
		return nil
	}
	return sqlstate.New(sqlstate.InvalidObjectDefinition, "partition %q does not exist on table %q", name, t.Name).
		WithHint("Tables that are REGIONAL BY ROW have a partition for each region of their database, by its name.")
}

// applyZoneOptions returns a zone with what the statement says of it.
func applyZoneOptions(e *ddl.Statement, fields []catalog.Field, s *tree.ConfigureZone) ([]catalog.Field, error) {
	if s.Discard || s.Options == nil {
		return nil, nil
	}
	out := slices.Clone(fields)
	for _, o := range s.Options {
		if strings.Contains(o.Value, "'") {
			return nil, sqlstate.New(sqlstate.InvalidParameterValue, "could not parse zone config: %s has a quote in it", o.Name)
		}
		out = slices.DeleteFunc(out, func(f catalog.Field) bool { return f.Name == o.Name })
		if o.Value != "copy from parent" {
			out = append(out, catalog.Field{Name: o.Name, Value: o.Value})
		}
		if knob := onlyShown[o.Name]; knob != "" {
			e.Runner.Notice("%s is shown and has no effect: the nodes go by the knob %s", o.Name, knob)
		}
	}
	return out, nil
}

// saveZones saves a descriptor, unless its ranges can not be placed as it says.
func saveZones(e *ddl.Statement, o *records.Object) error {
	if err := e.Writer.Save(o); err != nil {
		return err
	}
	// Layout reads the catalog, so it can check the zones only after they are saved.
	if _, err := Layout(e.Catalog, placement.DefaultConfig(), e.Regions); err != nil {
		return sqlstate.New(sqlstate.InvalidParameterValue, "could not validate zone config: %v", err)
	}
	return nil
}

// zoneText returns what placement.ParseConfig reads; with all it has the fields that only are
// shown.
func zoneText(fields []catalog.Field, all bool) string {
	var out []string
	for _, f := range fields {
		if all || onlyShown[f.Name] == "" {
			out = append(out, f.Name+" = '"+f.Value+"'")
		}
	}
	return strings.Join(out, ", ")
}
