package explain

import (
	"sync"
	"time"

	"simulacrum/internal/host/status"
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
		status.Draw(p.console.Err, "explaining: %s; %d runs, %v of %v", p.step, p.runs, p.console.Now().Sub(p.start).Round(time.Second), p.budget)
	}
}

func (p *progress) clear() {
	if p.console.Live {
		status.Erase(p.console.Err)
	}
}
