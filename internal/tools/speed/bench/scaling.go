package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/internal/host/process"
	"simulacrum/simtest/run"
)

// growth is how many times larger the second input of a row is.
const growth = 10

// row is one feature, used through one interface, with one dimension of its input as n.
type row struct {
	name  string
	usual int
	// use makes the input, and returns the process that has worked on it.
	use func(u user, n int) (*os.ProcessState, error)
}

// user runs the command in a folder of its own.
type user struct{ binary, dir string }

// measureScaling prints the processor time and the memory of each row at both sizes. The variable ROWS selects rows
// by a regular expression, and SIMULATE names another build of the command.
func measureScaling(binary string) error {
	selected, err := regexp.Compile(os.Getenv("ROWS"))
	if err != nil {
		return fmt.Errorf("ROWS: %w", err)
	}
	parent := filepath.Dir(binary)
	if other := os.Getenv("SIMULATE"); other != "" {
		binary = other
	}
	w := tabwriter.NewWriter(os.Stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "row\tusual\ttime\tlarge\tfactor\tMB\tlarge\tfactor")
	var worstTime, worstMemory float64
	var errs []error
	for _, r := range slices.DeleteFunc(scalingRows(), func(r row) bool { return !selected.MatchString(r.name) }) {
		seconds, megabytes, err := r.measure(binary, parent)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", r.name, err))
			continue
		}
		times, memory := seconds[1]/seconds[0], megabytes[1]/megabytes[0]
		worstTime, worstMemory = max(worstTime, times), max(worstMemory, memory)
		fmt.Fprintf(w, "%s\t%d\t%.2f s\t%.2f s\t%.1f\t%.0f\t%.0f\t%.1f\n", r.name, r.usual, seconds[0], seconds[1], times, megabytes[0], megabytes[1], memory)
	}
	fmt.Fprintf(w, "\nat most %.1f times the time, and %.1f times the memory\n", worstTime, worstMemory)
	return errors.Join(append(errs, w.Flush())...)
}

func (r row) measure(binary, parent string) (seconds, megabytes [2]float64, err error) {
	for i, n := range []int{r.usual, growth * r.usual} {
		dir, err := os.MkdirTemp(parent, "row")
		if err != nil {
			return seconds, megabytes, err
		}
		state, err := r.use(user{binary, dir}, n)
		if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
			return seconds, megabytes, err
		}
		seconds[i], megabytes[i] = (state.UserTime() + state.SystemTime()).Seconds(), float64(process.PeakMemory(state))/1e6
	}
	return seconds, megabytes, nil
}

// run executes a program in the user's folder, with some input. It must end with the given exit code.
func (u user) run(exit int, input, program string, args ...string) (*os.ProcessState, error) {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stdin = u.dir, strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exit {
		return nil, fmt.Errorf("%s: want exit code %d: %v\n%s", cmd, exit, err, out[max(len(out)-2000, 0):])
	}
	return cmd.ProcessState, nil
}

func (u user) simulate(exit int, args ...string) (*os.ProcessState, error) {
	return u.run(exit, "", u.binary, args...)
}

// scenario runs seed 1 of the text of a scenario, and writes the run's folder to out.
func (u user) scenario(exit int, text string, flags ...string) (*os.ProcessState, error) {
	if err := os.WriteFile(filepath.Join(u.dir, "row.toml"), []byte("name = \"row\"\n"+text), 0o666); err != nil {
		return nil, err
	}
	return u.simulate(exit, append([]string{"-scenario", "row.toml", "-out", "out"}, flags...)...)
}

// failedRun stores a run of examples/booking, which fails in its first seconds, and returns its folder.
func (u user) failedRun(seconds int) (string, error) {
	scenario, err := filepath.Abs("examples/booking/booking.toml")
	if err == nil {
		_, err = u.simulate(run.ExitSafety, "-scenario", scenario, "-seed", "1", "-duration", fmt.Sprint(seconds, "s"), "-out", "out")
	}
	folders, _ := filepath.Glob(filepath.Join(u.dir, "out", "booking-1*"))
	if err != nil || len(folders) != 1 {
		return "", errors.Join(err, fmt.Errorf("the run has the folders %q", folders))
	}
	return folders[0], nil
}

// view opens a stored run in the viewer, and ends that when it is idle.
func (u user) view(folder string) (*os.ProcessState, error) {
	cmd := exec.Command(u.binary, "view", folder)
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	_, err = bufio.NewReader(stdout).ReadString('(') // it follows the address
	const pause = 500 * time.Millisecond
	for before, used := -pause, time.Duration(0); err == nil && used-before > pause/10; time.Sleep(pause) {
		before = used
		used, err = cputime.Of(cmd.Process.Pid)
	}
	err = errors.Join(err, cmd.Process.Kill())
	_ = cmd.Wait() // reports the kill
	return cmd.ProcessState, err
}
