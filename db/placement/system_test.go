package placement

import (
	"testing"

	"simulacrum/db/keys"
)

func TestSystemRangesFollowTheMostDemandingPart(t *testing.T) {
	const (
		five     = "num_replicas = 5"
		raised   = "num_replicas = 5, num_voters = 5"
		inEast   = "constraints = '[+region=east]'"
		inZone   = "constraints = '[+region=east,+zone=a]'"
		each     = "constraints = '{+region=east: 1, +region=west: 1, +region=north: 1}'"
		zoneGoal = "num_replicas = 5, num_voters = 3, voter_constraints = '[+region=east]', " + each
	)
	parse := func(text string) Config {
		c, err := ParseConfig(text, DefaultConfig())
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	table := keys.Span{Key: keys.TablePrefix(60), EndKey: keys.TablePrefix(61)}
	expect := func(t *testing.T, l *Layout, k keys.Key, text string) {
		t.Helper()
		effective, want := l.Effective(), parse(text)
		if err := effective.Validate(); err != nil {
			t.Fatal(err)
		}
		if got := effective.For(k); got.String() != want.String() {
			t.Errorf("%s has %s, want %s", k, got, &want)
		}
	}
	for _, c := range []struct{ name, base, table, want string }{
		{"more voters", "", five, raised},
		{"fewer voters", five, "", five},
		{"a fourth voter survives no more", "", "num_replicas = 4", ""},
		{"non-voters", "", zoneGoal, ""},
		{"a shared constraint stays", inEast, five + ", " + inEast, raised + ", " + inEast},
		{"region goal", zoneGoal, raised + ", voter_constraints = '{+region=west: 2}', " + each, raised + ", " + each},
		{"three voters in three regions", inEast, each, ""},
		{"a majority in one region", "constraints = '{+region=east: 2}'", each, ""},
		{"a prohibited region", "constraints = '[-region=east]'", each, ""},
		{"a larger domain", inZone, inEast, ""},
		{"a smaller domain", inEast, inZone, inEast},
		{"one voter survives nothing", inEast, "num_replicas = 1", inEast},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := &Layout{parse(c.base), []Part{{table, parse(c.table)}}}
			for _, k := range []keys.Key{keys.Min, keys.NodeLivenessKey(1), keys.TablePrefix(keys.FirstUserTable - 1)} {
				expect(t, l, k, c.want)
			}
			expect(t, l, keys.TablePrefix(keys.FirstUserTable), c.base)
			expect(t, l, table.Key, c.table)
		})
	}
	t.Run("an operator's part stays, and the schema's gets voters", func(t *testing.T) {
		l := &Layout{DefaultConfig(), []Part{
			{keys.Span{Key: keys.Min, EndKey: keys.SystemEnd}, parse(inEast)},
			{keys.Span{Key: keys.TablePrefix(1), EndKey: keys.TablePrefix(5)}, parse(zoneGoal)},
			{table, parse(five)},
		}}
		expect(t, l, keys.Min, inEast)
		expect(t, l, keys.TablePrefix(1), raised+", "+each)
		expect(t, l, keys.TablePrefix(5), raised)
	})
}
