package nemesis

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/sim/env"
)

// fullTarget has the optional interfaces of a target, except EventCauser. Whatever it can refuse, it
// refuses for n3. The disk of n2 is idle, and an effect with "never" in its name never happens.
type fullTarget struct {
	*fakeTarget
	wait    func(name, point string)
	tasks   map[string]*fakeTask
	task    *fakeTask // that is running; nil in a callback
	rangeID int64
	lossy   int
}

type fakeTask struct {
	env.Task
	name string
	done bool
}

func (t *fakeTask) Done() bool { return t.done }

type idleEffect struct{ Effect }

func (idleEffect) Count() int64 { return 0 }

func (t *fullTarget) start(format string, args ...any) Effect {
	name := fmt.Sprintf(format, args...)
	if strings.Contains(name, "never") || name == "stall n2" {
		return idleEffect{t.effect(name, nil)}
	}
	return t.effect(name, nil)
}

func (t *fullTarget) try(action, node string) error {
	t.say("%s %s", action, node)
	if node == "n3" {
		return errors.New("n3 refuses")
	}
	return nil
}

func (t *fullTarget) OnWait(fn func(name, point string)) { t.wait = fn }
func (t *fullTarget) Running() (int64, bool)             { return t.rangeID, t.task != nil }
func (t *fullTarget) HoldTask() Effect                   { return t.start("hold %s", t.task.name) }
func (t *fullTarget) LossyPowerLosses() int              { return t.lossy }
func (t *fullTarget) SetVersion(node string, _ int) bool { return node != "n3" }
func (t *fullTarget) Finalize(node string) Effect        { return t.start("finalize %s", node) }
func (t *fullTarget) Disk(n string, _ DiskFault) Effect  { return t.start("stall %s", n) }

func (t *fullTarget) RunningTask(string) env.Task {
	if t.task == nil {
		return nil
	}
	return t.task
}

func (t *fullTarget) Buggify(_ string, path env.Probe, _ int64) Effect {
	return t.start("force %s", strings.TrimPrefix(string(path), env.BuggifyPrefix))
}

func (t *fullTarget) Intercept(node string, _ env.Probe, _ CutMode) Effect {
	return t.start("intercept %s", node)
}

func (t *fullTarget) PowerLoss(nodes []string) int {
	if nodes[0] != "n3" {
		t.lossy++
	}
	return t.fakeTarget.PowerLoss(nodes)
}

func (t *fullTarget) Operate(q OperationRequest) {
	err := t.try(q.Name, q.Node)
	if q.Name == "add-node" {
		q.Join()
	}
	q.Report(err)
}

func (t *fullTarget) DamageFile(node string, _ int, _ string, _ Damage) error {
	return t.try("damage", node)
}

func (t *fullTarget) PrepareStoreDamage(node string, _ StoreFault) func() Effect {
	return func() Effect {
		if node == "n3" {
			return Spared("r1 needs it")
		}
		t.kill(node)
		return t.start("damage %s", node)
	}
}

// rig runs plans on three nodes, two spares and a client, with a fault window of five seconds.
type rig struct {
	topo    Topology
	options Options
	wrap    func(*fullTarget) Target
}

func newRig() rig {
	all := nine()
	return rig{
		topo:    Topology{Nodes: all.Nodes[:3], Spares: all.Nodes[3:5], Clients: all.Clients[:1], Ranges: 3},
		options: Options{End: 5 * time.Second},
		wrap:    func(t *fullTarget) Target { return t },
	}
}

// run runs a plan and a script. A step of the script is a time, and then "close", "heal", "exit TASK",
// "die NODE" or a visit, such as "n1 p r2 t1". A visit has a node and a probe, or a wait if the name
// has a slash. It may add a range, a task other than t1, or "callback".
func (rig rig) run(t *testing.T, plan, script string) (*Runner, *fullTarget) {
	t.Helper()
	w := &world{}
	target := &fullTarget{fakeTarget: newTarget(w, rig.topo), tasks: map[string]*fakeTask{}}
	r := Run(w, rig.wrap(target), planOf(t, plan), rig.options)
	for step := range strings.FieldsFuncSeq(script, func(c rune) bool { return c == ';' }) {
		words := strings.Fields(step)
		at, err := time.ParseDuration(words[0])
		if err != nil {
			t.Fatal(err)
		}
		w.runUntil(at)
		switch words[1] {
		case "close":
			r.Close()
		case "heal":
			r.HealAll()
		case "exit":
			target.tasks[words[2]].done = true
		case "die":
			target.kill(words[2])
		default:
			target.visit(words[1], words[2], words[3:])
		}
	}
	w.runUntil(rig.options.End + 3*time.Second)
	return r, target
}

func (t *fullTarget) visit(node, point string, options []string) {
	task := "t1"
	t.rangeID = 0
	for _, option := range options {
		if isRange(option) {
			t.rangeID = rangeNumber(option)
		} else {
			task = option
		}
	}
	if t.tasks[task] == nil && task != "callback" {
		t.tasks[task] = &fakeTask{name: task}
	}
	t.task = t.tasks[task]
	if strings.Contains(point, "/") {
		t.wait(node, point)
	} else {
		t.probe(node, env.Probe(strings.Replace(point, ":", ": ", 1)))
	}
}

// calls returns what was done to the target, such as "1s crash n1, crash n2; 2s start n1".
func (t *fullTarget) calls() string {
	var text string
	last := time.Duration(-1)
	for _, line := range t.lines {
		when, call, _ := strings.Cut(line, " ")
		if at, _ := parseTime(when); at != last {
			text, last = fmt.Sprintf("%s; %v %s", text, at, call), at
		} else {
			text += ", " + call
		}
	}
	return strings.TrimPrefix(text, "; ")
}

// runCase is a plan and a script, with all calls that the target must see. Report is a part of the
// last fault's report, of its shortfall or of its line with bound wildcards.
type runCase struct{ plan, script, calls, report string }

func (rig rig) check(t *testing.T, cases []runCase) {
	t.Helper()
	for _, c := range cases {
		r, target := rig.run(t, c.plan, c.script)
		if got := target.calls(); got != c.calls {
			t.Errorf("%s\n got %s\nwant %s", c.plan, got, c.calls)
		}
		last := r.Reports()[len(r.reported)-1]
		if got := fmt.Sprintf("%s\n%+v\n%s", last, last.Shortfall(rig.topo, rig.options.End), last.Bound); !strings.Contains(got, c.report) {
			t.Errorf("%s\nwant %q", got, c.report)
		}
	}
}
