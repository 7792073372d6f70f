package alter

import (
	"fmt"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqltext"
)

// regionTypeName is the enum of a database's regions. The reference gets a plain enum of that name.
const regionTypeName = "crdb_internal_region"

func (g *Generator) regional() bool { return len(g.opts.Regions) > 1 }

func (g *Generator) isRegionColumn(c *smith.Column) bool {
	return g.regionType != nil && c.Type.Enum == g.regionType
}

// optionalRegion returns the one region that is dropped and added again. No value names it.
func (g *Generator) optionalRegion() string { return g.opts.Regions[len(g.opts.Regions)-1] }

// createRegions returns the change that gives the database its regions, and the reference an enum of them.
func (g *Generator) createRegions() *Change {
	labels := lists.Map(g.opts.Regions, sqltext.Literal)
	c := physical(&serial.Change{}, `ALTER DATABASE defaultdb PRIMARY REGION "%s"`, g.opts.Regions[0])
	for _, region := range g.opts.Regions[1:] {
		c.Statements = append(c.Statements, physical(&serial.Change{}, `ALTER DATABASE defaultdb ADD REGION "%s"`, region).Statements...)
	}
	first := &c.Statements[0]
	first.Physical = false
	// The set-up may repeat PRIMARY REGION, which the database accepts, so the reference's statement must be idempotent.
	first.Reference = fmt.Sprintf("DO $$ BEGIN CREATE TYPE %s AS ENUM (%s); EXCEPTION WHEN duplicate_object THEN NULL; END $$", regionTypeName, strings.Join(labels, ", "))
	return c
}

func (g *Generator) setLocality(t *smith.Table) *Change {
	if !g.regional() {
		return nil
	}
	locality := pick(g, []string{"REGIONAL BY ROW", "REGIONAL BY ROW", "REGIONAL BY ROW", "REGIONAL BY ROW", "GLOBAL", "REGIONAL BY TABLE",
		`REGIONAL BY TABLE IN "` + pick(g, g.opts.Regions) + `"`})
	if c := pick(g, lists.Filter(t.Columns, g.isRegionColumn)); c != nil && g.chance(60) {
		locality = "REGIONAL BY ROW AS " + c.Name
	}
	c := physical(&serial.Change{Names: []string{t.Name}}, "ALTER TABLE %s SET LOCALITY %s", t.FullName(), locality)
	c.table, c.Copies = t, true
	c.Apply = func() {
		if remove(&g.byRow, t); locality == "REGIONAL BY ROW" {
			g.byRow = append(g.byRow, t)
		}
	}
	return c
}

// addRegionColumn adds a column for REGIONAL BY ROW AS, which clients assign or which is computed.
func (g *Generator) addRegionColumn(t *smith.Table) *Change {
	if !g.regional() || len(lists.Filter(t.Columns, g.isRegionColumn)) > 0 {
		return nil
	}
	typ := smith.Type{Name: regionTypeName, Enum: g.regionType}
	c := &smith.Column{Name: g.Smith.Name("col"), Type: typ, NotNull: true}
	first, last := sqltext.Literal(g.regionType.Labels[0]), sqltext.Literal(g.regionType.Labels[len(g.regionType.Labels)-1])
	if g.chance(40) {
		c.Default = last
		return g.addColumnOf(t, c)
	}
	stored := &smith.Table{Name: t.Name, Columns: assignable(t)}
	if len(stored.Columns) == 0 {
		return nil
	}
	c.Computed = g.Smith.Predicate(stored)
	c.Computed.Type = typ
	c.Computed.Format = fmt.Sprintf("CASE WHEN %s THEN %s::%[4]s ELSE %[3]s::%[4]s END", c.Computed.Format, first, last, regionTypeName)
	return g.addColumnOf(t, c)
}

func (g *Generator) changeRegions(*smith.Table) *Change {
	if !g.regional() {
		return nil
	}
	if g.chance(10) {
		return g.otherRegionalDatabase()
	}
	optional := `"` + g.optionalRegion() + `"`
	command := pick(g, []string{"ADD REGION IF NOT EXISTS " + optional, "ADD REGION IF NOT EXISTS " + optional, "DROP REGION IF EXISTS " + optional,
		"DROP REGION " + optional, `SET PRIMARY REGION "` + pick(g, g.regionType.Labels) + `"`, "SURVIVE REGION FAILURE", "SURVIVE ZONE FAILURE",
		"SURVIVE ZONE FAILURE", "PLACEMENT RESTRICTED", "PLACEMENT DEFAULT"})
	return physical(&serial.Change{}, "ALTER DATABASE defaultdb %s", command)
}

// otherRegionalDatabase creates a database with regions, takes them away again and drops it.
func (g *Generator) otherRegionalDatabase() *Change {
	names := strings.NewReplacer("$d", g.Smith.Name("db"), "$1", g.opts.Regions[0], "$2", g.opts.Regions[1])
	c := &Change{}
	for _, sql := range []string{`CREATE DATABASE $d PRIMARY REGION "$1" REGIONS "$1", "$2" SURVIVE ZONE FAILURE`,
		`CREATE TABLE $d.public.x (k INT8 PRIMARY KEY) LOCALITY ` + pick(g, []string{"GLOBAL", "REGIONAL BY ROW", `REGIONAL BY TABLE IN "$2"`}),
		`ALTER TABLE $d.public.x SET LOCALITY REGIONAL BY TABLE`, `ALTER TABLE $d.public.x DROP COLUMN IF EXISTS crdb_region`,
		`ALTER DATABASE $d DROP REGION "$2"`, `ALTER DATABASE $d DROP REGION "$1"`, `ALTER DATABASE $d PRIMARY REGION "$2"`, `DROP DATABASE $d CASCADE`} {
		c.Statements = append(c.Statements, physical(&serial.Change{}, "%s", names.Replace(sql)).Statements...)
	}
	return c
}

