package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

func main() {
	budget := flag.Duration("budget", 15*time.Minute, "wall `time` after which the sweep starts no more runs")
	scenario := flag.String("scenario", "all", "the `scenarios` to sweep, as for simulate")
	jobs := flag.Int("jobs", 1, "`runs` at the same time")
	flag.Parse()
	if flag.NArg() > 0 || *budget <= 0 || *jobs < 1 {
		fmt.Fprintln(os.Stderr, "coverage: -budget and -jobs must be positive, and there are no arguments")
		os.Exit(2)
	}
	sweep := []string{"-scenario", *scenario, "-seeds", "1-1000", "-shuffle", "1", "-budget", budget.String(), "-jobs", fmt.Sprint(*jobs)}
	if err := measure(os.Stdout, sweep); err != nil {
		fmt.Fprintln(os.Stderr, "coverage:", err)
		os.Exit(1)
	}
}

func measure(out io.Writer, sweepArgs []string) error {
	dir, err := os.MkdirTemp("", "coverage")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	binary, profile := filepath.Join(dir, "simulate"), filepath.Join(dir, "profile")
	// The main package must be instrumented too, or the binary writes no counters.
	if _, err := goTool("build", "-cover", "-coverpkg=./db/sql/...,./cmd/simulate", "-o", binary, "./cmd/simulate"); err != nil {
		return err
	}
	sweep := exec.Command(binary, append(sweepArgs, "-out", filepath.Join(dir, "runs"))...)
	sweep.Env, sweep.Stdout, sweep.Stderr = append(os.Environ(), "GOCOVERDIR="+dir), os.Stderr, os.Stderr
	// Exit codes from 3 on are verdicts. Runs that found a bug count like any other.
	var exit *exec.ExitError
	if err := sweep.Run(); err != nil && !(errors.As(err, &exit) && exit.ExitCode() >= 3) {
		return fmt.Errorf("the sweep failed: %w", err)
	}
	if _, err := goTool("tool", "covdata", "textfmt", "-i", dir, "-o", profile); err != nil {
		return err
	}
	blocks, err := os.ReadFile(profile)
	if err != nil {
		return err
	}
	functions, err := goTool("tool", "covdata", "func", "-i", dir)
	if err != nil {
		return err
	}
	printUnexecuted(out, functions)
	if err := printPackages(out, string(blocks)); err != nil {
		return err
	}
	used := sweep.ProcessState.UserTime() + sweep.ProcessState.SystemTime()
	_, err = fmt.Fprintf(out, "\nthe sweep used %v of processor time\n", used.Round(time.Second))
	return err
}

func goTool(args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", cmd, err)
	}
	return string(out), nil
}
