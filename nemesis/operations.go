package nemesis

import (
	"errors"
	"fmt"
	"slices"
)

// Operate is an operation with a name of the system's own. LeaderTransfer, AddNode and Decommission
// are operations too, if the system declares them under the names of these kinds.
const Operate Kind = 46

func init() {
	define(Operate, definition{
		name: "operate", family: Operations, params: "name", needs: "name", nodes: true, operation: true, onRequest: true,
		doc:      "the operator performs an operation that the system declares on each node",
		apply:    (*Runner).operate,
		evidence: eachEndpoint, supported: implements[Operator], feasible: Fault.undeclaredOperation,
		cost: &cost{forces: Model.restless},
	})
}

// Operation is an administrative request that a system declares.
type Operation struct {
	Name string
	// After is the operation that must have succeeded on a node before this one, or "".
	After string
	// Program is the Place.Program of the nodes that it applies to.
	Program string
	// Automatic marks an add-node without a request: the spare joins through the members that it reaches.
	Automatic bool
}

// Kind returns the kind of the faults that perform the operation.
func (op Operation) Kind() Kind {
	if i := slices.IndexFunc(kinds, func(d *definition) bool { return d.operation && d.name == op.Name }); i >= 0 {
		return Kind(i)
	}
	return Operate
}

// ChangesMembers reports whether the operation adds or removes a node.
func (op Operation) ChangesMembers() bool { return op.Kind().cost().changes != nil }

// Operator is a Target that performs the operations of its Topology.
type Operator interface {
	// Operate starts an operation, and does not wait for it.
	Operate(OperationRequest)
}

// OperationRequest asks for one operation on one node.
type OperationRequest struct {
	Name string
	// Node is "" for a transfer of the leadership to any node.
	Node string
	// Drawn requests must not leave fewer members than there were at the start.
	Drawn bool
	// Join makes the node a member, and starts it unless a fault keeps it down.
	Join func()
	// Report receives the result of each attempt. There is no attempt after a success.
	Report func(error)
}

// operationOf returns the declared operation that a fault performs.
func (topo Topology) operationOf(f Fault) (Operation, bool) {
	for _, op := range topo.Operations {
		if op.Kind() == f.Kind && (f.Kind != Operate || op.Name == f.Operation) {
			return op, true
		}
	}
	return Operation{}, false
}

// FamilyOf returns the family in which the system draws a kind. That is Operations for those that it
// declares, although the database has some of them in other families.
func (topo Topology) FamilyOf(k Kind) Family {
	if topo.declares(k) {
		return Operations
	}
	return k.Family()
}

// declares reports whether the system has an operation of a kind.
func (topo Topology) declares(k Kind) bool {
	return slices.ContainsFunc(topo.Operations, func(op Operation) bool { return op.Kind() == k })
}

// running returns the names of those of the places that run the operation's program.
func (op Operation) running(places []Place) []string {
	return names(slices.DeleteFunc(slices.Clone(places), func(p Place) bool { return p.Program != op.Program }))
}

func (f Fault) undeclaredOperation(Topology) error {
	return fmt.Errorf("the system has no operation %q: declare it in [operations], or in the Operator of a system in Go", f.Operation)
}

// checkFeasible returns an error if no run could carry out a written fault.
func (f Fault) checkFeasible(topo Topology) error {
	op, declared := topo.operationOf(f)
	switch {
	case !declared && kinds[f.Kind].feasible != nil:
		return kinds[f.Kind].feasible(f, topo)
	case !declared:
		return nil
	case op.ChangesMembers():
		return happensOnce(f, topo)
	case f.Kind == LeaderTransfer && !slices.Equal(f.Who[0], []string{"all"}):
		return errors.New("this system has no ranges to select: write leader-transfer all, or leader-transfer all to=n2")
	}
	return nil
}

// apply starts the effect of a repetition. A declared operation replaces that of its kind.
func (r *Runner) apply(x *running, o *occurrence) {
	if _, declared := r.topo.operationOf(x.Fault); declared {
		r.operate(x, o)
	} else {
		kinds[x.Kind].apply(r, x, o)
	}
}

// operate requests the fault's operation for each of its targets.
func (r *Runner) operate(x *running, o *occurrence) {
	op, declared := r.topo.operationOf(x.Fault)
	operator, supported := r.t.(Operator)
	if !declared || !supported {
		x.reason = "the system does not declare this operation"
		return
	}
	x.reason = "the operation did not finish before the run ended"
	delay := x.Stagger
	for i, item := range x.report.Hits[o.hit].items {
		q := r.newRequest(x, o, op, item)
		if i == 0 || x.Stagger == 0 {
			operator.Operate(q)
			continue
		}
		r.after(delay, func() {
			if !r.over {
				operator.Operate(q)
			}
		})
		delay += x.Stagger
	}
}

// newRequest returns the request for one target of a repetition, whose result becomes its evidence.
func (r *Runner) newRequest(x *running, o *occurrence, op Operation, item string) OperationRequest {
	q := OperationRequest{Name: op.Name, Node: item, Drawn: x.Drawn}
	if x.Kind == LeaderTransfer {
		q.Node = x.To
	}
	node, successes, index := r.endpoint(q.Node), &tally{}, len(o.evidence)
	o.await(x, item, successes)
	q.Join = func() {
		r.t.Join(node.name)
		node.spare = false
		if node.down == 0 {
			r.launch(node.name)
		}
	}
	q.Report = func(err error) {
		if err != nil {
			x.reason = err.Error()
			o.evidence[index].whyNot = x.reason
			return
		}
		successes.n++
		if x.Kind == Decommission {
			node.leaving = true
			r.t.Decommission(node.name)
		}
	}
	return q
}
