package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// probeSummary is the part of a sweep's JSON summary that is about probes.
type probeSummary struct {
	Total     int      `json:"probes"` // 0 if no run has finished
	Unreached []string `json:"probes_never_reached"`
}

// add merges the summary in the last line of a sweep's -json output.
func (p *probeSummary) add(output []byte) error {
	output = bytes.TrimSpace(output)
	var sweep probeSummary
	if err := json.Unmarshal(output[bytes.LastIndexByte(output, '\n')+1:], &sweep); err != nil {
		return fmt.Errorf("reading the summary of the sweep: %w", err)
	}
	switch {
	case p.Total == 0:
		*p = sweep
	case sweep.Total > 0:
		p.Unreached = slices.DeleteFunc(p.Unreached, func(name string) bool { return !slices.Contains(sweep.Unreached, name) })
	}
	return nil
}

// loadProbes returns the summary of earlier sweeps, or an empty one if there were none.
func loadProbes(file string) (p probeSummary, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return p, nil
	} else if err != nil {
		return p, err
	}
	return p, json.Unmarshal(text, &p)
}

func (p probeSummary) save(file string) error {
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o666)
}

func (p probeSummary) print(out io.Writer) {
	fmt.Fprintf(out, "\nprobes never reached: %d of %d\n", len(p.Unreached), p.Total)
	for _, name := range p.Unreached {
		fmt.Fprintf(out, "  %s\n", name)
	}
}
