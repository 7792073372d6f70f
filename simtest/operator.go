package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// Operator administers a system and inspects its replicas, from a machine that no fault touches.
// Its functions run there, several at a time, and each must return within a time limit of its own.
type Operator struct {
	// Operations are drawn as faults of the family nemesis.Operations, and plans can name them.
	Operations []Operation
	// Replicas, if not nil, enables the checks "replicas" and "catch-up".
	Replicas *Replicas
	// Program limits the operator to the nodes of one [[program]].
	Program string
	// Run, if not nil, is called once when the machine starts, and need not return.
	Run func(t env.Task, c *Client) error
}

// Operation is an administrative request, such as for a snapshot.
type Operation struct {
	// Name is "leader-transfer", "add-node" or "decommission" for these kinds of faults. A plan writes
	// any other as "operate n2 name=NAME".
	Name string
	// Do makes one attempt for node, by a request to the member via. It is retried until it succeeds
	// for add-node and decommission, and must then return nil if an earlier attempt has taken effect.
	Do func(t env.Task, c *Client, node, via string) error
	// Via selects that member: "node", "other", or a role such as "role:leader". The default is
	// "other" for the three names above, and otherwise "node".
	Via string
	// After limits the operation to the nodes on which the named one has succeeded.
	After string
	// MustSucceed requires it to succeed at the end of the run, within the liveness bound, for each
	// initial node that is still a member. For add-node and decommission it applies to those begun.
	MustSucceed bool
	// MustTakeEffect requires the node of a leader-transfer to be the next leader if Do returns nil.
	// It applies until the first fault of another kind, and transfers do not overlap until then.
	MustTakeEffect bool
	// StartFirst has add-node start the spare before the request instead of after its success.
	// Do may then be nil.
	StartFirst bool
}

// The values of Operation.Via.
const (
	viaNode       = "node"
	viaOther      = "other"
	viaRolePrefix = "role:"
)

// Replicas describes how to inspect one node.
type Replicas struct {
	// State returns the states of the node's replicas. It may include earlier positions.
	State func(t env.Task, c *Client, node string) ([]ReplicaState, error)
	// Read, if not nil, reads the data through a member at the end of the run, and records the
	// operations as a client does. It is retried for the liveness bound.
	Read func(t env.Task, c *Client, node string) error
	// Every is the time between two calls of State for a node; 0: DefaultPollInterval.
	Every time.Duration
	// Copies is the number of members that must hold each group at the end; 0: all.
	Copies int
}

// DefaultPollInterval yields a few samples of each replica per election, for less than a client costs.
const DefaultPollInterval = 250 * time.Millisecond

// ReplicaState is the state of a replica at one position. Its fields must be read atomically.
type ReplicaState struct {
	// Group names the replicated log, if the system has several.
	Group string
	// Position counts the committed commands that the replica has applied.
	Position uint64
	// Epoch is whatever else the digest depends on, such as the revision of the last compaction.
	Epoch string
	// Digest must be the same wherever the other three fields are.
	Digest string
}

func (op Operation) declaration() nemesis.Operation {
	return nemesis.Operation{Name: op.Name, After: op.After}
}

// leaderRole returns the role that a leader-transfer moves.
func (op Operation) leaderRole() string {
	if role, isRole := strings.CutPrefix(op.Via, viaRolePrefix); isRole {
		return role
	}
	return "leader"
}

// declarations returns the operations for a nemesis.Topology. The receiver may be nil.
func (o *Operator) declarations() (all []nemesis.Operation) {
	if o == nil {
		return nil
	}
	for _, op := range o.Operations {
		all = append(all, nemesis.Operation{Name: op.Name, After: op.After, Program: o.Program, Automatic: op.Do == nil})
	}
	return all
}

// named returns the first operation with a name, or nil.
func (o *Operator) named(name string) *Operation {
	if i := slices.IndexFunc(o.Operations, func(op Operation) bool { return op.Name == name }); i >= 0 {
		return &o.Operations[i]
	}
	return nil
}

// Validate returns the operator's first mistake, and the name of the operation that has it, if any.
// probes are those of the system, which include its roles.
func (o *Operator) Validate(probes []env.Probe) (operation string, err error) {
	for i, op := range o.Operations {
		if err := o.validateOperation(&o.Operations[i], probes); err != nil {
			return op.Name, fmt.Errorf("operation %q: %w", op.Name, err)
		}
	}
	switch r := o.Replicas; {
	case r == nil:
	case r.State == nil:
		return "", fmt.Errorf("replicas: set State")
	case r.Every < 0 || r.Copies < 0:
		return "", fmt.Errorf("replicas: every and copies must not be negative")
	}
	return "", nil
}

func (o *Operator) validateOperation(op *Operation, probes []env.Probe) error {
	role, isRole := strings.CutPrefix(op.Via, viaRolePrefix)
	kind := op.declaration().Kind()
	switch {
	case !nameForm.MatchString(op.Name) || op.Name == "for" || o.named(op.Name) != op:
		return fmt.Errorf("use a unique name of lower-case letters, digits and dashes")
	case op.StartFirst && kind != nemesis.AddNode:
		return fmt.Errorf("start-first is for add-node: remove it")
	case op.Do == nil && !op.StartFirst:
		return fmt.Errorf("it does nothing: set request or call, or Do in Go")
	case isRole && !slices.Contains(probes, env.Probe(env.RolePrefix+role)):
		return fmt.Errorf("via = %q: declare the role in [roles], or its probe in Go", op.Via)
	case !isRole && !slices.Contains([]string{"", viaNode, viaOther}, op.Via):
		return fmt.Errorf("via = %q: use node, other, or a role such as role:leader", op.Via)
	case kind == nemesis.AddNode && op.Via == viaNode && !op.StartFirst:
		return fmt.Errorf(`via = "node" needs a running node: set start-first`)
	case kind == nemesis.LeaderTransfer && op.MustSucceed && !slices.Contains(probes, env.Probe(env.RolePrefix+op.leaderRole())):
		return fmt.Errorf("must-succeed needs to know which node leads already: declare the role leader")
	case op.MustTakeEffect && kind != nemesis.LeaderTransfer:
		return fmt.Errorf("must-take-effect is for leader-transfer: remove it")
	case op.MustTakeEffect && !slices.Contains(probes, env.Probe(env.RolePrefix+op.leaderRole())):
		return fmt.Errorf("must-take-effect needs to know which node leads: declare the role leader")
	case op.After != "" && kind != nemesis.Operate:
		return fmt.Errorf("after is for operations with names of your own: remove it")
	}
	for steps, earlier := 0, op; earlier.After != ""; steps++ {
		earlier = o.named(earlier.After)
		if earlier == nil || steps == len(o.Operations) {
			return fmt.Errorf("after = %q: name another operation, which does not depend on this one", op.After)
		}
		if k := earlier.declaration().Kind(); k == nemesis.Decommission || k == nemesis.LeaderTransfer {
			return fmt.Errorf("after = %q: name add-node, or an operation of your own", op.After)
		}
	}
	return nil
}
