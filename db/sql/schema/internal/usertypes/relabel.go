package usertypes

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// relabel makes stored expressions and views follow ALTER TYPE ... RENAME VALUE, which has been saved.
func relabel(e *ddl.Statement, database catalog.ID, from, to string) error {
	tables := e.Catalog.Tables(database)
	slices.SortStableFunc(tables, func(a, b *catalog.Table) int { return int(a.ID) - int(b.ID) }) // views follow what they read
	for _, old := range tables {
		if !slices.ContainsFunc(sqltext.OfTable(old), func(s sqltext.Text) bool {
			return strings.Contains(*s.Text, from) || strings.Contains(*s.Text, tree.QuoteText(from))
		}) {
			continue
		}
		t, err := e.ModifyTable(old)
		if err != nil {
			return err
		}
		texts := sqltext.OfTable(t)
		// A query of the table also compiles its other expressions, so it gets the new label in all of them first.
		original := make([]string, len(texts))
		for i, s := range texts {
			original[i] = *s.Text
			*s.Text = strings.ReplaceAll(*s.Text, tree.QuoteText(from), tree.QuoteText(to))
		}
		if err := e.Preview(t); err != nil {
			return err
		}
		for i, s := range texts {
			if *s.Text, err = relabeled(e, s, original[i], from, to); err != nil {
				return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot rename enum label %q because %q depends on it", from, t.Name).
					WithDetail("%s would be invalid: %v", original[i], err)
			}
		}
		if err := e.SaveTable(t); err != nil {
			return err
		}
	}
	return nil
}

// relabeled replaces the literals of a text that stand for the old label. A literal has no type of
// its own, so each is tried: it is a label if the text fails to compile with it.
func relabeled(e *ddl.Statement, s sqltext.Text, text, from, to string) (string, error) {
	invalid := func(text string) error {
		if err := e.Runner.Prepare(s.Before + text + s.After); err != nil && sqlstate.CodeOf(err) == sqlstate.InvalidTextRepresentation {
			return err
		}
		return nil
	}
	if text == "" {
		return "", nil
	}
	old, renamed := tree.QuoteText(from), tree.QuoteText(to)
	parts := strings.Split(text, old)
	out := parts[0]
	for i := 1; i < len(parts); i++ {
		literal := old
		if invalid(out+old+strings.Join(parts[i:], renamed)) != nil {
			literal = renamed
		}
		out += literal + parts[i]
	}
	return out, invalid(out) // the label may be inside an array literal
}
