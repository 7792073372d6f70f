package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/server"
	"simulacrum/db/version"
	"simulacrum/internal/node/socket"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
)

// Op is an administrative operation.
type Op string

// The operations.
const (
	OpStatus        Op = "status"
	OpDecommission  Op = "decommission"
	OpRecommission  Op = "recommission"
	OpResetPassword Op = "reset-password"
	opJoin          Op = "join"
	opHealth        Op = "health"
)

// Request is an administrative request. It needs the same certificate or secret as a node.
type Request struct {
	Op   Op
	Node kv.NodeID `json:",omitempty"` // to decommission or recommission
	// Format and Newest are the oldest and newest releases of the build that joins. Version 1 omits Newest.
	Format int `json:",omitempty"`
	Newest int `json:",omitempty"`
}

// Response has the fields that the operation of its Request sets.
type Response struct {
	Error    string          `json:"error,omitempty"`
	Mistake  *run.UsageError `json:"mistake,omitempty"`
	Node     kv.NodeID       `json:"node,omitempty"`
	Cluster  Cluster         `json:"cluster,omitzero"`
	Password string          `json:"password,omitempty"`
	Nodes    []Status        `json:"nodes,omitempty"`
	Ranges   int             `json:"ranges,omitempty"`
	// MinVoters is the number of voters of the range that has the fewest.
	MinVoters int `json:"min_voters,omitempty"`
	// Version is the version with which a joining node starts.
	Version version.Version `json:"join_version,omitempty"`
	// Health is zero in the responses of builds that do not know it.
	Health Health `json:"health,omitzero"`
}

// Status describes one node.
type Status struct {
	Node       kv.NodeID `json:"node"`
	Address    string    `json:"address"`
	Locality   string    `json:"locality"`
	Live       bool      `json:"live"`
	Membership string    `json:"membership"`
	Replicas   int       `json:"replicas"`
	// Version is the active cluster version, and Build the newest that the node supports. Both are empty
	// if it does not answer.
	Version string `json:"version,omitempty"`
	Build   string `json:"build,omitempty"`
}

// Ask sends a request to the node at an address. certs is a folder of WriteCertificates, or "".
func Ask(ctx context.Context, address, certs string, q Request) (Response, error) {
	s, err := adminSecurity(certs)
	if err != nil {
		return Response{}, err
	}
	r, err := s.ask(ctx, address, q)
	if op := (*net.OpError)(nil); isRefusal(err) {
		err = &run.UsageError{What: fmt.Sprintf("%s: %v", address, err), Remedy: remedyFor(err)}
	} else if errors.As(err, &op) && op.Op == "dial" {
		err = &run.UsageError{What: err.Error(), Remedy: "name a running node with -host"}
	} else if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) {
		err = &run.UsageError{What: err.Error(), Remedy: "see simulate node status, or name another node with -host"}
	}
	return r, err
}

func (s *security) ask(ctx context.Context, address string, q Request) (Response, error) {
	c, err := s.dial(address, socket.Hello{Admin: true})
	if err != nil {
		return Response{}, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	if err := socket.WriteJSON(c, q); err != nil {
		return Response{}, err
	}
	switch r, err := socket.ReadJSON[Response](c); {
	case err != nil:
		return r, fmt.Errorf("%s did not answer: %w", address, cmp.Or(ctx.Err(), err))
	case r.Mistake != nil:
		return r, r.Mistake
	case r.Error != "":
		return r, errors.New(r.Error)
	default:
		return r, nil
	}
}

// serveAdmin serves one request. Closing the connection cancels it.
func (n *Node) serveAdmin(c net.Conn) {
	_ = c.SetDeadline(time.Now().Add(socket.GreetingTime))
	_ = socket.WriteJSON(c, socket.Accepted)
	q, err := socket.ReadJSON[Request](c)
	if err != nil {
		return
	}
	_ = c.SetDeadline(time.Time{})
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		_, _ = c.Read(make([]byte, 1))
		cancel()
	}()
	r, err := n.respond(ctx, q, describeCaller(c))
	if err != nil && !errors.As(err, &r.Mistake) {
		r.Error = err.Error()
	}
	_ = socket.WriteJSON(c, r)
}

// describeCaller returns the address of a connection, and the serial number of its certificate if an
// authority has issued that.
func describeCaller(c net.Conn) string {
	if secure, ok := c.(*tls.Conn); ok && len(secure.ConnectionState().VerifiedChains) > 0 {
		return fmt.Sprintf("%s with certificate %X", c.RemoteAddr(), secure.ConnectionState().PeerCertificates[0].SerialNumber)
	}
	return c.RemoteAddr().String()
}

