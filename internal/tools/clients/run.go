package clients

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/process"
	"simulacrum/scenarios"
	"simulacrum/simtest/live"
)

// Options of a run.
type Options struct {
	Scratch  string // folder for what clients build and write
	Testdata string // of this package, absolute
	Dir      string // gets the session's record
	Seed     uint64
}

// ErrMissing says which program is not installed.
type ErrMissing struct{ Program, Package string }

func (e *ErrMissing) Error() string {
	return fmt.Sprintf("%s is not installed: apt-get install %s", e.Program, e.Package)
}

// Report is what became of a client.
type Report struct {
	Restarts int    // of the program whose region was lost
	Output   string // of the one whose region survived
	Result   *scenarios.Result
}

// survives and lost are the regions of the scenario live that programs stand in.
const (
	survives = "us-west"
	lost     = "us-east"
)

// tries is how often a program is started at most whose nodes die.
const tries = 50

// Run runs a client through the loss of a region. The program in a region that survives must end without an error; the one in the lost region
// is started again until it does. Then the client's own check looks at the data, and the session is judged like any run.
func Run(ctx context.Context, c *Client, o Options) (*Report, error) {
	for _, n := range c.Needs {
		program, pkg, named := strings.Cut(n, " ")
		if !named {
			pkg = program
		}
		if _, err := postgres.LookPath(program); err != nil {
			return nil, &ErrMissing{program, pkg}
		}
	}
	if err := os.MkdirAll(o.Scratch, 0o755); err != nil {
		return nil, err
	}
	if c.Build != "" {
		if out, err := command(ctx, c.Build, o, nil, 0).run(); err != nil {
			return nil, fmt.Errorf("build: %w\n%s", err, out)
		}
	}
	s, err := live.Start(live.Config{Pace: live.Fast, Dir: o.Dir, Seed: o.Seed})
	if err != nil {
		return nil, err
	}
	r, err := through(ctx, c, o, s)
	if res, stop := s.Stop(); err == nil {
		r.Result, err = res, stop
	}
	return r, err
}

func through(ctx context.Context, c *Client, o Options, s *live.Session) (*Report, error) {
	if out, err := command(ctx, c.Prepare, o, s, 1).run(); err != nil {
		return nil, fmt.Errorf("prepare: %w\n%s", err, out)
	}
	r := &Report{}
	kept := command(ctx, c.Run, o, s, 1)
	if err := kept.group.Start(); err != nil {
		return nil, err
	}
	other := make(chan error, 1)
	go func() {
		for {
			out, err := command(ctx, c.Run, o, s, 2).run()
			if err == nil || r.Restarts == tries || ctx.Err() != nil {
				if err != nil {
					err = fmt.Errorf("in the lost region, started %d times: %w\n%s", r.Restarts+1, err, out)
				}
				other <- err
				return
			}
			r.Restarts++
			time.Sleep(50 * time.Millisecond)
		}
	}()
	for connected := 0; connected < 2 && kept.alive(); time.Sleep(20 * time.Millisecond) {
		st, err := s.State()
		if err != nil {
			return nil, err
		}
		connected = st.Clients
	}
	time.Sleep(200 * time.Millisecond) // in the middle of things
	fault := s.Fault("crash region:" + lost + " for 20s")
	running := kept.alive()
	err := kept.cmd.Wait()
	r.Output = kept.out.String()
	if err != nil {
		err = fmt.Errorf("in a region that survives: %w\n%s", err, r.Output)
	} else if !running {
		err = errors.New("the program was through before the region was lost")
	}
	if err = errors.Join(fault, err, <-other); err != nil {
		return r, err
	}
	if out, err := command(ctx, c.Check, o, s, 1).run(); err != nil {
		return r, fmt.Errorf("check: %w\n%s", err, out)
	}
	return r, nil
}

type started struct {
	cmd   *exec.Cmd
	group *process.Group
	out   bytes.Buffer
}

func (c *started) run() (string, error) {
	if err := c.group.Start(); err != nil {
		return "", err
	}
	err := c.cmd.Wait()
	return c.out.String(), err
}

// alive reports that the process runs: one that has ended and was not waited for is a zombie.
func (c *started) alive() bool {
	b, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.cmd.Process.Pid))
	return err != nil || !bytes.Contains(b, []byte(") Z "))
}

// command is a part of a client, for a program at a place: 1 is in the region that survives, 2 in the one that is lost.
func command(ctx context.Context, script string, o Options, s *live.Session, place int) *started {
	c := &started{cmd: exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", script)}
	c.cmd.Dir, c.cmd.Stdout, c.cmd.Stderr = o.Scratch, &c.out, &c.out
	c.group = process.NewGroup(c.cmd)
	c.cmd.Cancel = c.group.Kill
	c.cmd.Env = append(os.Environ(), "SCRATCH="+o.Scratch, "TESTDATA="+o.Testdata, "PSQLRC="+filepath.Join(o.Scratch, "no psqlrc"))
	if s != nil {
		at := map[int]string{1: survives, 2: lost}[place]
		u, err := url.Parse(s.URL(at))
		if err != nil {
			panic(err) // it is ours
		}
		c.cmd.Env = append(c.cmd.Env, fmt.Sprintf("PLACE=%d", place), "URL="+u.String(), "PGHOST="+u.Hostname(), "PGPORT="+u.Port(), "PGUSER=root",
			"PGDATABASE="+strings.TrimPrefix(u.Path, "/"), "PGSSLMODE=disable")
	}
	return c
}
