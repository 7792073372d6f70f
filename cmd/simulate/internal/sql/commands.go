package sql

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// commands are what begins with a backslash or a point.
type command struct {
	name string // all of them, with blanks between
	args string // for the help
	help string
	run  func(s *shell, arg string)
}

var commands []command

func init() {
	commands = []command{
		{`\q exit quit`, "", "end the session", func(s *shell, _ string) { s.quit = true }},
		{`\? help`, "", "this list", func(s *shell, _ string) { s.help() }},
		{`\x`, "[on|off]", "one line a value", func(s *shell, arg string) {
			s.style.expanded = toggle(s.style.expanded, arg)
			fmt.Fprintf(s.out, "Expanded display is %s.\n", onOff(s.style.expanded))
		}},
		{`\t`, "[on|off]", "rows alone, without names and counts", func(s *shell, arg string) {
			s.style.tuples = toggle(s.style.tuples, arg)
			fmt.Fprintf(s.out, "Tuples only is %s.\n", onOff(s.style.tuples))
		}},
		{`\pset`, "null TEXT", "what stands for NULL", (*shell).pset},
		{`\timing`, "[on|off]", "show the virtual time of each statement, and wall time on a terminal", func(s *shell, arg string) {
			s.timing = toggle(s.timing, arg)
			fmt.Fprintf(s.out, "Timing is %s.\n", onOff(s.timing))
		}},
		{`\i`, "FILE", "run a file", func(s *shell, arg string) {
			if err := s.file(unquote(arg)); err != nil {
				s.complain("%v", err)
			}
		}},
		{`\copy`, "TABLE FROM|TO FILE", "COPY from or to a file; options follow the file name", (*shell).copyCommand},
		{`\echo`, "TEXT", "print a text", func(s *shell, arg string) { fmt.Fprintln(s.out, unquote(arg)) }},
		{`\d`, "[NAME]", "describe a table, view, sequence or index; or list them", (*shell).describe},
		{`\dt`, "[PATTERN]", "list tables; also \\dv views, \\ds sequences, \\di indexes", func(s *shell, arg string) { s.relations("'r'", arg) }},
		{`\dv`, "", "", func(s *shell, arg string) { s.relations("'v', 'm'", arg) }},
		{`\ds`, "", "", func(s *shell, arg string) { s.relations("'S'", arg) }},
		{`\di`, "", "", func(s *shell, arg string) { s.relations("'i'", arg) }},
		{`\dn`, "", "list schemas", func(s *shell, _ string) {
			s.list("List of schemas", `SELECT nspname AS "Name", pg_get_userbyid(nspowner) AS "Owner" FROM pg_namespace WHERE nspowner IS NOT NULL ORDER BY 1`)
		}},
		{`\l`, "", "list databases", func(s *shell, _ string) { s.list("List of databases", databasesQuery) }},
		{`\du`, "", "list roles", func(s *shell, _ string) { s.list("List of roles", rolesQuery) }},
		{`\conninfo`, "", "say what we are connected to", func(s *shell, _ string) {
			fmt.Fprintf(s.out, "You are connected to database %q as user %q at %s.\n", or(s.world.options.Database, "defaultdb"), or(s.world.options.User, "root"), s.world.where())
		}},
		{`\c`, "DATABASE [USER]", "connect to another database", (*shell).database},
		{`.connect`, "NODE", "connect to another node, such as n7", (*shell).node},
		{`.fault`, "FAULT", "make something go wrong now: crash region:us-east for 20s; partition halves n1,n2|n3 for 5s", (*shell).fault},
		{`.heal`, "", "end all faults; none can begin afterwards", func(s *shell, _ string) { s.world.stage.Nemesis.HealAll() }},
		{`.sleep`, "TIME", "let virtual time pass, such as 5s", (*shell).sleep},
		{`.always`, "[QUERY]", "an invariant: all that the query gives must be true at every commit; a script checks it at its end", (*shell).always},
		{`.result`, "NAME", "name the result of the last statement, for .assert", (*shell).nameResult},
		{`.assert`, "ASSERTION", "fail unless named results agree: a = b + c; a = b ordered; a in b; count(a) = 3; code(a) = \"23505\"", (*shell).assert},
		{`.tolerate`, "[SQLSTATE...]", "errors that start with one of these codes do not make the script fail", (*shell).tolerate},
		{`.cluster`, "REGION:NODES...", "in the first lines of a script: its cluster; .gateway NODE and .knob NAME VALUE may follow", (*shell).misplacedDeclaration},
		{`.gateway .knob`, "", "", (*shell).misplacedDeclaration},
		{`.nodes`, "", "the nodes and whether they are up", func(s *shell, _ string) { s.print(s.world.nodes()) }},
		{`.ranges`, "[TABLE]", "where the ranges are, and who holds their leases", (*shell).ranges},
		{`.leases`, "[RANGE]", "the lease as each replica sees it, of all ranges or of one such as r7", leasesView.show},
		{`.raft`, "[RANGE]", "the Raft state of each replica, and the leader's view of its followers", raftView.show},
		{`.locks`, "[RANGE]", "locks, intents, and the requests that wait for them", locksView.show},
		{`.txns`, "[RANGE]", "transaction records, and which transaction waits for which", txnsView.show},
		{`.now`, "", "the virtual time, and the number of events so far", func(s *shell, _ string) {
			fmt.Fprintf(s.out, "%s, after event %d\n", s.world.stage.Sim.Now(), s.world.stage.Sim.Events())
		}},
		{`.keys`, "TABLE", "the keys and values of a table", func(s *shell, arg string) {
			if arg == "" {
				s.complain(".keys needs a table: .keys inventory")
				return
			}
			s.run("SHOW KEYS FROM TABLE " + strings.TrimSuffix(arg, ";"))
		}},
	}
}

