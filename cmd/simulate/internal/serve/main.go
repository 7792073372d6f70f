// Package serve is the subcommands simulate serve, a simulated cluster that real PostgreSQL clients connect to, and simulate fault,
// which makes something go wrong in it.
package serve

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/outside"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
)

const usage = `usage: simulate serve [-seed N] [-scenario FILE] [-dialect NAME] [-isolation LEVEL]
                      [-pace real|fast|N] [-listen ADDR] [-root-password TEXT] [-from T DIR]

A simulated cluster that psql, drivers and applications connect to. Every input is
recorded; afterwards the session replays without the programs, event for event.

  simulate serve                                          # prints where to connect
  psql postgres://root@127.0.0.1:15430/defaultdb
  simulate fault 'crash region:us-east for 20s'
  simulate -scenario simulate-out/live-1/scenario.toml    # the session again
  simulate serve -from 42s simulate-out/live-1            # replays 42s, then continues

Port 15430 leads to the nearest living node, 15431 to n1, 15432 to n2 and so on; each
further region has a hundred ports of its own, from 15530 on. Ctrl-C or SIGTERM ends
the session. Each session is recorded in a new folder.

`

// Main runs simulate serve and returns its exit code.
func Main(c *output.Console, args []string) int {
	f := flag.NewFlagSet("simulate serve", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	cfg := live.Config{}
	f.StringVar(&cfg.Scenario, "scenario", "live", "the `scenario` that describes the cluster: a name or a file")
	f.Uint64Var(&cfg.Seed, "seed", 1, "the `seed` of the simulation")
	f.StringVar(&cfg.Dialect, "dialect", "", "the SQL `dialect` of new connections: postgresql or cockroachdb (default: the scenario's)")
	f.Var((*checker.Waivers)(&cfg.Waive), "waive", checker.WaiveUsage)
	f.StringVar(&cfg.Isolation, "isolation", "", scenarios.IsolationUsage)
	f.StringVar(&cfg.RootPassword, "root-password", "", "require passwords from all users, and give root this `password`; it is printed and recorded")
	pace := f.String("pace", "real", "`pace` of virtual time: real, fast (skips the waits for responses), or virtual seconds per second")
	listen := f.String("listen", fmt.Sprintf("127.0.0.1:%d", live.FirstPort), "the `address` of the first port, on this machine")
	out := f.String("out", "simulate-out", "the `folder` for the session's files")
	var from time.Duration
	f.Func("from", "first replay an earlier session up to this `time`; give its folder as the argument", func(s string) error {
		return flags.Time(&from)(strings.TrimPrefix(s, "T+")) // as times are printed
	})
	if err := f.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			fmt.Fprint(c.Out, usage)
			f.SetOutput(c.Out)
			f.PrintDefaults()
			return c.Done(nil)
		}
		return c.End(0, &run.UsageError{What: err.Error(), Remedy: "simulate serve -help lists the flags"})
	}
	var err error
	if cfg.Pace, err = live.ParsePace(*pace); err == nil {
		cfg.Port, err = port(*listen)
	}
	if err == nil {
		err = past(&cfg, from, f.Args())
	}
	if err != nil {
		return c.End(0, &run.UsageError{What: err.Error()})
	}
	return c.End(serve(c, cfg, *out))
}

// port takes apart the address. Nothing but loopback: the cluster trusts every user, and speaks no TLS.
func port(address string) (int, error) {
	host, p, err := net.SplitHostPort(address)
	if err != nil {
		return 0, fmt.Errorf("-listen %s: an address is 127.0.0.1 and a port, such as 127.0.0.1:%d", address, live.FirstPort)
	}
	if host != "127.0.0.1" && host != "localhost" && host != "" {
		return 0, fmt.Errorf("-listen %s: the cluster trusts every user and speaks no TLS, so it is for programs on this machine: 127.0.0.1", address)
	}
	n, err := strconv.Atoi(p)
	if err != nil || n < 0 || n > 60_000 {
		return 0, fmt.Errorf("-listen %s: the port is a number up to 60000", address)
	}
	return n, nil
}

// past reads the inputs of an earlier session up to a moment. Its programs are gone by then: their connections are closed.
func past(cfg *live.Config, from time.Duration, args []string) error {
	if from == 0 && len(args) == 0 {
		return nil
	}
	if from <= 0 || len(args) != 1 {
		return errors.New("-from takes a time and the folder of a session: -from 42s simulate-out/live-1")
	}
	cfg.Scenario = filepath.Join(args[0], live.ScenarioFile)
	all, err := outside.Read(filepath.Join(args[0], live.LogFile))
	if err != nil {
		return err
	}
	end := outside.Input{At: from, Kind: outside.End}
	for _, in := range all {
		if in.At > from || in.Kind == outside.End {
			end.At = min(from, in.At)
			break
		}
		cfg.Past = append(cfg.Past, in)
	}
	if len(cfg.Past) == 0 {
		return fmt.Errorf("nothing had happened in %s by T+%s", args[0], from)
	}
	if last := all[len(all)-1]; last.Kind != outside.End { // the simulator was killed, at an unknown time
		end.At = min(end.At, last.At+time.Minute)
	}
	cfg.Past = append(cfg.Past, end)
	return nil
}

