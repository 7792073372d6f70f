package corpus

import (
	"fmt"
	"strings"
)

// An example tests one or two features of a table, but a written row passes through all of them.
// These steps draw each feature independently, and send rows through every form of write. Each
// write changes one row, because the order of several differs from PostgreSQL's.

// featurePercent is the chance of each feature. Any three then meet in a third of the tables.
const featurePercent = 70

// featureTable is a table with the columns id, side, v and seen, and possibly more.
type featureTable struct {
	name string
	// members are its partitions, of which the column side selects one.
	members []string
	// log has what AFTER and DELETE triggers saw. The other triggers append that to the column seen.
	log string
}

// feature returns one of the choices, or "" if the feature is left out.
func (g *Generator) feature(choices ...string) string {
	if !g.chance(featurePercent) {
		return ""
	}
	return g.oneOf(choices...)
}

// runTableFeatures creates a table with many features, writes it, and reads all that it has affected.
func (g *Generator) runTableFeatures() {
	t := g.createFeatureTable()
	g.addObservingTriggers(t)
	target := t.name
	if g.chance(25) {
		target = g.newName("facade")
		g.execf("CREATE VIEW %s AS SELECT * FROM %s", target, t.name)
	}
	const rows = 3
	for id := range rows {
		g.execf("INSERT INTO %s (id, side, v) VALUES (%d, %d, %d) RETURNING *", target, id, id%2, id)
	}
	// $t is the target, $k a stored key and $v a value.
	writes := []string{
		"UPDATE $t SET v = $v WHERE (id, side) = ($k)",
		"UPDATE $t SET side = 1 - side WHERE (id, side) = ($k)",
		"UPDATE $t SET id = id + 10, side = 1 - side, v = $v WHERE (id, side) = ($k)",
		"INSERT INTO $t (id, side, v) VALUES ($k, $v) ON CONFLICT DO NOTHING",
		"INSERT INTO $t (id, side, v) VALUES ($k, $v) ON CONFLICT (id, side) DO UPDATE SET v = excluded.v, seen = excluded.seen",
		"DELETE FROM $t WHERE (id, side) = ($k)",
		"WITH gone AS (DELETE FROM $t WHERE (id, side) = ($k) RETURNING *) INSERT INTO $t (id, side, v) SELECT id, side, v + 1 FROM gone",
	}
	for i, form := range g.rand.Perm(len(writes)) {
		id := i % rows
		fill := strings.NewReplacer("$t", target, "$k", fmt.Sprintf("%d, %d", id, id%2), "$v", g.oneOf("4", "5", "-1", "NULL", "DEFAULT"))
		g.exec(fill.Replace(writes[form]) + " RETURNING *")
	}
	for _, name := range append(t.members, t.name, t.log) {
		g.exec("SELECT * FROM ONLY " + name)
	}
}

// createFeatureTable creates the table with its members and its log.
func (g *Generator) createFeatureTable() featureTable {
	t := featureTable{name: g.newName("featured"), log: g.newName("observed")}
	g.execf("CREATE TABLE %s (seen text)", t.log)
	columns := []string{"id int NOT NULL", "side int NOT NULL", "seen text",
		"v int " + g.drawDefault() + g.feature(" NOT NULL", " CONSTRAINT positive CHECK (v >= 0)"),
		"derived int " + g.feature("GENERATED ALWAYS AS (v * 2) STORED", "GENERATED ALWAYS AS (id + side) STORED")}
	// A member may have its columns in another order than the table.
	definition := func() string {
		g.rand.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
		return strings.Join(columns, ", ")
	}
	create := fmt.Sprintf("CREATE TABLE %s (%s, %s (id, side))", t.name, definition(), g.oneOf("PRIMARY KEY", "UNIQUE"))
	strategy := g.feature("LIST", "RANGE")
	if strategy == "" {
		g.exec(create)
		return t
	}
	g.execf("%s PARTITION BY %s (side)", create, strategy)
	for side := range 2 {
		bound := fmt.Sprintf("FOR VALUES IN (%d)", side)
		if strategy == "RANGE" {
			bound = fmt.Sprintf("FOR VALUES FROM (%d) TO (%d)", side, side+1)
		}
		if side == 1 {
			bound = g.oneOf(bound, "DEFAULT")
		}
		member := g.newName("member")
		t.members = append(t.members, member)
		if g.chance(50) {
			g.execf("CREATE TABLE %s PARTITION OF %s %s", member, t.name, bound)
			continue
		}
		g.execf("CREATE TABLE %s (%s)", member, definition())
		g.execf("ALTER TABLE %s ATTACH PARTITION %s %s", t.name, member, bound)
	}
	return t
}

// addObservingTriggers adds row triggers that record their event and the rows that they see. They
// may also change the new row, or skip it.
func (g *Generator) addObservingTriggers(t featureTable) {
	function := g.newName("observe")
	assignment := g.oneOf("NEW.v := NEW.v + 1;", "NEW.v := coalesce(NEW.v, 7);")
	if len(t.members) > 0 {
		// PostgreSQL 15 stores a stale generated value if an INSERT trigger changes a moved row.
		assignment = "IF TG_OP = 'UPDATE' THEN " + assignment + " END IF;"
	}
	effect := g.feature(assignment, "IF NEW.v = 5 THEN RETURN NULL; END IF;")
	g.execf("CREATE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE saw text := "+
		"concat(TG_WHEN, TG_OP, ROW(OLD.id, OLD.side, OLD.v, OLD.derived), ROW(NEW.id, NEW.side, NEW.v, NEW.derived)); BEGIN "+
		"IF TG_WHEN = 'AFTER' OR TG_OP = 'DELETE' THEN INSERT INTO %s VALUES (saw); RETURN OLD; END IF; "+
		"NEW.seen := concat(NEW.seen, saw); %s RETURN NEW; END $$", function, t.log, effect)
	for _, timing := range []string{"BEFORE", "AFTER"} {
		var events []string
		for _, event := range []string{"INSERT", g.oneOf("UPDATE", "UPDATE", "UPDATE OF v", "UPDATE OF side"), "DELETE"} {
			if g.chance(featurePercent) {
				events = append(events, event)
			}
		}
		if len(events) == 0 {
			continue
		}
		on := t.name
		if len(t.members) > 0 && g.chance(25) {
			on = pick(g.rand, t.members)
		}
		g.execf("CREATE TRIGGER %s %s %s ON %s FOR EACH ROW EXECUTE FUNCTION %s()", g.newName("observes"), timing, strings.Join(events, " OR "), on, function)
	}
}
