package simtest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

const (
	operationsCheck = "operations"
	// operationPrefix begins the event of a successful operation in [require].
	operationPrefix = "operation: "
	// retryPause is the time between two attempts of the operator.
	retryPause = 200 * time.Millisecond
)

// operatorProcess is the Operator of one run.
type operatorProcess struct {
	*Operator
	run       *harness.Run
	client    *Client       // nil until its machine has started
	replicas  *replicaCheck // nil without Replicas
	transfers *transferCheck
	backlog   backlog

	requests  env.Queue[nemesis.OperationRequest]
	changes   []*memberChange     // in progress
	attempts  map[string]int64    // by operation; looked up only
	succeeded map[string][]string // the node of each success, by operation; looked up only
	failures  []string            // of the operations that must succeed
	finished  bool                // the final checks have run to their end
}

// memberChange is an add-node or a decommission that has not succeeded yet. It may have taken effect.
type memberChange struct {
	op      *Operation
	node    string
	lastErr error
}

// operatedWorld is a world with an operator. It implements nemesis.Operator.
type operatedWorld struct {
	*world.World
	operator *operatorProcess
}

// Operate implements nemesis.Operator.
func (w operatedWorld) Operate(q nemesis.OperationRequest) { w.operator.requests.Push(q) }

// addOperator creates the operator's machine.
func (d *deployment) addOperator() {
	p := &operatorProcess{Operator: d.system.Operator, run: d.run, attempts: map[string]int64{}, succeeded: map[string][]string{}}
	if p.Replicas != nil {
		p.replicas = newReplicaCheck(p)
	}
	p.transfers = newTransferCheck(p)
	d.operator = p
	d.world.AddOperator(func(t env.Task, e env.Env) error { return p.serve(t, d.newClient(e)) })
}

// serve starts the operator's background work, and a task for each request.
func (p *operatorProcess) serve(t env.Task, c *Client) error {
	p.client = c
	if p.Run != nil {
		c.Go("operator", func(t env.Task) {
			if err := p.Run(t, c); err != nil {
				c.Fatal(err)
			}
		})
	}
	if p.replicas != nil {
		p.replicas.startPolling()
	}
	for {
		q, err := p.requests.Pop(t, "operation", -1)
		if err != nil {
			return err
		}
		c.Go("operation", func(t env.Task) { p.perform(t, q) })
	}
}

func (p *operatorProcess) members() []string { return world.Members(p.client, p.Program) }

// settledMembers returns the members that are neither joining nor leaving.
func (p *operatorProcess) settledMembers() []string {
	return slices.DeleteFunc(p.members(), p.isChanging)
}

func (p *operatorProcess) isChanging(node string) bool {
	return slices.ContainsFunc(p.changes, func(c *memberChange) bool { return c.node == node })
}

func (p *operatorProcess) logf(format string, args ...any) {
	world.Write(p.client, fmt.Appendf(nil, format+"\n", args...))
}

// perform carries out the request of a fault.
func (p *operatorProcess) perform(t env.Task, q nemesis.OperationRequest) {
	op := p.named(q.Name)
	// A change that is in progress may make the request possible, as when a learner is to be promoted.
	for p.checkRequest(op, q) != nil && len(p.changes) > 0 {
		if t.Sleep(retryPause) != nil || time.Duration(p.run.Sim.Now()) >= p.run.Healed {
			q.Report(errors.New("it waited for a change of the members until the fault window ended"))
			return
		}
	}
	switch err := p.checkRequest(op, q); {
	case err != nil:
		q.Report(err)
	case op.declaration().ChangesMembers():
		p.changeMembers(t, op, q)
	case op.MustTakeEffect && p.transfers.isUndisturbed():
		q.Report(p.transfers.perform(t, op, q))
	default:
		q.Report(p.attempt(t, op, p.target(op, q)))
	}
}

// target returns the node of a request, or a random candidate if it names none.
func (p *operatorProcess) target(op *Operation, q nemesis.OperationRequest) string {
	if q.Node == "" {
		return p.pick(p.candidates(op))
	}
	return q.Node
}

