package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/replicas"
	"simulacrum/simtest/world"
)

const catchUpCheck = "catch-up"

// replicaCheck samples the replicas of one run, and waits at its end for them to catch up.
type replicaCheck struct {
	*Replicas
	operator *operatorProcess
	ledger   *replicas.Ledger
	latest   map[string]poll // by node; looked up only
	// denseFrom is when denser samples begin, in a repetition that looks for the first difference; else nil.
	denseFrom *sim.Time

	lag      error  // why the replicas did not catch up
	lagEvent uint64 // when that was decided
	checked  int    // members that had to catch up
	read     int    // members whose final reads succeeded
	excused  string // describes a lag beyond the bound, for the verdict
	remarks  checker.Remarks
}

// poll is the result of one call of Replicas.State.
type poll struct {
	states []ReplicaState
	err    error
}

// position returns the highest position of a group, and whether the node has a replica of it.
func (p poll) position(group string) (highest uint64, found bool) {
	for _, s := range p.states {
		if s.Group == group {
			highest, found = max(highest, s.Position), true
		}
	}
	return highest, found
}

func newReplicaCheck(p *operatorProcess) *replicaCheck {
	return &replicaCheck{Replicas: p.Replicas, operator: p, ledger: replicas.NewLedger(), latest: map[string]poll{}}
}

// startPolling starts a task for each node, so that a node that hangs does not delay the others. They
// ask at the same instants, at which the replicas are most likely to have equal positions.
func (r *replicaCheck) startPolling() {
	c := r.operator.client
	for _, node := range r.operator.run.Topology.All() {
		c.Go("replica", func(t env.Task) {
			for t.Sleep(r.untilNextPoll()) == nil && c.purpose != history.ForFinalCheck {
				if slices.Contains(r.operator.members(), node.Name) {
					r.sample(t, node.Name)
				}
			}
		})
	}
}

func (r *replicaCheck) untilNextPoll() time.Duration {
	every := cmp.Or(r.Every, DefaultPollInterval)
	if r.denseFrom != nil && r.sim().Now() >= *r.denseFrom {
		every = min(every, max(every/denseFactor, minDenseInterval))
	}
	return every - r.operator.client.Mono()%every
}

func (r *replicaCheck) sim() *sim.Sim { return r.operator.run.Sim }

// sample asks a node for its states, and records them.
func (r *replicaCheck) sample(t env.Task, node string) poll {
	states, err := r.State(t, r.operator.client, node)
	if err != nil {
		return poll{err: err}
	}
	for _, s := range states {
		r.ledger.Add(replicas.Sample{State: replicas.State(s), Node: node, At: r.sim().Now(), Event: r.sim().Events()})
	}
	return poll{states: states}
}

// sampleMembers samples the members at once, and returns those that must catch up. That omits a
// damaged node that does not respond, since refusing to run is a correct reaction to damage.
func (r *replicaCheck) sampleMembers(t env.Task) []string {
	c, members := r.operator.client, r.operator.settledMembers()
	polls := make([]env.Promise[poll], len(members))
	for i, node := range members {
		c.Go("replica", func(t env.Task) { polls[i].Resolve(r.sample(t, node), nil) })
	}
	for i, node := range members {
		r.latest[node], _ = polls[i].Wait(t, "replica", -1)
	}
	return slices.DeleteFunc(members, func(node string) bool { return r.latest[node].err != nil && world.Damaged(c, node) })
}

var errNotCompared = errors.New("the final states of the replicas were not all compared, because their positions or epochs never matched")

