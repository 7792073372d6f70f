package explain

import (
	"fmt"
	"sync"
	"time"

	"simulacrum/simtest/cli/output"
)

// progress counts runs, and shows the current step on a terminal.
type progress struct {
	console *output.Console
	start   time.Time
	budget  time.Duration

	mu   sync.Mutex
	step string
	runs int
}

func (p *progress) begin(step string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.step = step
	p.show()
}

func (p *progress) countRun() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs++
	p.show()
}

func (p *progress) show() {
	if p.console.Live {
		fmt.Fprintf(p.console.Err, "\rexplaining: %s; %d runs, %v of %v \x1b[K", p.step, p.runs, p.console.Now().Sub(p.start).Round(time.Second), p.budget)
	}
}

func (p *progress) clear() {
	if p.console.Live {
		fmt.Fprint(p.console.Err, "\r\x1b[K")
	}
}
