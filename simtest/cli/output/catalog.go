package output

import (
	"fmt"
	"text/tabwriter"

	"simulacrum/simtest/run"
)

// Catalog prints what there is to run.
func (c *Console) Catalog(sections []run.Section, asJSON bool) error {
	if asJSON {
		return JSON(c.Out, sections, "  ")
	}
	for i, s := range sections {
		if i > 0 {
			fmt.Fprintln(c.Out)
		}
		fmt.Fprintln(c.Out, s.Title)
		if s.Doc != "" {
			fmt.Fprintf(c.Out, "  %s\n\n", s.Doc)
		}
		t := tabwriter.NewWriter(c.Out, 0, 8, 2, ' ', 0)
		for _, e := range s.Entries {
			fmt.Fprintf(t, "  %s\t%s\n", e.Name, e.Doc)
		}
		if err := t.Flush(); err != nil {
			return err
		}
	}
	return nil
}
