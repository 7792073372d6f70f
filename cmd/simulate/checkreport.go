package main

import (
	"fmt"
	"path/filepath"

	"simulacrum/internal/verdict/recorded"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// command returns the command line that checks some files with the same flags.
func (c *checking) command(files ...string) string {
	command := c.program + " check -model " + c.model.Name
	if c.keys != "" {
		command += " -keys " + run.Quote(c.keys)
	}
	if c.rename != "" {
		command += " -rename " + run.Quote(c.rename)
	}
	if c.partial != "" {
		command += " -partial " + c.partial
	}
	if c.options.Consistency != "" {
		command += " -consistency " + string(c.options.Consistency)
	}
	if c.options.Anomalies != "" {
		command += " -anomalies " + string(c.options.Anomalies)
	}
	if c.options.Total != nil {
		command += " -total " + c.options.Total.RatString()
	}
	if c.options.Duplicates {
		command += " -duplicates"
	}
	command += c.options.Waive.Flag()
	if c.options.Initial != "" {
		command += " -initial " + run.Quote(c.options.Initial)
	}
	if c.options.HasMinReadBack {
		command += fmt.Sprintf(" -min-read-back %g", c.options.MinReadBack)
	}
	if c.options.Skewed {
		command += " -skewed"
	}
	if c.format != "" {
		command += " -format " + string(c.format)
	}
	if c.options.Steps != recorded.DefaultSteps {
		command += fmt.Sprintf(" -steps %d", c.options.Steps)
	}
	for _, file := range files {
		command += " " + run.Quote(file)
	}
	return command
}

// write writes the report on one file, records where its page is, and adds the file to the analysis.
func (c *checking) write(r *checked, argument string) error {
	dir, command := c.folder(argument), c.command(r.File)
	rep := &report.Report{Title: filepath.Base(r.File) + " as " + r.Model, Recorded: r.File, Verdicts: r.Verdicts, History: r.history, Reproduce: command}
	r.Report = filepath.Join(dir, "index.html")
	if err := rep.Write(dir); err != nil {
		return unwritable(err)
	}
	result := harness.SummarizeRecorded(r.File, r.history, r.Verdicts, c.options.Waive)
	result.Design = &run.Design{Doc: fmt.Sprintf("Checked with the model %s.", c.model.Name)}
	c.analysis.Add(result, command, dir)
	return nil
}

// writeAnalysis writes the analysis of several files beside the folders of their reports.
func (c *checking) writeAnalysis(console *output.Console, exit int) error {
	if c.out == "" || len(c.files) == 1 {
		return nil
	}
	page, err := c.analysis.Write(c.out, c.command(c.files...)+" -out "+run.Quote(c.out), exit)
	if err != nil {
		return unwritable(err)
	}
	if !c.json {
		_, err = fmt.Fprintln(console.Out, "analysis:", page)
	}
	return err
}

func unwritable(err error) error {
	return &run.UsageError{What: err.Error(), Remedy: "name a folder that can be written with -out"}
}
