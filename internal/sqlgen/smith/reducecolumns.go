package smith

import (
	"slices"
	"strings"
)

// DefinedColumn is a column of a CREATE TABLE statement in a script.
type DefinedColumn struct{ Table, Name string }

// DefinedColumns returns the columns that the CREATE TABLE statements of a script define.
func DefinedColumns(script []string) []DefinedColumn {
	var columns []DefinedColumn
	keywords := strings.Fields("CONSTRAINT PRIMARY UNIQUE INDEX INVERTED FAMILY CHECK FOREIGN LIKE")
	for _, sql := range script {
		tokens, _ := tokenize(sql, 0)
		if table, list := tableAndList(tokens); list > 0 && tokens[0].text == "CREATE" {
			for _, item := range listItems(tokens[list]) {
				if !slices.Contains(keywords, item[0].text) {
					columns = append(columns, DefinedColumn{table, item[0].text})
				}
			}
		}
	}
	return columns
}

// Remove returns a script without the column, the indexes and constraints of its CREATE TABLE that
// mention it, and its values in INSERT statements. ReduceText cannot do that, because it takes
// several edits at once.
func (c DefinedColumn) Remove(script []string) []string {
	script = slices.Clone(script)
	for i, sql := range script {
		tokens, _ := tokenize(sql, 0)
		table, list := tableAndList(tokens)
		if list == 0 || table != c.Table {
			continue
		}
		var positions []int
		for j, item := range listItems(tokens[list]) {
			if mentionsWord(item, c.Name) {
				positions = append(positions, j)
			}
		}
		last := list
		if tokens[0].text != "CREATE" && list+1 < len(tokens) && tokens[list+1].text == "VALUES" {
			for last++; last+1 < len(tokens) && (tokens[last+1].text == "(" || tokens[last+1].text == ","); last++ {
			}
		}
		for j := last; j >= list && len(positions) > 0; j-- { // from the end, so that offsets stay valid
			if tokens[j].text == "(" {
				sql = withoutItems(sql, tokens[j], positions)
			}
		}
		script[i] = sql
	}
	return script
}

// tableAndList returns the table of a CREATE TABLE, INSERT or UPSERT statement and the index of its
// list of columns. The index is 0 for other statements.
func tableAndList(tokens []token) (table string, list int) {
	list = slices.IndexFunc(tokens, func(t token) bool { return t.text == "(" })
	switch {
	case list < 3:
	case tokens[0].text == "CREATE" && tokens[1].text == "TABLE":
		return tokens[list-1].text, list
	case tokens[1].text == "INTO" && tokens[list-1].text != "VALUES":
		return tokens[2].text, list
	}
	return "", 0
}

// listItems splits the contents of a group at its commas. No item is empty.
func listItems(group token) (items [][]token) {
	start := 0
	for i := 0; i <= len(group.children); i++ {
		if i == len(group.children) || group.children[i].text == "," {
			if i > start {
				items = append(items, group.children[start:i])
			}
			start = i + 1
		}
	}
	return items
}

func mentionsWord(tokens []token, word string) bool {
	return slices.ContainsFunc(tokens, func(t token) bool { return t.text == word || mentionsWord(t.children, word) })
}

func withoutItems(sql string, group token, positions []int) string {
	var kept []string
	for i, item := range listItems(group) {
		if !slices.Contains(positions, i) {
			kept = append(kept, sql[item[0].start:item[len(item)-1].end])
		}
	}
	return sql[:group.start] + "(" + commas(kept) + ")" + sql[group.end:]
}
