package frontend

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/sqlname"
)

// administration checks the statements about ranges, statistics, zones and regions. None may change a row.
func (t *trial) administration() {
	c, rows := t.root, 20+t.IntN(200)
	c.exec(fmt.Sprintf(`CREATE TABLE t (k INT PRIMARY KEY, a INT, b TEXT, INDEX i (a, b));
		INSERT INTO t SELECT k, nullif(k %% %d, 1), (k / 3)::INT::TEXT FROM generate_series(1, %d) AS g (k)`, 2+t.IntN(9), rows))
	before := c.exec("TABLE t ORDER BY k").Lines()
	t.checkRanges(rows)
	t.checkStatistics()
	t.checkZones()
	c.rows("SELECT count(*) FROM [SHOW KEYS FROM TABLE t]", fmt.Sprint(2*rows))
	c.rows("TABLE t@"+t.oneOf("i", "primary")+" ORDER BY k", before...)
	t.checkRegions()
}

func (t *trial) checkRanges(rows int) {
	c, at := t.root, 2+t.IntN(rows-2)
	c.exec(fmt.Sprintf("ALTER TABLE t SPLIT AT VALUES (%d)", at))
	ranges := c.exec("SELECT start_key, end_key, replicas FROM [SHOW RANGES FROM TABLE t]").Texts()
	end := "NULL"
	for _, r := range ranges {
		t.check(r[0] == end, "the ranges %q are not contiguous", ranges)
		end = r[1]
	}
	i := slices.IndexFunc(ranges, func(r []string) bool { return r[0] == fmt.Sprint("/", at) })
	if !t.check(end == "NULL" && i > 0, "no range of %q starts at %d", ranges, at) {
		return
	}
	key := 1 + t.IntN(rows)
	for _, r := range c.exec(fmt.Sprintf("SHOW RANGE FROM TABLE t FOR ROW (%d%s)", key, t.oneOf("", ", 0, ''"))).Texts() {
		from, noStart := strconv.Atoi(strings.TrimPrefix(r[0], "/"))
		to, noEnd := strconv.Atoi(strings.TrimPrefix(r[1], "/"))
		t.check((noStart != nil || from <= key) && (noEnd != nil || key < to), "the range %q does not contain %d", r, key)
	}
	// The replicas stay where they are, so that the faults keep a quorum. The allocator may move the lease again at once.
	stores := strings.Split(strings.Trim(ranges[i][2], "{}"), ",")
	t.Shuffle(len(stores), func(i, j int) { stores[i], stores[j] = stores[j], stores[i] })
	c.exec(fmt.Sprintf("ALTER TABLE t EXPERIMENTAL_RELOCATE VALUES (ARRAY[%s], %d)", strings.Join(stores, ", "), at))
	c.expect("22023", "ALTER TABLE t EXPERIMENTAL_RELOCATE "+t.oneOf("VALUES (ARRAY[1, 1], 1)", "VALUES (ARRAY[]::INT[], 1)", "LEASE VALUES (9999, 1)", "LEASE VALUES (NULL, 1)"))
	c.exec("ALTER TABLE t SCATTER" + t.oneOf("", fmt.Sprintf(" FROM (%d) TO (%d)", key, at)))
}

// checkStatistics compares statistics with the rows, and sends them through their JSON form.
func (t *trial) checkStatistics() {
	c, columns := t.root, t.oneOf("a", "b", "k")
	// Within a transaction, the automatic statistics cannot replace these.
	c.exec("BEGIN; CREATE STATISTICS s ON " + columns + " FROM t")
	want := c.exec("SELECT count(*), true FROM t").Lines()
	// Only the row count is exact. The other figures come from a sample.
	shown := "SELECT row_count, null_count <= " + map[bool]string{true: "row_count", false: "0"}[columns == "a"] + " FROM [SHOW STATISTICS FOR TABLE t] WHERE statistics_name = 's'"
	c.rows(shown, want...)
	if id := c.exec("SELECT histogram_id FROM [SHOW STATISTICS FOR TABLE t] WHERE statistics_name = 's'").Value(); id != "NULL" {
		c.rows("SELECT max(upper_bound::INT) <= (SELECT max("+columns+"::INT) FROM t) FROM (SELECT trim('''' FROM upper_bound) AS upper_bound FROM [SHOW HISTOGRAM "+id+"]) AS h", "t")
	}
	json := c.exec("SHOW STATISTICS USING JSON FOR TABLE t").Value()
	c.rows("ALTER TABLE t INJECT STATISTICS '[]'; " + shown)
	c.exec("ALTER TABLE t INJECT STATISTICS " + quote(json))
	c.rows("SHOW STATISTICS USING JSON FOR TABLE t", json)
	c.exec("COMMIT")
	c.exec(t.oneOf("ANALYZE", "VACUUM ANALYZE", "VACUUM ANALYZE t"))
	c.rows("SELECT DISTINCT row_count FROM [SHOW STATISTICS FOR TABLE t]", c.exec("SELECT count(*) FROM t").Lines()...)
}

// checkZones checks that a zone setting is inherited downward, and that DISCARD removes it.
func (t *trial) checkZones() {
	c, levels := t.root, []string{"DATABASE " + t.database, "TABLE t", "INDEX t@i"}
	level, setting := t.IntN(len(levels)), fmt.Sprint("gc.ttlseconds = ", 100_000+t.IntN(1000))
	check := func(from int) {
		for i, target := range levels {
			text := c.exec("SHOW ZONE CONFIGURATION FOR " + target).Value()
			t.check(strings.Contains(text, setting) == (i >= from), "the zone of %s is %q", target, text)
		}
	}
	c.exec("BEGIN; ALTER " + levels[level] + " CONFIGURE ZONE USING " + setting)
	check(level)
	c.rows("SELECT count(*) > 0 FROM [SHOW ALL ZONE CONFIGURATIONS] WHERE strpos(raw_config_sql, '"+setting+"') > 0", "t")
	c.exec("ALTER " + levels[level] + " CONFIGURE ZONE DISCARD")
	check(len(levels))
	c.exec("ROLLBACK")
}

func (t *trial) checkRegions() {
	c, name := t.root, t.databaseName("regions")
	var regions []string
	for _, i := range t.Perm(len(t.regions))[:1+t.IntN(len(t.regions))] {
		regions = append(regions, t.regions[i])
	}
	goal := "zone"
	if len(regions) >= 3 && t.chance(50) {
		goal = "region"
	}
	c.exec(fmt.Sprintf(`BEGIN; CREATE DATABASE %s PRIMARY REGION %q REGIONS "%s" SURVIVE %s FAILURE`, name, regions[0], strings.Join(regions, `", "`), goal))
	check := func() {
		c.rows("SELECT region FROM [SHOW REGIONS FROM DATABASE "+name+"] ORDER BY 1", sorted(regions)...)
		c.rows("SELECT region FROM [SHOW REGIONS] WHERE "+sqlname.Literal(name)+" = ANY (primary_region_of)", regions[0])
		c.rows("SELECT primary_region FROM [SHOW REGIONS FROM ALL DATABASES] WHERE database_name = "+sqlname.Literal(name), regions[0])
		c.rows("SHOW SURVIVAL GOAL FROM DATABASE "+name, sqlname.Stored(name)+" "+goal)
	}
	check()
	c.exec("DROP DATABASE " + name + "; " + c.exec("SHOW CREATE DATABASE "+name).Value())
	check()
	c.exec("ROLLBACK")
}
