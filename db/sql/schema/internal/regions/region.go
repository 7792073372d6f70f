package regions

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// checkRegionExists fails if the cluster has no node in a region.
func checkRegionExists(e *ddl.Statement, region string) error {
	if slices.Contains(e.Regions, region) {
		return nil
	}
	return sqlstate.New(sqlstate.InvalidName, "region %q does not exist", region).WithHint("valid regions: %s", strings.Join(e.Regions, ", "))
}

// InitDatabase applies the region clauses of CREATE DATABASE.
func InitDatabase(e *ddl.Statement, d *catalog.Database, r *tree.Regions) error {
	if r == nil {
		return nil
	}
	if r.Primary == "" {
		what := "if REGIONS are specified"
		switch {
		case r.Survive != "":
			what = "when using SURVIVE"
		case r.Placement != "":
			what = "when using PLACEMENT"
		}
		return sqlstate.New(sqlstate.InvalidDatabaseDefinition, "PRIMARY REGION must be specified %s", what)
	}
	for i, n := range r.Names {
		if slices.Contains(r.Names[:i], n) {
			return sqlstate.New(sqlstate.InvalidName, "region %q defined multiple times", n)
		}
	}
	all := slices.Clone(r.Names)
	if !slices.Contains(all, r.Primary) {
		all = append(all, r.Primary)
	}
	for _, n := range all {
		if err := checkRegionExists(e, n); err != nil {
			return err
		}
	}
	slices.Sort(all)
	d.PrimaryRegion = r.Primary
	d.Regions = all
	d.Restricted = r.Placement == "RESTRICTED"
	if err := setSurvivalGoal(d, r.Survive); err != nil {
		return err
	}
	return createRegionType(e, d)
}

// setSurvivalGoal sets the survival goal, if the database can have it.
func setSurvivalGoal(d *catalog.Database, goal string) error {
	if goal == catalog.SurviveRegion {
		if len(d.Regions) < 3 {
			return sqlstate.New(sqlstate.InvalidParameterValue, "at least 3 regions are required for surviving a region failure").
				WithHint("you must add additional regions to the database or change the survivability goal")
		}
		if d.Restricted {
			return sqlstate.New(sqlstate.InvalidParameterValue, "a region-survivable database cannot also have a restricted placement policy")
		}
	}
	d.Survive = goal
	return nil
}

// createRegionType makes the enum of a database's regions.
func createRegionType(e *ddl.Statement, d *catalog.Database) error {
	id, err := e.Writer.NewID()
	if err != nil {
		return err
	}
	t := &catalog.Enum{Header: catalog.Header{ID: id, Version: 1, Name: catalog.RegionType, Owner: d.Owner,
		Grants: []catalog.Grant{{Role: "public", Privileges: catalog.Usage}}}, Database: d.ID, Schema: records.PublicSchema(d.ID).ID}
	for i, r := range d.Regions {
		t.Labels = append(t.Labels, catalog.EnumLabel{ID: usertypes.LabelBetween(uint32(i)<<usertypes.LabelStep, math.MaxUint32), Label: r, State: catalog.Public})
	}
	return e.Writer.Save(&records.Object{Enum: t})
}

// modifyRegionType returns the enum of a database's regions, to be changed.
func modifyRegionType(e *ddl.Statement, d *catalog.Database) (*records.Object, error) {
	o := e.Catalog.Named(records.Name{Database: d.ID, Schema: records.PublicSchema(d.ID).ID, Name: catalog.RegionType})
	if o == nil || o.Enum == nil {
		return nil, sqlstate.New(sqlstate.Internal, "database %q has regions and no type %s", d.Name, catalog.RegionType)
	}
	return e.Writer.Modify(o.Enum.ID)
}

