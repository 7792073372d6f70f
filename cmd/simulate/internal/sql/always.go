package sql

import (
	"fmt"
	"strings"

	"simulacrum/cluster/always"
	"simulacrum/db/sql/conn"
)

// maxSaid is how many commits a session remembers its statements for.
const maxSaid = 100_000

// always is .always: a query that must hold at every commit from now on. It holds if all values that it gives are true, or if it
// gives no rows. Without a query, the invariants are checked.
func (s *shell) always(arg string) {
	if s.world.replayed {
		s.complain(".always needs all commits of the cluster, which -at does not keep: put the query under always in the scenario")
		return
	}
	arg = strings.TrimSuffix(strings.TrimSpace(arg), ";")
	if arg == "" {
		s.checkAlways()
		return
	}
	if err := always.Validate(arg); err != nil {
		s.complain("%v", err)
		return
	}
	if !s.connected() {
		return
	}
	q := always.Invariant{Query: arg, Since: s.world.server.Clock().Last()}
	for _, name := range []string{"database", "search_path", "dialect"} { // by which the session understands the query
		if v, ok := s.world.conn.Setting(name); ok {
			q.Settings = append(q.Settings, [2]string{name, v})
		}
	}
	s.watched = append(s.watched, q)
}

// remember notes by which statements the session has committed last.
func (s *shell) remember(sql string) {
	c := s.world.conn
	if c == nil || len(s.said) >= maxSaid {
		return
	}
	s.saying = append(s.saying, sql)
	if c.Status() != conn.Idle {
		return
	}
	if at := c.Committed(); at != s.spoken {
		s.said[at], s.spoken = strings.Join(s.saying, "\n"), at
	}
	s.saying = nil
}

// checkAlways evaluates the invariants at each commit so far, and prints the results. It does not affect the session.
func (s *shell) checkAlways() {
	for _, r := range s.world.stage.Record.Check(s.watched) {
		switch {
		case r.Broken != nil:
			s.failed = true
			fmt.Fprintf(s.out, "Broken: %s\ngives %s after %s", r.Query, r.Gave, r.Broken)
			if said := s.said[r.Broken.Timestamp]; said != "" {
				fmt.Fprintf(s.out, " by\n  %s", strings.ReplaceAll(said, "\n", "\n  "))
			}
			fmt.Fprintf(s.out, "\nwhich changed\n  %s\n", strings.Join(r.Changes, "\n  "))
		case r.Err != nil:
			s.failed = true
			fmt.Fprintf(s.out, "Not judged to the end: %s\n%v\n", r.Query, r.Err)
		case r.Skipped > 0:
			fmt.Fprintf(s.out, "Held where it could be evaluated, but not checked at %d commits: %s\n%v\n", r.Skipped, r.Query, r.WhySkipped)
		default:
			fmt.Fprintf(s.out, "Always held, at %d commits that wrote what it reads: %s\n", r.Evaluated, r.Query)
		}
	}
}
