package tree

// CreateTrigger is CREATE [OR REPLACE] [CONSTRAINT] TRIGGER.
type CreateTrigger struct {
	Pos
	Replace    bool
	Constraint bool
	Name       string
	Timing     string   // "BEFORE", "AFTER" or "INSTEAD OF"
	Events     []string // "INSERT", "UPDATE", "DELETE", "TRUNCATE"
	Columns    []string // UPDATE OF
	Table      TableName
	From       *TableName // the referenced table of a constraint trigger, or nil
	Deferrable string     // as in ConstraintDef
	// OldTable and NewTable name the transition tables.
	OldTable, NewTable string
	ForEachRow         bool
	When               Expr
	Function           TableName
	Args               []string
}

// DropTrigger is DROP TRIGGER.
type DropTrigger struct {
	Pos
	IfExists bool
	Name     string
	Table    TableName
}

// RenameTrigger is ALTER TRIGGER ... RENAME TO.
type RenameTrigger struct {
	Pos
	Name  string
	Table TableName
	To    string
}

// EnableTrigger is the ENABLE TRIGGER or DISABLE TRIGGER command of ALTER TABLE.
type EnableTrigger struct {
	Pos
	Mode  string // "ENABLE", "ENABLE REPLICA", "ENABLE ALWAYS" or "DISABLE"
	Name  string
	Group string // "ALL" or "USER" if Name is empty
}

// EnableRowSecurity is the ENABLE or DISABLE ROW LEVEL SECURITY command of ALTER TABLE.
type EnableRowSecurity struct {
	Pos
	Enable bool
}

// trigger writes the nodes of this file, and reports whether n is one of them.
func (p *printer) trigger(n Node) bool {
	switch s := n.(type) {
	case *CreateTrigger:
		p.createTrigger(s)
	case *DropTrigger:
		p.put("DROP TRIGGER ", exists(s.IfExists, false), name(s.Name), " ON ", s.Table)
	case *RenameTrigger:
		p.put("ALTER TRIGGER ", name(s.Name), " ON ", s.Table, " RENAME TO ", name(s.To))
	case *EnableTrigger:
		p.put(s.Mode, " TRIGGER ", s.Group)
		if s.Group == "" {
			p.put(name(s.Name))
		}
	case *EnableRowSecurity:
		p.put(when(s.Enable, "ENABLE"), when(!s.Enable, "DISABLE"), " ROW LEVEL SECURITY")
	default:
		return false
	}
	return true
}

func (p *printer) createTrigger(s *CreateTrigger) {
	p.put("CREATE ", when(s.Replace, "OR REPLACE "), when(s.Constraint, "CONSTRAINT "), "TRIGGER ", name(s.Name), " ", s.Timing)
	for i, event := range s.Events {
		p.put(when(i > 0, " OR"), " ", event)
		if event == "UPDATE" && len(s.Columns) > 0 {
			p.put(" OF ", names(s.Columns))
		}
	}
	p.put(" ON ", s.Table)
	if s.From != nil {
		p.put(" FROM ", s.From)
	}
	switch {
	case !s.Constraint:
	case s.Deferrable == "INITIALLY DEFERRED":
		p.put(" DEFERRABLE INITIALLY DEFERRED")
	default:
		p.put(when(s.Deferrable == "", " NOT"), " DEFERRABLE INITIALLY IMMEDIATE")
	}
	p.put(when(s.OldTable != "" || s.NewTable != "", " REFERENCING"))
	if s.OldTable != "" {
		p.put(" OLD TABLE AS ", name(s.OldTable))
	}
	if s.NewTable != "" {
		p.put(" NEW TABLE AS ", name(s.NewTable))
	}
	p.put(" FOR EACH ", when(s.ForEachRow, "ROW"), when(!s.ForEachRow, "STATEMENT"))
	if s.When != nil {
		p.put(" WHEN (", s.When, ")")
	}
	p.put(" EXECUTE FUNCTION ", s.Function, "(")
	each(p, s.Args, func(arg string) { p.put(text(arg)) })
	p.put(")")
}
