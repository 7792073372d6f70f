package portal

import (
	"strconv"

	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
	"simulacrum/db/sql/virtual"
)

// Texts longer than these, in bytes, are not cached and not matched against templates.
const (
	maxCachedText   = 4096
	maxTemplateText = 1024
)

// Cache remembers statements and their plans by text.
//
// Clients that do not prepare statements send the same text with different numbers. For point reads
// the cache also keeps a template, which is the text with placeholders for those numbers, so that
// only the first such query is parsed and planned.
type Cache struct {
	// Limit is how many statements, and how many templates, the cache holds before it is emptied.
	Limit int
	// Parsed, if not nil, is called with the length of each text that is not found in the cache.
	Parsed func(bytes int)

	statements map[string]*Statement
	templates  map[string]*Statement
	scratch    []byte
}

// Clear empties the cache.
func (c *Cache) Clear() { c.statements, c.templates = nil, nil }

// Parse returns the statements of a text.
func (c *Cache) Parse(sql string) ([]*Statement, error) {
	if s := c.statements[sql]; s != nil {
		return []*Statement{s}, nil
	}
	if c.Parsed != nil {
		c.Parsed(len(sql))
	}
	parsed, err := parser.Parse(sql)
	if err != nil {
		return nil, err
	}
	all := make([]*Statement, len(parsed))
	for i := range parsed {
		virtual.Expand(&parsed[i])
		all[i] = &Statement{Tree: parsed[i].Tree, Text: parsed[i].Text, NumParams: parsed[i].Params, Notices: parsed[i].Notices, Ints: parsed[i].Ints}
	}
	if len(all) == 1 && all[0].HasPlan() && len(sql) <= maxCachedText {
		c.put(&c.statements, sql, all[0])
	}
	return all, nil
}

func (c *Cache) put(m *map[string]*Statement, text string, s *Statement) {
	if *m == nil || len(*m) >= c.Limit {
		*m = map[string]*Statement{}
	}
	(*m)[text] = s
}

// Template returns the point read that differs from sql only in its numbers, together with those
// numbers. It returns nil if no such statement was planned at the given stamp.
func (c *Cache) Template(sql string, now Stamp) (*Statement, []types.Datum) {
	if len(c.templates) == 0 || len(sql) > maxTemplateText {
		return nil, nil
	}
	text, args, ok := withPlaceholders(c.scratch[:0], sql)
	c.scratch = text
	if !ok {
		return nil, nil
	}
	s := c.templates[string(text)]
	if s == nil || s.Point == nil || s.Stamp != now {
		return nil, nil
	}
	return s, args
}

// AddTemplate derives a template from the text of a point read that was planned at the given stamp.
// Every number must be part of the key: elsewhere, as in ORDER BY 2, a placeholder has another meaning.
func (c *Cache) AddTemplate(sql string, now Stamp, planner func(*Statement, []types.Datum) (*plan.Plan, error)) {
	if len(sql) > maxTemplateText {
		return
	}
	text, args, ok := withPlaceholders(nil, sql)
	if !ok {
		return
	}
	if old := c.templates[string(text)]; old != nil && old.Stamp == now {
		return // an earlier attempt found that the text has no template
	}
	s := &Statement{}
	if all, err := parser.Parse(string(text)); err == nil && len(all) == 1 && all[0].Ints == nil {
		s.Tree, s.Text, s.NumParams = all[0].Tree, all[0].Text, all[0].Params
		for range args {
			s.Declared = append(s.Declared, types.IntType)
		}
		if p, err := planner(s, args); err == nil && s.Prepared != nil && s.Prepared.IsGeneric() {
			s.Point = NewPointRead(p)
		}
	}
	if s.Point != nil && !s.Point.usesEachOnce(len(args)) {
		s.Point = nil
	}
	s.Stamp = now
	c.put(&c.templates, string(text), s)
}

// withPlaceholders appends sql to b with its integers replaced by $1, $2 and so on. ok is false if
// there are no integers, or if the text has quotes, comments or placeholders.
func withPlaceholders(b []byte, sql string) (text []byte, args []types.Datum, ok bool) {
	word := false // the last character belongs to a name or a number
	for i := 0; i < len(sql); i++ {
		c := sql[i]
		switch {
		case c == '\'' || c == '"' || c == '$' || c == '\\' || c >= 0x80,
			i > 0 && (c == '-' && sql[i-1] == '-' || c == '*' && sql[i-1] == '/'):
			return b, nil, false
		case c < '0' || c > '9' || word:
			word = c == '_' || c == '.' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
			b = append(b, c)
			continue
		}
		end := i + 1
		for end < len(sql) && sql[end] >= '0' && sql[end] <= '9' {
			end++
		}
		if end < len(sql) && (sql[end] == '.' || sql[end] == '_' || sql[end]|0x20 >= 'a' && sql[end]|0x20 <= 'z') {
			return b, nil, false
		}
		n, err := strconv.ParseInt(sql[i:end], 10, 64)
		if err != nil {
			return b, nil, false
		}
		args = append(args, types.Int(n))
		b = strconv.AppendInt(append(b, '$'), int64(len(args)), 10)
		i = end - 1
	}
	return b, args, len(args) > 0
}
