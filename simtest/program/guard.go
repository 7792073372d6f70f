package program

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/simtest/internal/guest"
)

// A program that computes without end stops virtual time, and soon this whole process: Go's collector waits until machine code that it
// cannot interrupt returns. So another process watches. It is this executable once more, which init sends to watch by a variable.
//
//	this process ── every second: do all programs get on? which compute? ──> guard
//	             <── kill, after a message, if they did not for too long ────
const (
	guardVariable = "SIMULACRUM_GUARD" // the process to watch
)

// guardStep returns the time between two checks of a limit.
func guardStep(limit time.Duration) time.Duration { return min(time.Second, limit/10) }

// patience is for how long a program may compute without a wait, a look at a clock or any other call, unless its scenario says more.
const patience = 3 * time.Minute

func init() {
	if text := os.Getenv(guardVariable); text != "" {
		guard(text)
	}
}

// guard is the other process. It ends with the pipe that it reads: lines of "ok" or "stuck", the limit, and who computes.
func guard(text string) {
	pid, err := strconv.Atoi(text)
	if err != nil {
		os.Exit(1)
	}
	lines := make(chan string)
	go func() {
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			lines <- in.Text()
		}
		os.Exit(0)
	}()
	who, limit, stuck := "a program", patience, time.Duration(0)
	meter := cputime.NewMeter(pid)
	for ticks := time.NewTicker(guardStep(limit)); stuck <= limit; {
		select {
		case line := <-lines:
			f := strings.SplitN(line, " ", 3)
			if f[0] == "ok" {
				stuck = 0
			}
			if d, err := time.ParseDuration(f[1]); err == nil && d != limit {
				limit = d
				ticks.Reset(guardStep(limit))
			}
			who = cmp.Or(f[2], "a program")
		case <-ticks.C:
			if meter.Advanced() {
				stuck += guardStep(limit)
			}
		}
	}
	fmt.Fprintf(os.Stderr, "\n%s has computed for %v without a wait, a clock reading or any other system call. Virtual time cannot advance, so the run was stopped.\n"+
		"Look for a busy loop in the program. If it only needs more time, set patience = \"30m\" in [program].\n", who, limit)
	if p, err := os.FindProcess(pid); err == nil {
		p.Kill()
	}
	os.Exit(0)
}

// guards knows the programs that run in this process.
var guards = struct {
	sync.Mutex
	running map[*guest.Progress]*watched
	started bool
	pipe    io.Writer    // to the guard, or nil
	ticks   *time.Ticker // schedules the calls of look
	// reported is the limit in the last line for the guard.
	reported time.Duration
}{running: map[*guest.Progress]*watched{}}

type watched struct {
	name  string
	limit time.Duration
	calls uint64 // at the last look
}

// watch makes the guard monitor a program until the returned function is called.
func watch(p *guest.Progress, name string, limit time.Duration) (end func()) {
	guards.Lock()
	defer guards.Unlock()
	guards.running[p] = &watched{name: name, limit: limit}
	if !guards.started {
		guards.started = true
		startGuard()
	}
	// A program that spins at once can stop every goroutine, so the guard must know the limit first.
	if longestLimit() != guards.reported {
		report("ok", []string{name})
	}
	return func() {
		guards.Lock()
		defer guards.Unlock()
		delete(guards.running, p)
	}
}

// startGuard starts the guard process and the goroutine that reports to it. If that fails, runs
// continue without a guard. The caller holds the lock of guards.
func startGuard() {
	self, err := os.Executable()
	if err != nil {
		return
	}
	c := exec.Command(self)
	c.Env = append(os.Environ(), guardVariable+"="+strconv.Itoa(os.Getpid()))
	c.Stderr = os.Stderr
	in, err := c.StdinPipe()
	if err != nil || c.Start() != nil {
		return
	}
	guards.pipe = in
	guards.ticks = time.NewTicker(guardStep(patience))
	go func() {
		for range guards.ticks.C {
			look()
		}
	}()
}

// look reports to the guard whether all programs have advanced since the last call.
func look() {
	guards.Lock()
	defer guards.Unlock()
	state, computing := "ok", []string{}
	for p, w := range guards.running {
		calls, busy := p.Now()
		if busy && calls == w.calls {
			state = "stuck"
		}
		if busy {
			computing = append(computing, w.name)
		}
		w.calls = calls
	}
	slices.Sort(computing)
	report(state, computing)
}

// report sends one line to the guard, if there is one. The caller holds the lock of guards.
func report(state string, computing []string) {
	if guards.pipe == nil {
		return
	}
	if limit := longestLimit(); limit != guards.reported {
		guards.reported = limit
		guards.ticks.Reset(guardStep(limit))
	}
	if _, err := fmt.Fprintf(guards.pipe, "%s %v %s\n", state, guards.reported, strings.Join(computing, ", ")); err != nil {
		guards.pipe = nil
		guards.ticks.Stop()
	}
}

// longestLimit returns the greatest limit of the running programs. The caller holds the lock of guards.
func longestLimit() time.Duration {
	var limit time.Duration
	for _, w := range guards.running {
		limit = max(limit, w.limit)
	}
	return cmp.Or(limit, patience)
}
