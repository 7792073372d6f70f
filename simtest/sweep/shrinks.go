package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"simulacrum/internal/base/shard"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
)

// shrinking makes failures smaller that a sweep has kept.
type shrinking struct {
	*sweeping
	todo  []*run.Result // the failures, in order
	small []*run.Result // what is left of each; nil: it was not made smaller
	fails []error       // why it cannot be
	out   *file
	goes  func() bool
}

// Shrink shrinks the first stored failure of each scenario, check and finding, or a shard's part of them. It
// prints the results, adds them to the analysis, and returns the gravest exit code. Failures that
// were shrunk before are not tried again.
func Shrink(c *output.Console, runner run.Runner, o *flags.Options, build string) (int, error) {
	reading := *o
	reading.Jobs, reading.Shards = 0, 0 // failures of all shards, of which no run is missing here
	s, err := open(c, runner, &reading, build)
	if err != nil {
		return 0, err
	}
	s.opts = o
	h := &shrinking{sweeping: s}
	if h.todo, err = s.firstFailures(); err != nil {
		return 0, err
	}
	if o.Shards > 0 {
		from, to := shard.Of(len(h.todo), o.Shard, o.Shards)
		h.todo = h.todo[from:to]
	}
	for _, r := range h.todo {
		h.small = append(h.small, s.shrunk[s.trialOf(r)])
	}
	h.fails = make([]error, len(h.todo))
	if o.Jobs == 0 {
		return h.account().Exit(), h.print()
	}
	f, err := openFolder(o, build)
	if err == nil {
		h.out, err = f.output(s.trials.blocked)
	}
	if err != nil {
		return 0, err
	}
	interrupted, stop := output.Interrupted()
	defer stop()
	h.goes = shrink.Until(c, o.Budget, interrupted)
	var wg sync.WaitGroup
	for range o.Jobs {
		wg.Go(h.work)
	}
	wg.Wait()
	if err := errors.Join(s.err, h.out.Close()); err != nil {
		return 0, err
	}
	if o.Shards == 0 {
		err = s.writePage(s.judged())
	}
	return h.account().Exit(), errors.Join(err, h.print())
}

// account returns the results of the shrunk runs. A failure that was not shrunk still counts, and so
// does the verdict of a sweep without failures. A shard answers only for its own part.
func (h *shrinking) account() run.Account {
	a := run.NoVerdict()
	if h.opts.Shards == 0 && len(h.todo) == 0 {
		a.Add(h.judged().Exit)
	}
	for i, failure := range h.todo {
		if h.fails[i] != nil {
			a.Add(run.ExitInternal)
		} else {
			a.Add(cmp.Or(h.small[i], failure).Exit)
		}
	}
	return a
}

// firstFailures returns the stored failures to shrink, and warns if runs are missing.
func (s *sweeping) firstFailures() ([]*run.Result, error) {
	sum := s.results.summary()
	if sum.Runs == 0 {
		return nil, &run.UsageError{What: s.opts.Out + " holds no results of these seeds", Remedy: "sweep them first: the same command without -shrink"}
	}
	if n := s.trials.size(); sum.Runs < n {
		fmt.Fprintf(s.console.Err, "simulate: %d of %d runs are done; the others may have further failures\n", sum.Runs, n)
	}
	return s.shrinkable(sum), nil
}

func (h *shrinking) work() {
	quiet := *h.console
	quiet.Live = false // several would rewrite one line
	h.mu.Lock()
	defer h.mu.Unlock()
	for h.next < len(h.todo) && h.err == nil && h.goes() {
		i := h.next
		h.next++
		if h.small[i] != nil {
			continue
		}
		failure := h.todo[i]
		q := h.opts.Request
		q.Scenario, q.Seed = failure.Scenario, failure.Seed
		q.Out = run.Folder(h.runner, q)
		h.mu.Unlock()
		least, err := h.least(&quiet, q)
		h.mu.Lock()
		var usage *run.UsageError
		if err != nil && !errors.As(err, &usage) {
			h.fails[i], err = err, nil
		} else if err == nil {
			r := least.Result
			if r.Exit == run.ExitOK {
				r.Difference = "the sweep stored a failure, but the repeated run is ok"
				r.Judge()
			}
			if h.small[i] = r; least.Whole {
				t := h.trialOf(failure)
				h.shrunk[t] = r
				err = h.out.write(&line{Trial: &t, Result: r, Shrunk: true})
			}
		}
		if err != nil && h.err == nil {
			h.err = err
		}
	}
}

// least makes one failure smaller. A panic ends that alone, and not what is done of others.
func (h *shrinking) least(c *output.Console, q run.Request) (least *shrink.Small, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return shrink.Least(c, h.runner, q, h.goes)
}

// print prints the shrunk form of each failure, or that it was not shrunk yet.
func (h *shrinking) print() error {
	w := &strings.Builder{}
	done := 0
	for i, failure := range h.todo {
		r := h.small[i]
		if r != nil {
			done++
		}
		if h.opts.JSON {
			if r != nil {
				if err := output.JSON(w, r, ""); err != nil {
					return err
				}
			}
			continue
		}
		fmt.Fprintln(w, h.console.Verdict(failure))
		switch {
		case h.fails[i] != nil:
			fmt.Fprintln(w, "  cannot be shrunk:", output.OneLine(h.fails[i].Error()))
		case r == nil:
			fmt.Fprintln(w, "  not shrunk yet")
		default:
			again := run.Request{Scenario: r.Scenario, Seed: r.Seed, Into: h.opts.Into, Program: h.opts.Program}
			fmt.Fprintf(w, "%s\n  %s\n", output.Indent(strings.Join(r.Notes[:min(1, len(r.Notes))], "")), again.Again())
		}
	}
	if !h.opts.JSON {
		fmt.Fprintf(w, "%d of %d failures are shrunk\n%s -shrink\n", done, len(h.todo), h.command())
	}
	_, err := io.WriteString(h.console.Out, w.String())
	return err
}
