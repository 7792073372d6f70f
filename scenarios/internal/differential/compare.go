package differential

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/scenarios/internal/corpus"
)

// differingPart names the first part in which two responses differ, or returns "".
func differingPart(s *corpus.Statement, got, want *wire.Response) string {
	switch {
	case got.Code != want.Code:
		return "outcome"
	case got.Code != "":
		return ""
	case !slices.Equal(sortedLines(got), sortedLines(want)):
		return "rows"
	case !sameOrder(s, got, want):
		return "order"
	case got.Tag != want.Tag:
		return "tag"
	case !slices.Equal(got.Columns, want.Columns):
		return "names"
	}
	return ""
}

// markedNotices returns the notices that the tests mark with "@", except those of attempts that the
// database has reported as undone.
func markedNotices(r *wire.Response) (marked []string) {
	for _, notice := range r.Notices {
		switch {
		case strings.HasPrefix(notice, "the transaction is retried"):
			marked = nil
		case strings.HasPrefix(notice, "@"):
			marked = append(marked, notice)
		}
	}
	return marked
}

// sortedLines returns the rows, including those of COPY, and the marked notices.
func sortedLines(r *wire.Response) []string {
	lines := markedNotices(r)
	lines = append(lines, copiedRows(r.Copied)...)
	for _, row := range r.Rows {
		lines = append(lines, strings.Join(lists.Map(row, formatValue), "|"))
	}
	slices.Sort(lines)
	return lines
}

// copiedRows splits the data of COPY into lines, or into a header, tuples and a trailer if it is binary.
func copiedRows(data []byte) []string {
	rest, isBinary := bytes.CutPrefix(data, []byte(wire.BinaryCopyHeader))
	if !isBinary {
		return slices.Collect(strings.Lines(string(data)))
	}
	rows := []string{wire.BinaryCopyHeader}
	for len(rest) >= 2 {
		end := 2
		for fields := int16(binary.BigEndian.Uint16(rest)); fields > 0 && end+4 <= len(rest); fields-- {
			length := int32(binary.BigEndian.Uint32(rest[end:])) // -1 for NULL
			end = min(end+4+max(int(length), 0), len(rest))
		}
		rows = append(rows, string(rest[:end]))
		rest = rest[end:]
	}
	return append(rows, string(rest))
}

func formatValue(v []byte) string {
	if v == nil {
		return "NULL"
	}
	return tree.QuoteText(string(v))
}

// sameOrder reports whether two results with the same rows agree on the leading keys of ORDER BY
// that are among their columns. Rows with equal keys may have any order.
func sameOrder(s *corpus.Statement, got, want *wire.Response) bool {
	query, ok := s.Tree.(*tree.Select)
	if !ok {
		return true
	}
	for _, key := range query.OrderBy {
		column := -1
		switch x := key.X.(type) {
		case *tree.NumLit:
			position, _ := strconv.Atoi(x.Text)
			column = position - 1
		case *tree.ColumnRef:
			column = slices.Index(want.Columns, strings.Join(x.Parts, "."))
		}
		if column < 0 {
			break
		}
		if !slices.Equal(got.Column(column), want.Column(column)) {
			return false
		}
	}
	return true
}

// outcome returns "ok" and the command tag, or the SQLSTATE and the message.
func outcome(r *wire.Response) string {
	if r.Code == "" {
		return "ok " + r.Tag
	}
	return r.Code + " " + r.Message
}

// Results describes both responses, without the rows that they share.
func (d *Difference) Results() string {
	describe := func(r, other *wire.Response) string {
		if r.Code != "" {
			return outcome(r)
		}
		lines := sortedLines(r)
		for _, shared := range sortedLines(other) {
			if i, ok := slices.BinarySearch(lines, shared); ok {
				lines = slices.Delete(lines, i, i+1)
			}
		}
		if d.Part == "order" {
			lines = r.Lines()
		}
		return fmt.Sprintf("%s %v %s", r.Tag, r.Columns, strings.Join(lines[:min(len(lines), sqlclient.MaxPrintedRows)], "; "))
	}
	return fmt.Sprintf("Database: %.2000s\nReference: %.2000s", describe(d.Got, d.Want), describe(d.Want, d.Got))
}