// AlterDatabase runs the forms of ALTER DATABASE that are about regions.
func AlterDatabase(e *ddl.Statement, d *catalog.Database, s *tree.AlterDatabase) error {
	switch {
	case s.AddRegion != "":
		return addRegion(e, d, s)
	case s.DropRegion != "":
		return dropRegion(e, d, s)
	case s.Primary != "":
		return setPrimary(e, d, s.Primary)
	}
	if d.PrimaryRegion == "" {
		what := "a survival goal"
		if s.Placement != "" {
			what = "PLACEMENT"
		}
		return sqlstate.New(sqlstate.InvalidDatabaseDefinition, "database must have associated regions before %s can be set", what).
			WithHint("you must first add a primary region to the database using ALTER DATABASE %s PRIMARY REGION <region_name>", tree.Quote(d.Name))
	}
	switch {
	case s.Survive != "":
		return setSurvivalGoal(d, s.Survive)
	case s.Placement == "RESTRICTED" && d.Survive == catalog.SurviveRegion:
		return sqlstate.New(sqlstate.InvalidParameterValue, "a region-survivable database cannot also have a restricted placement policy")
	case s.Placement != "":
		d.Restricted = s.Placement == "RESTRICTED"
		return nil
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "this form of ALTER DATABASE is not supported yet")
}

func addRegion(e *ddl.Statement, d *catalog.Database, s *tree.AlterDatabase) error {
	if d.PrimaryRegion == "" {
		return sqlstate.New(sqlstate.InvalidDatabaseDefinition, "cannot add region %q to database %q", s.AddRegion, d.Name).
			WithHint("you must add a PRIMARY REGION first using ALTER DATABASE %s PRIMARY REGION %s", tree.Quote(d.Name), tree.Quote(s.AddRegion))
	}
	if slices.Contains(d.Regions, s.AddRegion) {
		if s.Optional {
			e.Runner.Notice("region %q already exists; skipping", s.AddRegion)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateObject, "region %q already added to database", s.AddRegion)
	}
	if err := checkRegionExists(e, s.AddRegion); err != nil {
		return err
	}
	o, err := modifyRegionType(e, d)
	if err != nil {
		return err
	}
	// The labels of the enum stay in the order of d.Regions, which is sorted.
	at, _ := slices.BinarySearch(d.Regions, s.AddRegion)
	add := &tree.AlterType{Value: s.AddRegion}
	if at < len(d.Regions) {
		add.Before = d.Regions[at]
	}
	if err := usertypes.AddLabel(e, o.Enum, add); err != nil {
		return err
	}
	d.Regions = slices.Insert(slices.Clone(d.Regions), at, s.AddRegion)
	return saveRegions(e, o)
}

