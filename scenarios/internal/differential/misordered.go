package differential

import (
	"bytes"
	"regexp"
	"slices"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/scenarios/internal/corpus"
)

const tsvectorOID, tsqueryOID = 3614, 3615

// misorderedColumns names the columns whose values sort otherwise than in PostgreSQL, because a response
// has shown them to be of the type hstore, tsvector or tsquery. A comparison of such a column selects other rows.
type misorderedColumns []string

// add adds such columns of a response. An hstore has no fixed OID, so only its values reveal it.
func (m *misorderedColumns) add(r *wire.Response) {
	for i, name := range r.Columns {
		isTextSearch := i < len(r.OIDs) && (r.OIDs[i] == tsvectorOID || r.OIDs[i] == tsqueryOID)
		hasHstore := func(row [][]byte) bool { return i < len(row) && bytes.Contains(row[i], []byte(`"=>`)) }
		if !slices.Contains(*m, name) && (isTextSearch || slices.ContainsFunc(r.Rows, hasHstore)) {
			*m = append(*m, name)
		}
	}
}

// comparedName matches a name before an inequality, or as the first key of a range partition.
var comparedName = regexp.MustCompile(`(\w+)"? (?:[<>]=?|BETWEEN) |RANGE \("?(\w+)`)

// areComparedBy reports whether a statement depends on the order of one of the columns.
func (m misorderedColumns) areComparedBy(s *corpus.Statement) bool {
	return slices.ContainsFunc(comparedName.FindAllStringSubmatch(s.SQL, -1), func(match []string) bool {
		return slices.Contains(m, match[1]+match[2])
	})
}

// comparer is the kind of statement that has a comparison.
type comparer string

const (
	inStatement  comparer = "statement"
	inView       comparer = "view"
	inDefinition comparer = "definition"
)

// comparesMisordered reports whether the statement, a view that it names, or a related definition
// compares such a column. An earlier write that has selected other rows has already ended the replay.
func (d *Difference) comparesMisordered(where comparer) bool {
	if where == inStatement {
		return d.misordered.areComparedBy(d.Statement)
	}
	return slices.ContainsFunc(d.Related, func(s *corpus.Statement) bool {
		_, isView := s.Tree.(*tree.CreateView)
		applies := where == inDefinition && !s.IsDML() || where == inView && isView && d.Mentions(s.Defines())
		return applies && d.misordered.areComparedBy(s)
	})
}
