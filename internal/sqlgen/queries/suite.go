package queries

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/verdict/excuse"
)

// Suite is a generated schema, and the source of comparisons over it.
type Suite struct {
	// Excuses counts the differences that comparisons tolerate. It may be nil.
	Excuses *excuse.Ledger

	gen    *smith.Generator
	schema []string
	rules  []string
	// inMemory is set if the database has only the optimizer and the operators.
	inMemory bool
	prepared int // the number of statements prepared so far
}

// GenerateSuite generates a schema. rules are the names that optimizer_rules_off accepts.
func GenerateSuite(c *smith.Catalog, o smith.Options, rules []string) *Suite {
	o.Deterministic = true
	s := &Suite{gen: smith.New(c, o), rules: rules}
	s.schema = lists.Map(s.gen.CreateSchema(), func(stmt smith.Statement) string { return stmt.SQL })
	s.gen.AddUnreachableArms()
	return s
}

// Schema returns the statements that create the tables, their indexes, rows and statistics.
func (s *Suite) Schema() []string { return slices.Clone(s.schema) }

// ChooseOracle returns the name of a random oracle that the database supports.
func (s *Suite) ChooseOracle(rng *rand.Rand) string {
	var names []string
	for _, o := range oracles {
		if !s.inMemory || !slices.Contains([]string{"distributed", "parameters", "lookups"}, o.name) {
			names = append(names, slices.Repeat([]string{o.name}, o.weight)...)
		}
	}
	return names[rng.IntN(len(names))]
}

// Comparison returns a comparison for one of Oracles, with random settings.
func (s *Suite) Comparison(rng *rand.Rand, name string) (Comparison, error) {
	i := slices.IndexFunc(oracles, func(o oracle) bool { return o.name == name })
	if i < 0 {
		return Comparison{}, fmt.Errorf("there is no oracle %q; there are %s", name, strings.Join(Oracles(), ", "))
	}
	s.gen.Rand = rng
	x := oracles[i].generate(s)
	x.Oracle, x.Excuses, x.suite = name, s.Excuses, s
	if name != "plans" && s.intN(100) < 35 {
		x.settings = append(x.settings, s.costSeed())
	}
	distributedPercent := 40
	if s.inMemory { // these runs are mainly for the optimizer
		distributedPercent = 15
	}
	if name != "distributed" && s.intN(100) < distributedPercent {
		x.settings = append(x.settings, distribution("always"))
	}
	if !s.inMemory && s.intN(100) < 8 {
		x.settings = append(x.settings, setting{"work_mem", "'64kB'", "DEFAULT"})
	}
	return x, nil
}

// DML returns a write to a random table. It may violate a constraint.
func (s *Suite) DML(rng *rand.Rand) string {
	s.gen.Rand = rng
	return s.gen.Nondeterministic().DML().SQL
}

// Spread returns statements that split each table, or one of its indexes, and scatter the ranges.
func (s *Suite) Spread() []string {
	var out []string
	for _, t := range s.gen.Schema.BaseTables() {
		if !strings.HasPrefix(t.Locality, "REGIONAL BY ROW") { // has ranges in each region anyway
			split, scatter := s.gen.SplitAt(t)
			out = append(out, split, scatter)
		}
	}
	return out
}

// Split returns a statement that splits a random table or index.
func (s *Suite) Split(rng *rand.Rand) string {
	s.gen.Rand = rng
	split, _ := s.gen.SplitAt(s.table())
	return split
}

// Statistics returns a statement that collects or injects the statistics of a random table.
func (s *Suite) Statistics(rng *rand.Rand) string {
	s.gen.Rand = rng
	return s.gen.Statistics(s.table()).SQL
}

func (s *Suite) intN(n int) int { return s.gen.Rand.IntN(n) }

func (s *Suite) table() *smith.Table {
	tables := s.gen.Schema.BaseTables()
	return tables[s.intN(len(tables))]
}

// rulesOff returns a setting that turns off all optimizer rules, or about half of them.
func (s *Suite) rulesOff() setting {
	if s.intN(2) == 0 {
		return rulesOff(s.rules)
	}
	return rulesOff(slices.DeleteFunc(slices.Clone(s.rules), func(string) bool { return s.intN(2) == 0 }))
}

const rulesVariable = "optimizer_rules_off"

func rulesOff(rules []string) setting {
	return setting{rulesVariable, "'" + strings.Join(rules, ",") + "'", "''"}
}

func (s *Suite) costSeed() setting {
	return setting{"optimizer_cost_seed", strconv.Itoa(1 + s.intN(1000)), "0"}
}

func distribution(mode string) setting { return setting{"distsql", mode, "DEFAULT"} }
