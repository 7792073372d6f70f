package scenarios

import "simulacrum/simtest/spec"

// Scripts implements spec.ScriptLister.
func (c *section) Scripts() (all []spec.Script) {
	p := c.Workload.Pgbench
	if p == nil {
		return nil
	}
	if p.Schema != "" {
		all = append(all, spec.Script{Name: p.Schema, Text: (*string)(&p.SchemaText)})
	}
	for i := range p.Scripts {
		all = append(all, spec.Script{Name: p.Scripts[i].File, Text: (*string)(&p.Scripts[i].Text)})
	}
	return all
}

// ReplaysSession implements spec.SessionReplayer.
func (c *section) ReplaysSession() bool { return c.Outside != "" }
