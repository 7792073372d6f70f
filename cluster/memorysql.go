package cluster

import (
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/client"
	"simulacrum/db/sql/memdb"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/sim/space"
)

// OpenInMemory returns an empty database that runs the optimizer and the operators of the cluster
// over tables in memory. region is where its gateway pretends to be, and batchRows is the size of
// the batches between operators, or 0 for the default. Statements that spill also run with failing
// temporary files.
func OpenInMemory(region string, batchRows int) queries.Client {
	db := memdb.New()
	db.Config.Settings.Region, db.Sizes.BatchRows = region, int64(batchRows)
	db.FailTempFiles = true
	return memoryClient{db}
}

// OpenInMemory lets a workload call the function of the same name.
func (s *Session) OpenInMemory(region string, batchRows int) queries.Client {
	return OpenInMemory(region, batchRows)
}

type memoryClient struct{ db *memdb.DB }

// Exec implements queries.Client. It handles the session variables that the oracles set, because
// the database has no sessions.
func (c memoryClient) Exec(sql string) (a queries.Answer, err error) {
	if rules, ok := strings.CutPrefix(sql, "SET optimizer_rules_off = "); ok {
		c.db.Config.Off = map[string]bool{}
		for rule := range strings.FieldsFuncSeq(rules, func(r rune) bool { return r == '\'' || r == ',' }) {
			c.db.Config.Off[rule] = true
		}
		return a, nil
	}
	if seed, ok := strings.CutPrefix(sql, "SET optimizer_cost_seed = "); ok {
		c.db.Config.Seed, err = strconv.ParseUint(seed, 10, 64)
		return a, err
	}
	if n, ok := strings.CutPrefix(sql, "SET optimizer_alternative = "); ok {
		c.db.Config.Alternative, err = strconv.Atoi(n)
		return a, err
	}
	if n, ok := strings.CutPrefix(sql, "SET spill_bytes = "); ok {
		c.db.Sizes.SpillBytes, err = strconv.ParseInt(n, 10, 64)
		return a, err
	}
	if mode, ok := strings.CutPrefix(sql, "SET distsql = "); ok {
		c.db.Distribute = mode == "always"
		return a, nil
	}
	if strings.HasPrefix(sql, "SET database = ") { // there is only one
		return a, nil
	}
	r, err := c.db.Exec(sql)
	if err != nil {
		e := sqlstate.As(err)
		return queries.Answer{Code: string(e.Code), Message: e.Message}, nil
	}
	a.Rows = (&client.Result{Values: r.Rows, Types: r.Types}).Texts()
	for _, x := range r.Accesses {
		a.Accesses = append(a.Accesses, []string{x.Operator, x.Index, x.Condition, x.Placeholder, x.Locality})
	}
	return a, nil
}

// AccessSpace returns the space of the ways in which a plan can read a table. Its axes are the
// fields of search.Access.
func AccessSpace() *space.Space {
	type where = map[string][]string
	operators, indexes, conditions, placeholders, localities := search.AccessAxes()
	except := func(all []string, omitted ...string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(v string) bool { return slices.Contains(omitted, v) })
	}
	return &space.Space{
		Name: "table accesses",
		Axes: []space.Axis{{Name: "operator", Values: operators}, {Name: "index", Values: indexes}, {Name: "condition", Values: conditions},
			{Name: "placeholder", Values: placeholders}, {Name: "locality", Values: localities}},
		Impossible: []space.Exclusion{
			{Where: where{"index": {"inverted"}, "operator": except(operators, "span scan", "index join")}, Reason: "an inverted index is only searched for one term, followed by an index join"},
			{Where: where{"index": {"primary"}, "operator": {"index join"}}, Reason: "the primary index has all stored columns"},
			{Where: where{"operator": {"home-first*"}, "locality": except(localities, "ROW")}, Reason: "only a REGIONAL BY ROW table has rows in several regions"},
			{Where: where{"operator": {"home-first lookup"}, "index": {"secondary"}}, Reason: "a lookup can stop in its home region only if the index is unique"},
			{Where: where{"condition": {"none"}, "index": {"partial", "inverted"}}, Reason: "the index needs a condition"},
			{Where: where{"condition": {"none"}, "operator": {"span scan"}}, Reason: "spans come from conditions"},
			{Where: where{"condition": {"none"}, "placeholder": {"open"}}, Reason: "the placeholder is part of a condition"},
			{Where: where{"condition": {"Placeholder"}, "placeholder": {"none", "bound"}}, Reason: "the condition is an open placeholder"},
			{Where: where{"operator": {"limited scan"}, "condition": {"Placeholder", "Quantified", "Cast", "Case", "Coalesce", "Field", "Subscript", "Subquery"}},
				Reason: "a limited scan has no filter, and memo.RangesOf cannot turn this condition into spans"},
		},
	}
}

// AccessSpace lets a workload call the function of the same name.
func (s *Session) AccessSpace() *space.Space { return AccessSpace() }