// respond runs a request once the node has started. If it can change something, its start and its
// result are logged.
func (n *Node) respond(ctx context.Context, q Request, caller string) (r Response, err error) {
	if q.Op == opHealth {
		r.Health, err = n.localHealth(ctx)
		return r, err
	}
	if err := n.startup.await(); err != nil && q.Op == opJoin {
		return r, err // unlike a usage error, this makes the joining node retry
	} else if err != nil {
		return r, &run.UsageError{What: err.Error()}
	}
	if q.Op != OpStatus {
		command := string(q.Op)
		if q.Node != 0 {
			command += fmt.Sprintf(" n%d", q.Node)
		}
		report := func(state string) { n.log.printf("command %.40q from %s: %.300s", command, caller, state) }
		report("started")
		defer func() {
			if err != nil {
				report("failed: " + err.Error())
			} else {
				report("done")
			}
		}()
	}
	err = n.call(ctx, func(t env.Task) (err error) {
		r, err = n.administer(t, q)
		return err
	})
	return r, err
}

func (n *Node) administer(t env.Task, q Request) (r Response, err error) {
	switch q.Op {
	case opJoin:
		return n.admit(t, q)
	case OpResetPassword:
		r.Password, err = n.resetPassword(t)
		return r, err
	case OpDecommission, OpRecommission:
		if err := n.changeMembership(t, q); err != nil {
			return r, err
		}
		return n.status(t), nil
	case OpStatus:
		return n.status(t), nil
	}
	return r, fmt.Errorf("unknown operation %q", q.Op)
}

// statusTimeout is how long status waits for the ranges that list the nodes and the ranges.
const statusTimeout = 3 * time.Second

// status describes the cluster. Without a quorum it falls back to what this node knows.
func (n *Node) status(t env.Task) (r Response) {
	previous := t.SetDeadline(n.proc.Mono() + statusTimeout)
	members, membersErr := n.server.Members(t)
	ranges, rangesErr := n.server.Ranges(t)
	t.SetDeadline(previous)
	view, partial := n.server.Health(), membersErr != nil || rangesErr != nil
	if partial {
		members, ranges = view.Members(), view.LocalRanges()
	}
	r.Health = n.health(ranges)
	r.Health.Partial = partial
	replicas := map[kv.NodeID]int{}
	for i, d := range ranges {
		if voters := min(len(d.Voters(0)), len(d.Voters(1))); i == 0 || voters < r.MinVoters {
			r.MinVoters = voters
		}
		for _, replica := range d.Replicas {
			replicas[replica.NodeID]++
		}
	}
	for _, m := range members {
		s := Status{Node: m.NodeID, Address: m.Address, Locality: m.Locality, Live: m.Live, Membership: m.Membership.String(), Replicas: replicas[m.NodeID]}
		if r.Health.Partial && m.Revision == 0 {
			s.Membership = "unknown"
		}
		if m.Live {
			if v, err := n.server.VersionsOf(t, m.NodeID); err == nil {
				s.Version, s.Build = v.Active.String(), v.Newest.String()
			}
		}
		r.Nodes = append(r.Nodes, s)
	}
	r.Ranges = len(ranges)
	return r
}

// changeMembership decommissions or recommissions a node. It refuses a decommissioning that could not end.
func (n *Node) changeMembership(t env.Task, q Request) error {
	refuse := func(what, remedy string) error {
		return &run.UsageError{What: fmt.Sprintf("cannot %s n%d: %s", q.Op, q.Node, what), Remedy: remedy}
	}
	members, err := n.server.Members(t)
	i := slices.IndexFunc(members, func(m server.Member) bool { return m.NodeID == q.Node })
	switch {
	case err != nil:
		return err
	case i < 0:
		return refuse("there is no such node", "simulate node status lists the nodes")
	case q.Op == OpRecommission && members[i].Membership == liveness.Decommissioned:
		return refuse("it has left the cluster", "start a new node on an empty -store")
	case q.Op == OpRecommission:
		return n.server.Recommission(t, q.Node)
	case q.Node == n.ID():
		return refuse("it is the node that was asked", "name another one with -host")
	}
	ranges, err := n.server.Ranges(t)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(members, func(m server.Member) bool {
		return m.NodeID == q.Node || m.Epoch == 0 || m.Membership != liveness.Active
	})
	for _, d := range ranges {
		shrinksToOne := len(d.Voters(0)) == 2 && len(others) == 1 // one voter survives as much as two
		if _, has := d.ReplicaOnNode(q.Node); has && len(d.Voters(0)) > len(others) && !shrinksToOne {
			return refuse(fmt.Sprintf("r%d has %d voters, and only %d nodes would remain", d.RangeID, len(d.Voters(0)), len(others)), "add a node first")
		}
	}
	watcher := n.proc.Go("node: watch decommission", func(t env.Task) { n.watchDecommission(t, q.Node) })
	defer delete(n.leaving, q.Node) // the status that follows must not show it
	defer watcher.Cancel(context.Canceled)
	return n.server.Decommission(t, q.Node)
}
