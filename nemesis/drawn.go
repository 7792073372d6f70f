package nemesis

import (
	"fmt"
	"slices"
)

// drawnMark is the last word of a drawn fault. It is part of the line, so that it stays with the fault
// wherever a plan is stored, edited or shrunk.
const drawnMark = "drawn"

// Unmarked returns the fault without Drawn, as summaries and reports show it.
func (f Fault) Unmarked() Fault {
	f.Drawn = false
	return f
}

// maySpare reports whether the target may leave out a disk that its data depends on.
func (f Fault) maySpare() bool { return f.Drawn || f.Spare }

// CanBeDrawn reports whether the fault may be marked as drawn. A seed loses the data of only one node
// at a time, so a wider loss was written, and must not be spared because of a copied mark.
func (f Fault) CanBeDrawn() bool {
	if !f.Kind.LosesData() {
		return true
	}
	targets := slices.Concat(f.Who...)
	return len(targets) == 1 && isName(targets[0]) && targets[0] != "all"
}

func (f Fault) validateDrawn() error {
	if f.Drawn && !f.CanBeDrawn() {
		return fmt.Errorf("%s is drawn only for a single node: remove the word %s", f.Kind, drawnMark)
	}
	return nil
}

// InheritMarks copies Drawn and Spare from the equal faults of another plan. A wildcard there equals
// any probe that it may have chosen.
func (p *Plan) InheritMarks(from *Plan) {
	for i, f := range p.Faults {
		for _, other := range from.Faults {
			marked := f
			marked.Drawn, marked.Spare = f.Drawn || other.Drawn, f.Spare || other.Spare
			if isWildcard(other.At.Probe) && matches(other.At.Probe, f.At.Probe) {
				other.At.Probe, other.At.Nth = f.At.Probe, f.At.Nth
			}
			if isWildcard(other.Until) {
				other.Until = f.Until
			}
			if marked.At == other.At && marked.String() == other.String() {
				p.Faults[i] = marked
				break
			}
		}
	}
}