// checkRequest returns an error if a request does not fit the present members.
func (p *operatorProcess) checkRequest(op *Operation, q nemesis.OperationRequest) error {
	kind, members := op.declaration().Kind(), p.settledMembers()
	switch {
	case kind == nemesis.AddNode && (p.isChanging(q.Node) || slices.Contains(p.succeeded[op.Name], q.Node)):
		return fmt.Errorf("%s had already joined", q.Node)
	case kind == nemesis.AddNode:
	case kind != nemesis.Operate && len(members) < 2:
		return errors.New("there was no other member")
	case q.Node != "" && !slices.Contains(members, q.Node):
		return fmt.Errorf("%s was not a member", q.Node)
	case op.After != "" && !slices.Contains(p.succeeded[op.After], q.Node):
		return fmt.Errorf("%s had not succeeded on %s", op.After, q.Node)
	case kind == nemesis.Decommission && q.Drawn && len(members) <= len(p.run.Topology.Nodes):
		return errors.New("no node had joined in its place")
	}
	return nil
}

// candidates returns the nodes to which an operation applies now.
func (p *operatorProcess) candidates(op *Operation) []string {
	leader := ""
	if op.declaration().Kind() == nemesis.LeaderTransfer {
		leader = world.RoleHolder(p.client, op.leaderRole())
	}
	return slices.DeleteFunc(p.settledMembers(), func(node string) bool {
		return node == leader || p.checkRequest(op, nemesis.OperationRequest{Node: node}) != nil
	})
}

// pick returns a random node, or "" if there is none.
func (p *operatorProcess) pick(nodes []string) string {
	if len(nodes) == 0 {
		return ""
	}
	return nodes[p.client.Rand("operator").IntN(len(nodes))]
}

// changeMembers adds or removes a node. A failed attempt may have taken effect, so only a success
// makes the members certain, and the operator retries until then.
func (p *operatorProcess) changeMembers(t env.Task, op *Operation, q nemesis.OperationRequest) {
	change := &memberChange{op: op, node: q.Node, lastErr: errNoResponse}
	p.changes = append(p.changes, change)
	if op.StartFirst {
		q.Join()
	}
	for {
		change.lastErr = p.attempt(t, op, q.Node)
		q.Report(change.lastErr)
		if change.lastErr == nil {
			break
		}
		if t.Sleep(retryPause) != nil {
			return
		}
	}
	p.changes = slices.DeleteFunc(p.changes, func(c *memberChange) bool { return c == change })
	if op.declaration().Kind() == nemesis.AddNode && !op.StartFirst {
		q.Join()
	}
}

var errNoResponse = errors.New("no response")

// attempt performs an operation once, and logs and counts its result.
func (p *operatorProcess) attempt(t env.Task, op *Operation, node string) error {
	p.attempts[op.Name]++
	via := p.recipient(op, node)
	var err error
	switch {
	case op.Do == nil:
	case via == "" || node == "":
		err = fmt.Errorf("no member matched via = %q", op.Via)
	default:
		p.logf("%s %s: asking %s", op.Name, node, via)
		err = p.send(t, op, node, via)
	}
	if err != nil {
		p.logf("%s %s: failed: %v", op.Name, node, err)
		return err
	}
	p.logf("%s %s: done", op.Name, node)
	p.succeeded[op.Name] = append(p.succeeded[op.Name], node)
	return nil
}

// send makes a request, and notes it in the backlog if a fault has asked for it. Changes of the members
// are left out, since they are retried for as long as the system is unavailable.
func (p *operatorProcess) send(t env.Task, op *Operation, node, via string) error {
	now := time.Duration(p.run.Sim.Now())
	if op.declaration().Kind() != nemesis.Operate || now > p.run.Healed {
		return op.Do(t, p.client, node, via)
	}
	q := p.backlog.begin(op.Name, via, now)
	err := op.Do(t, p.client, node, via)
	q.To, q.succeeded = time.Duration(p.run.Sim.Now()), err == nil
	return err
}