func serve(c *output.Console, cfg live.Config, out string) (int, error) {
	r, err := runner.Resolve(run.Request{Scenario: cfg.Scenario, Seed: cfg.Seed})
	if err != nil {
		return 0, err
	}
	if cfg.Past != nil && cfg.Isolation != "" && cfg.Isolation != cmp.Or(r.Scenario.Isolation, scenarios.Upgraded) {
		return 0, &run.UsageError{What: "-from replays a session at the isolation level of its recording", Remedy: "drop -isolation"}
	}
	if cfg.Past != nil && cfg.RootPassword != "" && cfg.RootPassword != r.Scenario.Workload.RootPassword {
		return 0, &run.UsageError{What: "-from replays a session with the passwords of its recording", Remedy: "drop -root-password"}
	}
	cfg.Dir = filepath.Join(out, fmt.Sprintf("%s-%d", r.Scenario.Name, cfg.Seed))
	if cfg.Past != nil {
		cfg.Dir += "-again"
	}
	if cfg.Dir, err = run.NewFolder(cfg.Dir); err != nil {
		return 0, err
	}
	// Registered before the addresses are printed: a script may send the signal as soon as it has them.
	interrupted, restore := output.Interrupted()
	defer restore()
	began := time.Now()
	if cfg.Past == nil && cmp.Or(cfg.Dialect, r.Scenario.Dialect) == scenarios.DialectPostgres {
		cfg.Epoch, cfg.HostClock = began, true
	}
	s, err := live.Start(cfg)
	if err != nil {
		os.Remove(cfg.Dir) // only if nothing was recorded
		return 0, &run.UsageError{What: err.Error()}
	}
	web := 0
	if cfg.Port != 0 {
		web = cfg.Port - 30
	}
	url, err := s.Serve(web)
	if err != nil {
		fmt.Fprintf(c.Err, "simulate: no live page: %v\n", err)
	}
	printPlaces(c.Out, s, url)
	select {
	case tellPage := <-s.EndRequests():
		var verdict strings.Builder
		console := *c
		console.Out, console.Color = io.MultiWriter(c.Out, &verdict), false
		c = &console
		defer func() { tellPage(cmp.Or(verdict.String(), "The session could not be judged. Its terminal says why.")) }()
	case <-interrupted:
		fmt.Fprintln(c.Err, "\nfaults heal; the session is judged")
	case <-s.Done():
	}
	res, err := s.Stop()
	if err != nil {
		return 0, err
	}
	q := run.Request{Scenario: filepath.Join(cfg.Dir, live.ScenarioFile), Seed: cfg.Seed, Out: cfg.Dir, Program: c.Name()}
	result, err := runner.Finish(q, res, time.Since(began))
	if err != nil {
		return 0, err
	}
	return c.Tell(q, result, false, false)
}

func printPlaces(w io.Writer, s *live.Session, page string) {
	region := ""
	for _, n := range s.Resolved().Topology.Nodes {
		if n.Region != region {
			region = n.Region
			fmt.Fprintf(w, "%-14s psql %s\n", region, s.URL(region))
		}
	}
	if page != "" {
		fmt.Fprintf(w, "%-14s %s\n", "live page", page)
	}
	to := ""
	if page != usualPage {
		to = "-to " + page + " "
	}
	fmt.Fprintf(w, "%-14s simulate fault %s'crash region:%s for 20s'\n", "a fault", to, s.Resolved().Topology.Nodes[0].Region)
}

// usualPage is where simulate fault looks for a session.
var usualPage = fmt.Sprintf("http://127.0.0.1:%d", live.FirstPort-30)

const faultUsage = `usage: simulate fault [-to URL] FAULT
       simulate fault [-to URL] heal

Injects a fault into the cluster of a running simulate serve. Write it as a line of a plan,
without its time. simulate -list names the kinds of faults.

  simulate fault 'crash region:us-east for 20s'
  simulate fault 'partition halves region:us-east|region:us-west for 10s'
  simulate fault 'cut after commit 1'    # the next commit takes effect, and its answer is lost
  simulate fault 'error 40001 at statement 1 matching "UPDATE accounts"'
  simulate fault 'error 40003 after commit 2'
  simulate fault 'drop idle connections'

`

// Fault runs simulate fault and returns its exit code.
func Fault(c *output.Console, args []string) int {
	f := flag.NewFlagSet("simulate fault", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	to := f.String("to", usualPage, "the `URL` that simulate serve printed as its live page")
	if err := f.Parse(args); errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(c.Out, faultUsage)
		f.SetOutput(c.Out)
		f.PrintDefaults()
		return c.Done(nil)
	} else if err != nil || f.NArg() == 0 {
		return c.End(0, &run.UsageError{What: "a fault is missing", Remedy: "simulate fault -help shows some"})
	}
	text := strings.Join(f.Args(), " ")
	path := "/fault"
	if text == "heal" {
		path = "/heal"
	}
	client := http.Client{Timeout: 30 * time.Second}
	resp, err := client.Post(strings.TrimSuffix(*to, "/")+path, "text/plain", strings.NewReader(text))
	if err != nil {
		return c.End(0, &run.UsageError{What: fmt.Sprintf("no session answers at %s", *to), Remedy: "start one with simulate serve, or give its live page with -to"})
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		b, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10))
		return c.End(0, &run.UsageError{What: strings.TrimSpace(string(b))})
	}
	return c.Done(nil)
}