// MoveRows returns a statement that moves rows of a REGIONAL BY ROW table to another region, or
// false if the database has no regions. It fails on tables without the hidden column.
func (g *Generator) MoveRows(t *smith.Table) (serial.Statement, bool) {
	if !g.regional() {
		return serial.Statement{}, false
	}
	to, where := pick(g, g.opts.Regions), g.Smith.Predicate(t).String()
	if k := t.Counter(); k != nil && g.chance(60) { // neighbouring rows end up in different regions
		where = fmt.Sprintf("%s %% %d = %d", k.Name, 2+g.intN(2), g.intN(2))
	} else if g.chance(60) { // lets DROP REGION succeed
		to, where = pick(g, g.regionType.Labels), "crdb_region::TEXT = "+sqltext.Literal(g.optionalRegion())
	}
	return moveRows(t, to, where), true
}

func moveRows(t *smith.Table, region, where string) serial.Statement {
	sql := fmt.Sprintf("UPDATE %s SET crdb_region = %s WHERE %s", t.FullName(), sqltext.Literal(region), where)
	return serial.Statement{SQL: sql, Physical: true, Writes: true}
}

func (g *Generator) configureZone(t *smith.Table) *Change {
	target := "TABLE " + t.FullName()
	if x := pick(g, g.namedIndexes(t)); x != nil && g.chance(40) {
		target = "INDEX " + t.FullName() + "@" + x.Name
	} else if g.regional() && g.chance(30) {
		target = `PARTITION "` + pick(g, g.opts.Regions) + `" OF ` + target
	}
	if g.chance(30) {
		return unversioned("%s", pick(g, []string{"SHOW ZONE CONFIGURATION FROM " + target, "SHOW ZONE CONFIGURATION FROM DATABASE defaultdb", "SHOW ALL ZONE CONFIGURATIONS"}))
	}
	setting := pick(g, []string{"USING num_replicas = 3", "USING gc.ttlseconds = 600", "USING global_reads = true", "USING global_reads = false", "DISCARD",
		"USING lease_preferences = '[[+region=" + pick(g, g.opts.Regions) + "]]'"})
	return physical(&serial.Change{}, "ALTER %s CONFIGURE ZONE %s", target, setting)
}

// changeRanges splits a table or index and spreads the leases, so that scans have several nodes.
func (g *Generator) changeRanges(t *smith.Table) *Change {
	target, key := "TABLE "+t.FullName(), t.PrimaryKey
	if x := pick(g, lists.Filter(g.namedIndexes(t), isPlain)); x != nil && g.chance(40) {
		target, key = "INDEX "+t.FullName()+"@"+x.Name, x.Columns
	}
	if len(key) == 0 || g.chance(30) {
		return unversioned("ALTER %s SCATTER", target)
	}
	value := g.value(t, key[0].Column)
	if g.regional() && g.chance(50) {
		value = sqltext.Literal(pick(g, g.opts.Regions)) + ", " + value
	}
	if g.chance(30) {
		return unversioned("ALTER %s EXPERIMENTAL_RELOCATE LEASE VALUES (%d, %s)", target, 1+g.intN(g.opts.Nodes), value)
	}
	return unversioned("ALTER %s SPLIT AT VALUES (%s)", target, value)
}

// Spread returns the changes that give each table ranges on several nodes.
func (g *Generator) Spread() []*Change {
	var all []*Change
	for _, t := range g.Tables() {
		if key := t.PrimaryKey; len(key) > 0 && !g.regional() {
			all = append(all, unversioned("ALTER TABLE %s SPLIT AT VALUES (%s), (%s)", t.FullName(), g.value(t, key[0].Column), g.value(t, key[0].Column)),
				unversioned("ALTER TABLE %s SCATTER", t.FullName()))
		}
	}
	return all
}

func (g *Generator) statistics(t *smith.Table) *Change {
	return unversioned("%s", g.Smith.Statistics(t).SQL)
}

// unversioned returns a physical change that leaves the descriptors alone.
func unversioned(format string, args ...any) *Change {
	return single(serial.Statement{SQL: fmt.Sprintf(format, args...), Physical: true}, nil)
}

// ResumeJobs returns a statement that resumes all paused jobs.
func ResumeJobs() serial.Statement {
	return serial.Statement{SQL: "RESUME JOBS (SELECT job_id FROM [SHOW JOBS] WHERE status = 'paused')", Physical: true}
}

// ControlJobs returns a statement that applies PAUSE or CANCEL to the newest schema change with a status.
func ControlJobs(verb, status string) serial.Statement {
	const format = "%s JOBS (SELECT job_id FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND status = '%s' ORDER BY job_id DESC LIMIT 1)"
	return serial.Statement{SQL: fmt.Sprintf(format, verb, status), Physical: true}
}
