package report

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

// Write makes the directory and writes the report into it, replacing files of an
// earlier one.
func (r *Report) Write(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	results, err := r.results()
	if err != nil {
		return fmt.Errorf("report: %w", err)
	}
	h := r.History
	if h == nil {
		h = &history.History{}
	}
	mode := os.FileMode(0o666)
	if slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Text != "" }) {
		mode = 0o600 // statements of programs have their values in clear
	}
	// put writes a file, or removes it if this report has none: what an earlier one left
	// would pass for a part of this.
	put := func(name string, has bool, write func(io.Writer) error) {
		if err != nil {
			return
		}
		name = filepath.Join(dir, name)
		if !has {
			if err = os.Remove(name); errors.Is(err, os.ErrNotExist) {
				err = nil
			}
			return
		}
		var f *os.File
		if f, err = os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode); err != nil {
			return
		}
		if mode == 0o600 {
			if err = f.Chmod(mode); err != nil { // it may have been there
				f.Close()
				return
			}
		}
		if err = write(f); err != nil {
			f.Close()
			return
		}
		err = f.Close()
	}
	bytesOf := func(b []byte) func(io.Writer) error {
		return func(w io.Writer) error {
			_, err := w.Write(b)
			return err
		}
	}
	put("history.jsonl", true, func(w io.Writer) error { return history.WriteJSONL(w, h) })
	put("history.edn", true, func(w io.Writer) error { return history.WriteEDN(w, h) })
	put("results.json", true, bytesOf(append(results, '\n')))
	put("plan.txt", r.Recorded == "", bytesOf([]byte(r.Plan)))
	put("certificate.json", r.certified(), func(w io.Writer) error { return checker.WriteCertificates(w, r.Verdicts) })
	put("events.txt", len(r.Leads) > 0, func(w io.Writer) error { return writeLeads(w, r.Leads) })
	put("trace.txt", r.Trace != nil, bytesOf(r.Trace))
	put("porcupine.html", r.Porcupine != nil, bytesOf(r.Porcupine))
	var page bytes.Buffer
	if err == nil {
		err = r.HTML(&page)
	}
	put("index.html", true, bytesOf(page.Bytes()))
	if err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}

// results is the content of results.json: the map of verdicts with the overall outcome
// first, what operations cost, and where copies and leases were.
func (r *Report) results() ([]byte, error) {
	vs := r.Verdicts
	if vs == nil {
		vs = []checker.Verdict{}
	}
	return json.MarshalIndent(struct {
		Valid       checker.Valid     `json:"valid"`
		Skewed      bool              `json:"skewed,omitempty"`
		Verdicts    []checker.Verdict `json:"verdicts"`
		Figures     *figures.Figures  `json:"figures"`
		Places      *Places           `json:"places,omitempty"`
		Explanation *Explanation      `json:"explanation,omitempty"`
		Timeline    *Timeline         `json:"timeline,omitempty"`
		Trace       string            `json:"trace,omitempty"`
	}{checker.Worst(vs...), r.Skewed, vs, r.figures(), r.Places, r.Explanation, r.Timeline, r.TraceHash}, "", "  ")
}

// certified tells whether some verdict has evidence to give.
func (r *Report) certified() bool {
	return slices.ContainsFunc(r.Verdicts, checker.Verdict.Certified)
}