// awaitCatchUp waits until all members have reached the highest positions so far, and their digests
// have been compared there. The targets are fixed first, because a system may write by itself.
// Half-open connections can extend the wait.
func (r *replicaCheck) awaitCatchUp(t env.Task) {
	if r.operator.isStuck() {
		return
	}
	r.operator.client.purpose = history.ForFinalCheck
	var targets []replicas.Sample
	check := func() error {
		members := r.sampleMembers(t)
		if len(targets) == 0 {
			targets = r.ledger.Highest()
		}
		r.checked = len(members)
		return r.checkProgress(members, targets)
	}
	err := r.operator.retry(t, check)
	event := r.sim().Events()
	if isLag(err) {
		err = r.retryAfterKeepAlives(t, check, err)
	}
	if errors.Is(err, errNotCompared) {
		r.remarks.Add(checker.UncheckedReplica, err.Error())
	} else {
		r.lag, r.lagEvent = err, event
	}
}

// checkProgress returns an error unless the latest samples of the members have reached the targets.
func (r *replicaCheck) checkProgress(members []string, targets []replicas.Sample) (err error) {
	for _, node := range members {
		if err := r.latest[node].err; err != nil {
			return fmt.Errorf("a member does not report the state of its replicas: %s: %w", node, err)
		}
	}
	for _, target := range targets {
		var holders, others []string
		for _, node := range members {
			switch position, found := r.latest[node].position(target.Group); {
			case !found:
				others = append(others, node)
			case position < target.Position:
				return fmt.Errorf("a replica does not catch up on the healed cluster: %s is at position %d, and %s was at %s at %s",
					node, position, target.Node, target.Place(), target.At)
			default:
				holders = append(holders, node)
			}
		}
		// Each member that is not checked may hold one of the copies.
		unchecked := len(r.operator.members()) - len(members)
		if len(others) > 0 && (r.Copies == 0 || len(holders)+unchecked < r.Copies) {
			return fmt.Errorf("a replica is missing on the healed cluster: %s has none, and %s was at %s at %s", others[0], target.Node, target.Place(), target.At)
		}
		if !r.ledger.Compared(holders, target) {
			err = errNotCompared
		}
	}
	return err
}

// readMembers makes the final reads through each member that responds. A failure is only a warning,
// because learners and followers may refuse reads.
func (r *replicaCheck) readMembers(t env.Task) {
	for _, node := range r.operator.settledMembers() {
		if r.Read == nil || r.latest[node].err != nil {
			continue
		}
		if err := r.operator.retry(t, func() error { return r.Read(t, r.operator.client, node) }); err != nil {
			r.operator.logf("final read of %s: failed: %v", node, err)
			r.remarks.Add(checker.UncheckedReplica, "a member did not serve its final reads")
		} else {
			r.read++
		}
	}
}

// verdicts returns the results of the checks "replicas" and "catch-up".
func (r *replicaCheck) verdicts() []checker.Verdict {
	agreement := r.ledger.Verdict()
	if r.ledger.Empty() {
		agreement.Summary = "no node ever reported a position and a digest"
		if r.lag != nil {
			agreement.Summary += ": " + errors.Unwrap(r.lag).Error()
		}
		return []checker.Verdict{agreement}
	}
	if agreement.Valid == checker.Vacuous && (r.checked == 1 || r.Copies == 1) {
		agreement.Valid, agreement.Unjudged = checker.OK, true
	}
	v := checker.Verdict{Check: catchUpCheck, Counts: []checker.Count{{Name: "members", N: int64(r.checked)}, {Name: "members read", N: int64(r.read)}}}
	switch {
	case r.lag != nil:
		v.Valid, v.Summary, v.Event = checker.Violation, r.lag.Error(), r.lagEvent
	case !r.operator.finished:
		v.Valid, v.Summary = checker.Unknown, unfinished
	case r.checked == 0 && r.operator.isStuck():
		return []checker.Verdict{agreement}
	case r.checked == 0:
		v.Valid, v.Summary = checker.Vacuous, "no member was left to check"
	default:
		v.Valid, v.Summary = checker.OK, checker.Plural(r.checked, "member")+" reached the highest position"+r.excused
	}
	return []checker.Verdict{agreement, v}
}