// recipient returns the member that gets the request about a node, or "".
func (p *operatorProcess) recipient(op *Operation, node string) string {
	if role, isRole := strings.CutPrefix(op.Via, viaRolePrefix); isRole {
		return world.RoleHolder(p.client, role)
	}
	if op.Via == viaNode || op.Via == "" && op.declaration().Kind() == nemesis.Operate {
		return node
	}
	return p.pick(slices.DeleteFunc(p.settledMembers(), func(member string) bool { return member == node }))
}

// retry calls try until it succeeds, or an attempt fails that began after the liveness bound.
// It makes only one attempt on a system that is known to be stuck.
func (p *operatorProcess) retry(t env.Task, try func() error) error {
	deadline := p.run.Sim.Now().Add(p.run.Liveness)
	for {
		isLast := p.run.Sim.Now() >= deadline || p.isStuck()
		err := try()
		if err == nil || isLast || t.Sleep(retryPause) != nil {
			return err
		}
	}
}

// retryRequired is retry for an operation that must succeed. Client.TimeLeft reports the bound meanwhile.
func (p *operatorProcess) retryRequired(t env.Task, try func() error) error {
	p.client.requiredBy = p.run.Sim.Now().Add(p.run.Liveness)
	defer func() { p.client.requiredBy = 0 }()
	return p.retry(t, try)
}

// runFinal runs final checks in a task of the operator, and returns when they have ended.
func (p *operatorProcess) runFinal(checks func(env.Task)) {
	if p.client == nil {
		return
	}
	done := false
	p.client.Go("final checks", func(t env.Task) {
		checks(t)
		done = true
	})
	// The limit only ends a function that never returns. Each node has a step for each operation and
	// a few others, and a step may overrun by two attempts.
	const otherSteps = 2
	steps := time.Duration((otherSteps + len(p.Operations)) * (1 + len(p.run.Topology.All())))
	limit := steps*(p.run.Liveness+2*p.run.Settle) + 2*maxKeepAliveWait // catch-up is checked twice
	p.run.While(p.run.Sim.Now().Add(limit), func() bool { return !done })
}

// finish makes the final checks, after the clients have stopped. It omits the operations after a
// violation: each would wait for the liveness bound, and a system in a livelock is slow to simulate.
func (p *operatorProcess) finish(t env.Task) {
	p.transfers.awaitVerdict(t)
	p.awaitChanges(t)
	// The replicas come first, because an operation may wake one that is stuck.
	if p.replicas != nil {
		p.replicas.awaitCatchUp(t)
		p.replicas.readMembers(t)
	}
	performed := !p.isStuck() && p.performRequired(t)
	if performed && p.replicas != nil {
		p.replicas.awaitCatchUp(t)
	}
	p.finished = true
}

// isStuck reports whether a final check has found that the system makes no progress.
func (p *operatorProcess) isStuck() bool {
	return len(p.failures) > 0 || p.replicas != nil && p.replicas.lag != nil
}

// awaitChanges waits for the changes of the members, at most for the liveness bound.
func (p *operatorProcess) awaitChanges(t env.Task) {
	if p.isStuck() {
		return
	}
	_ = p.retry(t, func() error {
		if len(p.changes) > 0 {
			return errNoResponse
		}
		return nil
	})
	for _, c := range p.changes {
		if c.op.MustSucceed && !world.Damaged(p.client, c.node) {
			p.fail(c.op, c.node, c.lastErr)
		}
	}
}

// performRequired performs the operations that must succeed, and reports whether there were any.
func (p *operatorProcess) performRequired(t env.Task) (performed bool) {
	for i := range p.Operations {
		op := &p.Operations[i]
		if !op.MustSucceed || op.declaration().ChangesMembers() {
			continue
		}
		nodes, earlierSuccesses := p.requiredNodes(op), len(p.succeeded[op.Name])
		for j, node := range nodes {
			try := func() error {
				if !slices.Contains(p.candidates(op), node) {
					return nil
				}
				performed = true
				return p.attempt(t, op, node)
			}
			err := p.retryRequired(t, try)
			// A fault can delay the announcement of a leader until after that of its successor. The
			// first transfer may thus go to the real leader, which must hand the leadership over first.
			mayLead := op.declaration().Kind() == nemesis.LeaderTransfer && len(p.succeeded[op.Name]) == earlierSuccesses
			if err != nil && mayLead && j+1 < len(nodes) {
				handoverErr := p.attempt(t, op, nodes[j+1])
				if handoverErr == nil {
					err = p.retryRequired(t, try)
				}
			}
			if err != nil {
				p.fail(op, node, err)
				return true
			}
			if t.Sleep(retryPause) != nil { // the roles may have changed
				return performed
			}
		}
	}
	return performed
}

