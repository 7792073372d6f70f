package program

import (
	"fmt"
	"slices"

	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// drawnPartsKey is the name under which a world holds the result of partsDrawer.forRun.
const drawnPartsKey = "drawn parts"

// programsOf returns the programs of a scenario's nodes.
func programsOf(sc *spec.Scenario) []*Program {
	if a := spec.SectionOf[*application](sc); a != nil {
		return a.programs()
	}
	all, _ := spec.SectionOf[programSection](sc).programs()
	return all
}

// partsDrawer applies the draws of a seed to the parts that all runs of a system share.
type partsDrawer struct {
	shared parts
	// hasChoices is set if the system's scenario has [vary.choices]. Otherwise the system keeps its own
	// arguments, also for a stored run that had others.
	hasChoices bool
}

// forRun returns copies of the prepared parts with the settings of their versions, and with the draws in
// a run's scenario.
func (d partsDrawer) forRun(sc *spec.Scenario) (all parts, err error) {
	programs := programsOf(sc)
	for _, versions := range d.shared {
		drawn := versions[0].spec
		if i := slices.IndexFunc(programs, func(p *Program) bool { return p.Name == drawn.Name }); i >= 0 {
			drawn = programs[i]
		}
		copies := make([]*process, len(versions))
		for i, shared := range versions {
			if copies[i], err = d.drawProcess(*shared, drawn); err != nil {
				return nil, err
			}
		}
		all = append(all, copies)
	}
	return all, nil
}

// drawProcess returns a process with the draws of a run's program.
func (d partsDrawer) drawProcess(p process, drawn *Program) (_ *process, err error) {
	sharedBuild := p.spec.buildKey()
	own := *p.spec
	own.Drawn = drawn.Drawn
	if d.hasChoices {
		own.Args, own.Env, own.Files = drawn.Args, drawn.Env, drawn.Files
		own.Constants, own.Versions = drawn.Constants, drawn.Versions
	}
	p.spec = own.withVersionSettings()
	if p.spec.buildKey() != sharedBuild {
		if p.program, err = load(p.spec); err != nil {
			return nil, err
		}
	}
	return &p, p.applyConstants()
}

// prepare implements simtest.System.PrepareRun. It makes the builds that only some seeds need.
func (d partsDrawer) prepare(setup *harness.Setup) error {
	all, err := d.forRun(setup.Scenario)
	if err != nil {
		return err
	}
	sameBuild := func(a, b *process) bool { return a.program == b.program }
	if slices.EqualFunc(slices.Concat(all...), slices.Concat(d.shared...), sameBuild) {
		return nil
	}
	return all.preparePatterns(setup.Plan.Patterns())
}

// configure implements simtest.System.Configure. It returns the changed constants.
func (d partsDrawer) configure(w *world.World, sc *spec.Scenario) (changes []string) {
	all, err := d.forRun(sc)
	if err != nil {
		panic(fmt.Sprintf("program: a run was not prepared: %v", err))
	}
	world.SharedIn(w, drawnPartsKey, func() parts { return all })
	for _, p := range slices.Concat(all...) {
		changes = append(changes, p.changes...)
	}
	slices.Sort(changes)
	return slices.Compact(changes)
}
