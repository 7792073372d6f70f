package frontend

import (
	"crypto/md5"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// structuredTypes checks exclusion constraints, collations, hstore, ltree and large objects against models.
func (t *trial) structuredTypes() {
	t.root.exec("SET dialect = " + t.oneOf("postgresql", "cockroachdb"))
	t.root.exec("CREATE EXTENSION btree_gist; CREATE EXTENSION hstore; CREATE EXTENSION ltree; CREATE EXTENSION pg_trgm; CREATE EXTENSION unaccent")
	t.checkExclusion()
	t.checkPathsAndPairs()
	t.checkLargeObject()
}

// checkExclusion books slots in rooms whose names ignore case.
func (t *trial) checkExclusion() {
	c, deferral := t.root, t.oneOf("", "", " INITIALLY DEFERRED")
	c.exec("CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
	c.exec("CREATE TABLE bookings (room TEXT COLLATE caseless, slots int4range, EXCLUDE USING gist (room WITH =, slots WITH &&)" + deferral + ")")
	taken := map[string]uint{} // a bit for each slot
	t.repeat(12, func() {
		room, first, n := t.oneOf("u", "U", "ü", "Ü"), t.IntN(8), t.IntN(4)
		key, slots := strings.ToLower(room), uint(1<<n-1)<<first
		insert := fmt.Sprintf("INSERT INTO bookings VALUES ('%s', int4range(%d, %d))", room, first, first+n)
		switch {
		case t.IntN(8) == 0:
			c.exec("DELETE FROM bookings WHERE room = '" + room + "'")
			taken[key] = 0
		case taken[key]&slots == 0:
			c.rows(insert+" RETURNING lower(unaccent(room))", "u")
			taken[key] |= slots
		case deferral == "" && t.IntN(2) == 0:
			c.rows(insert + " ON CONFLICT DO NOTHING RETURNING room")
		default:
			c.expect("23P01", insert)
		}
	})
}

// checkPathsAndPairs keeps an hstore for each ltree, under a primary key that may be hash-sharded.
func (t *trial) checkPathsAndPairs() {
	c := t.root
	c.exec("CREATE TABLE nodes (place ltree PRIMARY KEY" + t.oneOf("", " USING HASH") + ", pairs hstore)")
	c.exec("CREATE INDEX ON nodes USING " + t.oneOf("gist (place)", "gin (pairs)", "gin ((pairs -> 'x') gin_trgm_ops)"))
	values := map[string]string{}
	t.repeat(8, func() {
		root, value := t.oneOf("a", "ab", "a.b"), t.mixedCase()
		place := root + t.oneOf("", ".b", ".c")
		values[place] = value
		c.rows(fmt.Sprintf(`INSERT INTO nodes VALUES ('%s', 'x=>%s') ON CONFLICT (place) DO UPDATE SET pairs = nodes.pairs || excluded.pairs
			RETURNING similarity(pairs['x'], upper('%[2]s'))`, place, value), "1")
		var want []string
		for _, p := range slices.Sorted(maps.Keys(values)) {
			if strings.HasPrefix(p+".", root+".") {
				want = append(want, p+" "+values[p])
			}
		}
		c.rows("SELECT place, pairs -> 'x' FROM nodes WHERE place "+fmt.Sprintf(t.oneOf("<@ '%s'", "~ '%s.*'"), root)+" ORDER BY place", want...)
	})
}

// checkLargeObject writes and truncates an object of a few pages.
func (t *trial) checkLargeObject() {
	t.root.exec("SELECT lo_create(1)")
	var content []byte
	t.repeat(4, func() {
		at, word, n := t.IntN(40000), t.mixedCase(), 1+t.IntN(8000)
		content = append(content, make([]byte, max(at-len(content), 0))...)
		if t.IntN(3) == 0 {
			t.root.exec(fmt.Sprintf("SELECT lo_truncate(lo_open(1, 131072), %d)", at))
			content = content[:at]
		} else {
			t.root.exec(fmt.Sprintf("SELECT lo_put(1, %d, repeat('%s', %d)::BYTEA)", at, word, n))
			content = slices.Replace(content, at, min(at+n*len(word), len(content)), []byte(strings.Repeat(word, n))...)
		}
		t.root.rows("SELECT md5(lo_get(1))", fmt.Sprintf("%x", md5.Sum(content)))
	})
	t.root.exec("SELECT lo_unlink(1)")
}
