package bench

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/ycsb"
)

// addRegions makes the database a multi-region one, with the client's region as the primary region.
func (w *records) addRegions(t env.Task, c *driver.Client) error {
	regions, err := driver.ClusterRegions(t, c, " ORDER BY region <> gateway_region(), region")
	if err != nil {
		return err
	}
	w.regions = regions
	return w.ExecSetup(t, c, driver.AddRegionsSQL(regions))
}

// schema returns the statements that create the table. Each secondary index gets a range of its own.
func (w *records) schema() []string {
	columns := "ycsb_key VARCHAR(64) PRIMARY KEY"
	for i := range w.Fields {
		columns += fmt.Sprintf(", field%d VARCHAR(100)", i)
	}
	var splits []string
	for i := range w.Indexes {
		columns += fmt.Sprintf(", INDEX index%d (field%d)", i, i%w.Fields)
		splits = append(splits, fmt.Sprintf("ALTER INDEX usertable@index%d SPLIT AT VALUES ('')", i))
	}
	create := "CREATE TABLE IF NOT EXISTS usertable (" + columns
	switch w.Locality {
	case ycsb.RegionalByRow: // the table is split by region
		return []string{create + ", region crdb_internal_region NOT NULL AS (" + w.regionExpression() + ") STORED) LOCALITY REGIONAL BY ROW AS region"}
	case ycsb.RegionalByTable:
		create += ") LOCALITY REGIONAL BY TABLE"
	case ycsb.Global:
		create += ") LOCALITY GLOBAL"
	default:
		create += ")"
	}
	quarters := fmt.Sprintf("ALTER TABLE usertable SPLIT AT VALUES ('user%010d'), ('user%010d'), ('user%010d')", 1<<30, 2<<30, 3<<30)
	return append([]string{create, quarters}, splits...)
}

// firstKey returns the lowest key of the i-th region. Regions own equal parts of the key space.
func (w *records) firstKey(i int) string {
	return fmt.Sprintf("user%010d", int64(i)<<32/int64(len(w.regions)))
}

// regionExpression returns the SQL expression that computes a row's region from its key.
func (w *records) regionExpression() string {
	expression := "CASE"
	for i, region := range slices.Backward(w.regions) {
		expression += fmt.Sprintf(" WHEN ycsb_key >= '%s' THEN '%s'", w.firstKey(i), strings.ReplaceAll(region, "'", "''"))
	}
	return expression + " END"
}

// regionOf returns the region that stores a record of a REGIONAL BY ROW table.
func (w *records) regionOf(record int) string {
	i := len(w.regions) - 1
	for w.names[record] < w.firstKey(i) {
		i--
	}
	return w.regions[i]
}

// maxDraws bounds the search for a local record, since a small table may have none.
const maxDraws = 100

// chooseRecord draws a record for the client with the given number. In a REGIONAL BY ROW table a
// client works on the records of its own region.
func (w *records) chooseRecord(t env.Task, c *driver.Client, number int) int {
	record := w.Chooser.Choose(c.Rand, number, len(w.names))
	if w.Locality != ycsb.RegionalByRow {
		return record
	}
	if w.clientRegions[number] == "" {
		res, err := c.KV.(driver.SQL).Exec(t, "SELECT gateway_region()")
		if err != nil {
			return record // the next operation asks again
		}
		w.clientRegions[number] = res.Rows[0][0]
	}
	for i := 0; i < maxDraws && w.regionOf(record) != w.clientRegions[number]; i++ {
		record = w.Chooser.Choose(c.Rand, number, len(w.names))
	}
	return record
}