// command runs a backslash or dot command.
func (s *shell) command(line string) {
	word, arg, _ := strings.Cut(line, " ")
	word, arg = strings.TrimSuffix(word, ";"), strings.TrimSpace(arg)
	if s.inBrowser && (word == `\i` || word == `\copy`) {
		s.complain("%s is not available in the browser: use simulate sql -at", word)
		return
	}
	for _, c := range commands {
		for _, name := range strings.Fields(c.name) {
			if name == word {
				c.run(s, arg)
				return
			}
		}
	}
	s.complain(`invalid command %s: \? lists the commands`, word)
}

// complain reports a mistake in a command.
func (s *shell) complain(format string, args ...any) {
	s.failed = true
	fmt.Fprintf(s.out, format+"\n", args...)
}

func (s *shell) help() {
	for _, c := range commands {
		if c.help == "" {
			continue
		}
		fmt.Fprintf(s.out, "  %-28s %s\n", strings.TrimSpace(c.name+" "+c.args), c.help)
	}
	fmt.Fprintln(s.out, "Everything else is SQL, which ends with a semicolon.")
}

// toggle is the new state of a switch: as said, or else the other one.
func toggle(now bool, arg string) bool {
	switch strings.ToLower(arg) {
	case "on", "true", "1":
		return true
	case "off", "false", "0":
		return false
	}
	return !now
}

func onOff(b bool) string {
	if b {
		return "on"
	}
	return "off"
}

// unquote removes the single quotes around an argument.
func unquote(arg string) string {
	if len(arg) >= 2 && arg[0] == '\'' && arg[len(arg)-1] == '\'' {
		return strings.ReplaceAll(arg[1:len(arg)-1], "''", "'")
	}
	return arg
}

func (s *shell) pset(arg string) {
	name, value, _ := strings.Cut(arg, " ")
	switch name {
	case "null":
		s.style.null = unquote(strings.TrimSpace(value))
		fmt.Fprintf(s.out, "Null display is \"%s\".\n", s.style.null)
	case "expanded", "x":
		s.command(`\x ` + value)
	case "tuples_only", "t":
		s.command(`\t ` + value)
	default:
		s.complain(`\pset knows null, expanded and tuples_only, not %q`, name)
	}
}

func (s *shell) database(arg string) {
	database, user, _ := strings.Cut(arg, " ")
	before := s.world.options
	if database != "" && database != "-" {
		s.world.options.Database = strings.Trim(database, `"`)
	}
	if user = strings.TrimSpace(user); user != "" {
		s.world.options.User = strings.Trim(user, `"`)
	}
	if err := s.world.connect(); err != nil {
		s.complain("%v", err)
		s.world.options = before
		s.reconnect()
		return
	}
	fmt.Fprintf(s.out, "You are now connected to database %q as user %q.\n", or(s.world.options.Database, "defaultdb"), or(s.world.options.User, "root"))
}

func or(s, otherwise string) string {
	if s == "" {
		return otherwise
	}
	return s
}

func (s *shell) node(arg string) {
	for _, n := range s.world.stage.Cluster.Nodes() {
		if n.Name() != arg {
			continue
		}
		if n.Server() == nil {
			s.complain("%s is down", arg)
			return
		}
		s.world.gateway = n
		s.reconnect()
		return
	}
	s.complain("there is no node %q: .nodes lists them", arg)
}

func (s *shell) fault(arg string) {
	f, err := s.world.fault(strings.TrimSuffix(arg, ";"))
	if err != nil {
		s.complain("%v", err)
		return
	}
	fmt.Fprintln(s.out, f)
}

func (s *shell) sleep(arg string) {
	d, err := time.ParseDuration(strings.TrimSuffix(arg, ";"))
	if err != nil || d < 0 || d > 24*time.Hour {
		s.complain(".sleep needs a time of up to 24h, such as .sleep 5s")
		return
	}
	if c := s.world.conn; c != nil {
		if limit, reason := c.IdleTimeout(); limit > 0 && limit <= d {
			d -= limit
			s.timeOut(limit, reason)
		}
	}
	if err := s.world.sleep(d); err != nil {
		s.fail("", err)
	}
}

// timeOut waits for an idle timeout, ends the session and opens a new one.
func (s *shell) timeOut(after time.Duration, reason error) {
	c := s.world.conn
	err := s.world.sleep(after)
	if err == nil {
		err = s.world.task(func(t env.Task) error { c.Close(t); return nil })
	}
	if err != nil {
		s.fail("", err)
		return
	}
	s.failed = true
	s.message("FATAL", "", sqlstate.As(reason))
	s.reconnect()
}
