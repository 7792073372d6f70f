package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// Group is a command together with all processes that it starts.
type Group struct {
	cmd *exec.Cmd
	job windows.Handle // the children of a process in a job belong to that job too
}

// Detach makes a command start in a new process group, so that Ctrl-C does not reach it.
func Detach(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.CreationFlags |= syscall.CREATE_NEW_PROCESS_GROUP
}

// Start starts the command and adds it to a new job. Package exec cannot start a process within a
// job, so a child that the command starts between these two steps is not in the group.
func (g *Group) Start() (err error) {
	g.job, err = windows.CreateJobObject(nil, nil)
	if err != nil {
		return fmt.Errorf("creating a job object: %w", err)
	}
	if err := g.cmd.Start(); err != nil {
		g.Close()
		return err
	}
	var assignErr error
	err = g.cmd.Process.WithHandle(func(handle uintptr) {
		assignErr = windows.AssignProcessToJobObject(g.job, windows.Handle(handle))
	})
	if err := errors.Join(err, assignErr); err != nil {
		_ = g.Kill()
		_ = g.cmd.Wait()
		g.Close()
		return fmt.Errorf("adding %s to a job object: %w", g.cmd.Path, err)
	}
	return nil
}

// Terminate is Kill, because Windows has no signal that asks a process to exit.
func (g *Group) Terminate() error { return g.Kill() }

// Kill ends all processes of the group at once.
func (g *Group) Kill() error {
	// A command whose context ends early may not be in the job yet.
	_ = g.cmd.Process.Kill()
	return windows.TerminateJobObject(g.job, 1)
}

// Close kills the processes that the command has left behind. Call it after the command's Wait.
func (g *Group) Close() {
	_ = windows.TerminateJobObject(g.job, 1)
	_ = windows.CloseHandle(g.job)
}

// Shell returns the arguments that run a line in the system's shell.
func Shell(line string) []string { return []string{"cmd", "/C", line} }

// DropTerminal needs Unix.
func DropTerminal(*exec.Cmd) { panic(RequireUnix("process.DropTerminal")) }

// RunAs needs Unix.
func RunAs(*exec.Cmd, *Account) { panic(RequireUnix("process.RunAs")) }

// SetPaused needs Unix.
func SetPaused(*os.Process, bool) error { panic(RequireUnix("process.SetPaused")) }

// MakeFilesPrivate needs Unix.
func MakeFilesPrivate() { panic(RequireUnix("process.MakeFilesPrivate")) }

// PeakMemory needs Unix.
func PeakMemory(*os.ProcessState) int64 { panic(RequireUnix("process.PeakMemory")) }
