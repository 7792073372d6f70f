package driver

import (
	"fmt"
	"strings"

	"simulacrum/checker"
	"simulacrum/sim/env"
)

// Condition is what the rows of some tables must fulfil. The query gives some rows that break it.
type Condition struct{ Description, Query string }

// Conditions are asked for by clients, all at one timestamp.
type Conditions struct {
	*Base
	asked  int
	ended  bool     // asked for at the end
	broken []string // with rows that break them
}

func (p *Conditions) Evaluate(t env.Task, c *Client, all []Condition) error {
	var broken []string
	o := p.Transact(t, c, TxnOptions{Name: "promises"}, func(x *Transaction) error {
		broken = nil
		for _, q := range all {
			res, err := x.Exec(t, q.Query)
			if err != nil {
				return err
			}
			for _, row := range res.Rows {
				broken = append(broken, fmt.Sprintf("%s: violated by (%s)", q.Description, strings.Join(row, ", ")))
			}
		}
		return nil
	})
	if o.OK() {
		p.asked, p.broken = p.asked+len(all), append(p.broken, broken...)
	}
	return o.Err
}

// EvaluateAtEnd asks for them until there is an answer, when the first slot is read back.
func (p *Conditions) EvaluateAtEnd(t env.Task, c *Client, slot int, all []Condition) error {
	if slot > 0 {
		return nil
	}
	for {
		err := p.Evaluate(t, c, all)
		p.ended = p.ended || err == nil
		if err == nil || t.Sleep(p.Backoff(c)) != nil || c.Done() {
			return err
		}
	}
}

func (p *Conditions) Verdict(check string) checker.Verdict {
	v := checker.Verdict{Check: check, Valid: checker.OK, Details: p.broken, Summary: fmt.Sprintf("all %s hold", checker.Plural(p.asked, "consistency condition")),
		Counts: []checker.Count{{Name: "promises asked for", N: int64(p.asked)}}}
	switch {
	case len(p.broken) > 0:
		v.Valid, v.Summary = checker.Violation, p.broken[0]
	case !p.ended:
		v.Valid, v.Summary = checker.Unknown, "no client could read the tables at the end"
	}
	return v
}
