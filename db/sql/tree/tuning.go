package tree

type (
	// Tuning is a statement that only concerns PostgreSQL's storage, planner or replication, such as
	// CLUSTER. Executing it checks the names of its tables and columns, and does nothing else.
	Tuning struct {
		Pos
		Tag     string
		Text    string // as written
		Tables  []TableName
		Columns []Expr // over each of Tables
		Index   string // of each of Tables, or ""
	}
	// TuneTable is such a command of ALTER TABLE.
	TuneTable struct {
		Pos
		Clause string // such as "CLUSTER ON"
		Index  string // follows Clause, or is ""
	}
)

func (p *printer) tuneTable(c *TuneTable) {
	p.put(c.Clause)
	if c.Index != "" {
		p.put(" ", name(c.Index))
	}
}