// requiredNodes returns the nodes on which an operation must succeed, in order. A node that has
// joined may be a learner, so it counts only for an operation that follows another.
func (p *operatorProcess) requiredNodes(op *Operation) []string {
	nodes := slices.DeleteFunc(p.settledMembers(), func(node string) bool {
		isSpare := slices.ContainsFunc(p.run.Topology.Spares, func(s nemesis.Place) bool { return s.Name == node })
		return isSpare && op.After == "" || world.Damaged(p.client, node)
	})
	if op.declaration().Kind() == nemesis.LeaderTransfer && len(nodes) > 1 {
		return append(nodes, nodes[0]) // the last must hand the leadership over too
	}
	return nodes
}

func (p *operatorProcess) fail(op *Operation, node string, err error) {
	p.failures = append(p.failures, fmt.Sprintf("%s did not succeed on the healed cluster within %v, for %s: %v", op.Name, p.run.Liveness, node, err))
}

// verdicts returns the results of the operator's checks.
func (p *operatorProcess) verdicts() (all []checker.Verdict) {
	if p.replicas != nil {
		all = p.replicas.verdicts()
	}
	if len(p.Operations) == 0 {
		return all
	}
	v := checker.Verdict{Check: operationsCheck, Valid: checker.OK, Counts: p.counts(), Unjudged: p.transfers.judged == 0}
	var attempts, successes int64
	for _, op := range p.Operations {
		attempts += p.attempts[op.Name]
		successes += int64(len(p.succeeded[op.Name]))
		if op.MustSucceed && p.attempts[op.Name] > 0 {
			v.Unjudged = false
		}
	}
	switch failures := slices.Concat(p.transfers.failures, p.failures); {
	case len(failures) > 0:
		v.Valid, v.Summary, v.Details = checker.Violation, failures[0], failures[1:]
	case !p.finished:
		v.Valid, v.Summary, v.Unjudged = checker.Unknown, unfinished, false
	default:
		v.Unjudged = v.Unjudged || p.isStuck()
		v.Summary = fmt.Sprintf("%d of %d attempts succeeded", successes, attempts)
	}
	return append(all, v)
}

const unfinished = "the operator did not finish its final checks: see operator.log, and give each of its requests a time limit"

// counts returns the successes of each operation, as events for [require].
func (p *operatorProcess) counts() (all []checker.Count) {
	for _, op := range p.Operations {
		all = append(all, checker.Count{Name: operationPrefix + op.Name, N: int64(len(p.succeeded[op.Name]))})
	}
	return all
}

// summarize adds the operator's goals to a result. Faults excuse any single failure, so
// only a sweep can show that a request is misspelled.
func (p *operatorProcess) summarize(out *run.Result) {
	for _, op := range p.Operations {
		if p.attempts[op.Name] > 0 {
			out.Goals = append(out.Goals, run.EventCount{Check: operationsCheck, Kind: "a successful " + op.Name, Count: min(1, int64(len(p.succeeded[op.Name])))})
		}
		if op.MustTakeEffect {
			out.Goals = append(out.Goals, run.EventCount{Check: operationsCheck, Kind: "a " + op.Name + " before any other fault", Count: min(1, p.transfers.judged)})
		}
	}
}

// remarks returns what the final checks have left out.
func (p *operatorProcess) remarks() (all checker.Remarks) {
	for _, c := range p.changes {
		if p.finished {
			all.Add(checker.NotReached, c.op.Name+" never succeeded, so its node was left out of the final checks: see operator.log")
		}
	}
	if p.replicas != nil {
		all.Merge(p.replicas.remarks...)
	}
	return all
}
