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
	asked    int
	ended    bool     // asked for at the end
	broken   []string // with rows that break them
	brokenAt uint64   // the event in which the first was found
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
		if len(broken) > 0 {
			c.NoteEvent(&p.brokenAt)
		}
	}
	return o.Err
}

// EvaluateAtEnd evaluates the conditions when the first slot is read back, and retries until
// each has a result. After a failure it uses a transaction for each condition: from a distant
// region, one transaction for all of them can exceed the client's timeout every time.
func (p *Conditions) EvaluateAtEnd(t env.Task, c *Client, slot int, all []Condition) error {
	if slot > 0 {
		return nil
	}
	for n := len(all); ; {
		if err := p.Evaluate(t, c, all[:n]); err != nil {
			if t.Sleep(p.Backoff(c)) != nil || c.Done() {
				return err
			}
			n = min(n, 1)
		} else if all = all[n:]; len(all) == 0 {
			p.ended = true
			return nil
		}
	}
}

func (p *Conditions) Verdict(check string) checker.Verdict {
	v := checker.Verdict{Check: check, Valid: checker.OK, Details: p.broken, Summary: fmt.Sprintf("all %s hold", checker.Plural(p.asked, "consistency condition")),
		Counts: []checker.Count{{Name: "promises asked for", N: int64(p.asked)}}}
	switch {
	case len(p.broken) > 0:
		v.Valid, v.Summary, v.Event = checker.Violation, p.broken[0], p.brokenAt
	case !p.ended:
		v.Valid, v.Summary = checker.Unknown, "no client could read the tables at the end"
	}
	return v
}
