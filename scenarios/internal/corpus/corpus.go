package corpus

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
)

// Corpus is a set of examples. It is immutable, so concurrent runs can share it.
type Corpus struct {
	grafts       *Script
	graftQueries []*Statement
	concurrent   *Script
	public       []file // parsed on demand, since a run uses only a few
	all          []place
	tour         []passage
	byFeature    map[string][]place
	features     []string                   // the keys of byFeature, sorted
	donors       map[string][]reflect.Value // the values of each field of the syntax tree
	digest       []byte

	literals    *literals
	signatures  []builtins.Signature
	valueless   []string
	inspections []*Statement // of catalogs.sql
}

// hostStatements is the number of statements at the start of grafts.sql and concurrent.sql that create and fill their table.
const hostStatements = 2

// Episodes do not start from these scripts. The queries of catalogs.sql return little in an empty
// database, and concurrent.sql would send signals to the sessions of the reference.
const inspectionScript, concurrentScript = "examples/catalogs.sql", "examples/concurrent.sql"

// place is the position of an example.
type place struct {
	script *Script
	index  int
}

// passage holds the examples of a script from start up to, but not including, end.
type passage struct {
	script     *Script
	start, end int
}

// surroundings returns the passage that has the example in its middle.
func (p place) surroundings() passage {
	return passage{p.script, max(0, p.index-passageLength/2), min(len(p.script.Statements), p.index+passageLength/2)}
}

// Load returns the corpus of this module's scripts, and of those at the paths in public.
func Load(public []string) (*Corpus, error) {
	own, err := ownFiles()
	if err != nil {
		return nil, err
	}
	c := &Corpus{byFeature: map[string][]place{}, donors: map[string][]reflect.Value{}}
	hash := sha256.New()
	scripts := map[string]*Script{}
	for _, f := range own {
		scripts[f.name] = extract(f.name, f.text)
		for _, s := range scripts[f.name].Statements {
			fmt.Fprintln(hash, s.SQL, s.Input, s.fails, s.Deviates)
		}
	}
	c.grafts, c.concurrent, c.inspections = scripts["examples/grafts.sql"], scripts[concurrentScript], scripts[inspectionScript].Statements
	c.graftQueries = lists.Filter(c.grafts.Statements, (*Statement).IsQuery)
	for _, s := range c.inspections {
		s.Inspects = true
	}
	c.literals = newLiterals(scripts["examples/values.sql"])
	for _, f := range own {
		if f.name != inspectionScript && f.name != concurrentScript {
			c.index(scripts[f.name])
			c.addToTour(scripts[f.name])
		}
	}
	c.signatures, c.valueless = loadSignatures(c.literals)
	c.public, err = publicFiles(public)
	if err != nil {
		return nil, err
	}
	for _, f := range c.public {
		fmt.Fprintln(hash, f.name, f.text)
	}
	c.features = slices.Sorted(maps.Keys(c.byFeature))
	c.digest = hash.Sum(nil)
	return c, nil
}

// index makes the examples of a script available as starts of episodes, and their parts to mutations.
func (c *Corpus) index(script *Script) {
	for i, s := range script.Statements {
		c.all = append(c.all, place{script, i})
		if s.fails {
			continue
		}
		for _, feature := range Features(s.Tree) {
			c.byFeature[feature] = append(c.byFeature[feature], place{script, i})
		}
		// Parts of other scripts would add syntax that PostgreSQL lacks to most episodes.
		if script.Postgres && !s.Deviates && !s.repeats() {
			c.literals.collect(s)
			visitFields(reflect.ValueOf(s.Tree), func(f field) {
				if !f.value.IsZero() {
					c.donors[f.key()] = append(c.donors[f.key()], f.value)
				}
			})
		}
	}
}

// String identifies the corpus in a verdict.
func (c *Corpus) String() string {
	return fmt.Sprintf("corpus %x of %d examples and %d public scripts", c.digest[:4], len(c.all), len(c.public))
}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// drawExample returns an example of the project, half of the time by a syntax feature.
func (c *Corpus) drawExample(r *rand.Rand) place {
	if r.IntN(2) == 0 {
		return pick(r, c.byFeature[pick(r, c.features)])
	}
	return pick(r, c.all)
}

// drawStart returns the example around which an episode starts.
func (c *Corpus) drawStart(r *rand.Rand) place {
	if len(c.public) > 0 && r.IntN(8) == 0 {
		f := pick(r, c.public)
		if script := extract(f.name, f.text); len(script.Statements) > 0 {
			return place{script, r.IntN(len(script.Statements))}
		}
	}
	return c.drawExample(r)
}

// prerequisites returns the statements before start that define the objects of the statements from
// start to end, and up to limit statements that change those objects.
func (s *Script) prerequisites(start, end, limit int) []*Statement {
	objects := map[string]bool{}
	for _, earlier := range s.Statements[:start] {
		objects[earlier.Defines()] = true
	}
	needed := map[string]bool{}
	require := func(user *Statement) {
		for _, word := range user.Words {
			needed[word] = objects[word]
		}
		// An earlier object of that name belongs to another test.
		if !user.fails {
			delete(needed, user.Defines())
		}
	}
	for _, user := range slices.Backward(s.Statements[start:end]) {
		require(user)
	}
	var found []*Statement
	variables := map[string]bool{}
	for _, earlier := range slices.Backward(s.Statements[:start]) {
		if earlier.fails || earlier.rolledBack || earlier.IsQuery() || earlier.ControlsTransaction() {
			continue
		}
		keep := needed[earlier.Defines()]
		switch n := earlier.Tree.(type) {
		case *tree.CreateExtension:
			keep = true
		case *tree.Set:
			keep = limit > 0 && !variables[n.Name]
			variables[n.Name] = true
		default:
			if !keep && limit > 0 && slices.ContainsFunc(earlier.Words, func(w string) bool { return needed[w] }) {
				keep = true
				limit--
			}
		}
		if keep {
			require(earlier)
			found = append(found, earlier)
		}
	}
	slices.Reverse(found)
	return found
}