// saveRegions saves the enum and the tables that use it, whose columns have the type as it was.
func saveRegions(e *ddl.Statement, o *records.Object) error {
	if err := e.Writer.Save(o); err != nil {
		return err
	}
	for _, t := range usertypes.UsersOf(e.Catalog, o.Enum.ID) {
		t, err := e.ModifyTable(t)
		if err != nil {
			return err
		}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	return nil
}

func dropRegion(e *ddl.Statement, d *catalog.Database, s *tree.AlterDatabase) error {
	if d.PrimaryRegion == "" {
		return sqlstate.New(sqlstate.InvalidDatabaseDefinition, "database has no regions to drop")
	}
	if !slices.Contains(d.Regions, s.DropRegion) {
		if s.Optional {
			e.Runner.Notice("region %q is not defined on the database; skipping", s.DropRegion)
			return nil
		}
		return sqlstate.New(sqlstate.UndefinedObject, "region %q has not been added to the database", s.DropRegion)
	}
	if d.PrimaryRegion == s.DropRegion && len(d.Regions) > 1 {
		return sqlstate.New(sqlstate.InvalidDatabaseDefinition, "cannot drop region %q", s.DropRegion).
			WithHint("You must designate another region as the primary region using ALTER DATABASE %s PRIMARY REGION <region name> or remove all other regions before attempting to drop region %q", tree.Quote(d.Name), s.DropRegion)
	}
	if d.Survive == catalog.SurviveRegion && len(d.Regions) <= 3 {
		return sqlstate.New(sqlstate.InvalidParameterValue, "at least 3 regions are required for surviving a region failure").
			WithHint("you must add additional regions to the database or change the survivability goal")
	}
	o, err := modifyRegionType(e, d)
	if err != nil {
		return err
	}
	if err := checkRegionUnused(e, d, o.Enum, s.DropRegion); err != nil {
		return err
	}
	d.Regions = slices.DeleteFunc(slices.Clone(d.Regions), func(r string) bool { return r == s.DropRegion })
	if len(d.Regions) > 0 {
		o.Enum.Labels = slices.DeleteFunc(o.Enum.Labels, func(l catalog.EnumLabel) bool { return l.Label == s.DropRegion })
		return saveRegions(e, o)
	}
	// That was the last region, so the localities and the enum go too.
	d.PrimaryRegion = ""
	d.Survive = ""
	d.Restricted = false
	for _, t := range e.Catalog.Tables(d.ID) {
		if t.Locality == nil {
			continue
		}
		if t, err = e.ModifyTable(t); err != nil {
			return err
		}
		t.Locality = nil
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	o.Enum.Dropped = true
	return e.Writer.Save(o)
}

// checkRegionUnused fails if tables or rows belong to a region, or if it is the last one and a table needs regions.
func checkRegionUnused(e *ddl.Statement, d *catalog.Database, regions *catalog.Enum, region string) error {
	for _, t := range e.Catalog.Tables(d.ID) {
		l := t.Locality
		switch {
		case l == nil:
		case l.Kind == catalog.ByTable && l.Region == region:
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop region %q: table %q is REGIONAL BY TABLE there", region, t.Name).
				WithHint("Set another locality with ALTER TABLE ... SET LOCALITY first.")
		case l.Kind != catalog.ByTable && len(d.Regions) == 1:
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop region %q: table %q needs the regions of its database", region, t.Name).
				WithHint("Set the locality REGIONAL BY TABLE first.")
		}
	}
	for _, t := range usertypes.UsersOf(e.Catalog, regions.ID) {
		for i := range t.Columns {
			c := &t.Columns[i]
			if c.Type.Family != types.EnumFamily || c.Type.TypeID != uint64(regions.ID) || c.Virtual {
				continue
			}
			if err := tabledesc.CheckColumnIdle(t, c.Name); err != nil {
				return err
			}
			err := validate.NoRows(e.Runner, fmt.Sprintf("SELECT 1 FROM [%d AS t] WHERE %s = %s LIMIT 1", t.ID, tree.Quote(c.Name), tree.QuoteText(region)), func(string) error {
				return sqlstate.New(sqlstate.DependentObjectsStillExist, "could not remove enum value %q as it is being used by %q in some row", region, t.Name)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func setPrimary(e *ddl.Statement, d *catalog.Database, region string) error {
	if d.PrimaryRegion != "" {
		if !slices.Contains(d.Regions, region) {
			return sqlstate.New(sqlstate.InvalidDatabaseDefinition, "region %q has not been added to the database", region).
				WithHint("you must add the region to the database before setting it as primary region, using ALTER DATABASE %s ADD REGION %s", tree.Quote(d.Name), tree.Quote(region))
		}
		d.PrimaryRegion = region
		return nil
	}
	if err := checkRegionExists(e, region); err != nil {
		return err
	}
	d.PrimaryRegion = region
	d.Regions = []string{region}
	for _, t := range e.Catalog.Tables(d.ID) {
		if t.Kind != catalog.TableKind {
			continue
		}
		t, err := e.ModifyTable(t)
		if err != nil {
			return err
		}
		t.Locality = &catalog.Locality{Kind: catalog.ByTable}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	return createRegionType(e, d)
}
