package node

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	"simulacrum/internal/host/process"
	"simulacrum/simtest/run"
)

// CheckSystem returns a usage error if real nodes cannot run on this system. They rely on Unix to
// keep their files private, to inherit sockets and to pause.
func CheckSystem() error {
	if err := process.RequireUnix("a real node"); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	return nil
}

// ChildCommand is the argument of simulate node that makes it a Process.
const ChildCommand = "child"

// Process is a node in a child process. The child reads its Config and then orders from standard
// input. It exits when that pipe closes, and so cannot outlive its parent.
type Process struct {
	cmd    *exec.Cmd
	orders *json.Encoder
	ready  chan struct{}
	done   chan struct{}
	err    error
}

// order is an instruction to a child.
type order struct {
	ClockOffset *time.Duration    `json:",omitempty"`
	Routes      map[string]string `json:",omitempty"`
	Stop, Drain bool              `json:",omitempty"`
}

// maxLastWords is how much of a child's last output is kept for Err.
const maxLastWords = 16 << 10

// StartProcess starts a node in the program simulate at the given path. The child inherits the
// listener, so its port is known in advance. log receives the lines of its log.
func StartProcess(program string, cfg Config, l net.Listener, log func(line string)) (*Process, error) {
	port, err := l.(*net.TCPListener).File()
	if err != nil {
		return nil, err
	}
	defer port.Close()
	cmd := exec.Command(program, "node", ChildCommand)
	cmd.ExtraFiles = []*os.File{port}
	process.Detach(cmd)
	process.DieWithParent(cmd)
	stdin, inErr := cmd.StdinPipe()
	stdout, outErr := cmd.StdoutPipe()
	stderr, errErr := cmd.StderrPipe()
	if err := errors.Join(inErr, outErr, errErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, orders: json.NewEncoder(stdin), ready: make(chan struct{}), done: make(chan struct{})}
	cfg.Listen = l.Addr().String()
	_ = p.orders.Encode(cfg) // if the child has died, Err has the reason
	go func() {
		if n, _ := stdout.Read(make([]byte, 1)); n > 0 {
			close(p.ready)
		}
		_, _ = io.Copy(io.Discard, stdout)
	}()
	go p.wait(stderr, log)
	return p, nil
}

// wait forwards the log. The output from the first line that announces the end becomes the error.
func (p *Process) wait(stderr io.Reader, log func(string)) {
	var last strings.Builder
	for r := bufio.NewReader(stderr); ; {
		line, err := r.ReadString('\n')
		if err != nil {
			break
		}
		log(strings.TrimSuffix(line, "\n"))
		kind, _, _ := strings.Cut(line, ": ")
		if (last.Len() > 0 || kind == exitPrefix || kind == "panic" || kind == "fatal error") && last.Len() < maxLastWords {
			last.WriteString(strings.TrimPrefix(line, exitPrefix+": "))
		}
	}
	if p.err = p.cmd.Wait(); last.Len() > 0 {
		p.err = errors.New(strings.TrimSpace(last.String()))
	}
	close(p.done)
}

// PID returns the ID of the process.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Ready returns a channel that is closed when the node serves.
func (p *Process) Ready() <-chan struct{} { return p.ready }

// Done returns a channel that is closed when the process has exited.
func (p *Process) Done() <-chan struct{} { return p.done }

// Err waits for the exit and returns its reason, which is nil after a clean stop.
func (p *Process) Err() error {
	<-p.done
	return p.err
}

// Kill sends SIGKILL, and waits for the exit.
func (p *Process) Kill() {
	_ = p.cmd.Process.Kill() // fails if it has exited
	<-p.done
}

// SetPaused sends SIGSTOP or SIGCONT.
func (p *Process) SetPaused(paused bool) {
	_ = process.SetPaused(p.cmd.Process, paused) // fails if it has exited
}

// Stop calls Node.Stop in the child.
func (p *Process) Stop(drain bool) { _ = p.orders.Encode(order{Stop: true, Drain: drain}) }

// SetClockOffset replaces Config.ClockOffset in the child.
func (p *Process) SetClockOffset(d time.Duration) { _ = p.orders.Encode(order{ClockOffset: &d}) }

// SetRoutes replaces Config.Routes in the child.
func (p *Process) SetRoutes(routes map[string]string) { _ = p.orders.Encode(order{Routes: routes}) }

// CPUTime waits for the exit, and returns the processor time that the process has used.
func (p *Process) CPUTime() time.Duration {
	<-p.done
	return p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
}
