package server

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/codec"
	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/rpc"
	"simulacrum/db/sql/jobs"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

// Rare points of a finalization.
const (
	ProbeVersionVerified  env.Probe = "server: all members support a version"
	ProbeVersionReceived  env.Probe = "server: version received, not yet stored"
	ProbeVersionActivated env.Probe = "server: version activated, not yet acknowledged"
)

// UpgradeProbes lists those of Probes that only a finalization reaches.
func UpgradeProbes() []env.Probe {
	return slices.Concat([]env.Probe{ProbeVersionVerified, ProbeVersionActivated}, jobs.UpgradeProbes(), []env.Probe{ProbeVersionReceived})
}

// versionTimeout is how long a member may take to answer, which includes a sync.
const versionTimeout = 3 * time.Second

// Versions describes one node. In a request, Active is the version to activate, or 0.
type Versions struct {
	Node           kv.NodeID
	Active, Newest version.Version
}

var versionKind = &rpc.Kind{ID: 27, Name: "version", Class: rpc.System, Request: decodeVersions, Response: decodeVersions}

// Size implements env.Message.
func (m *Versions) Size() int { return len(m.Encode(nil)) }

// Encode implements env.Message.
func (m *Versions) Encode(b []byte) []byte {
	b = codec.AppendVarint(b, int64(m.Node))
	return codec.AppendVarint(codec.AppendVarint(b, int64(m.Active)), int64(m.Newest))
}

func decodeVersions(r *codec.Reader) env.Message {
	return &Versions{kv.NodeID(r.Int32()), version.Version(r.Int32()), version.Version(r.Int32())}
}

// String prints the message for traces.
func (m *Versions) String() string {
	if m.Active == 0 {
		return fmt.Sprintf("which version has n%d?", m.Node)
	}
	return fmt.Sprintf("version %s on n%d", m.Active, m.Node)
}

// Version returns the cluster version that is active on this node.
func (s *Server) Version() version.Version { return s.gate.Active() }

func (s *Server) newestVersion() version.Version { return cmp.Or(s.cfg.NewestVersion, version.Newest) }

// checkDisks returns the highest version on the disks, or an error if the build does not support it.
// It writes nothing.
func (s *Server) checkDisks(disks []vfs.FS) (highest version.Version, err error) {
	for _, fs := range disks {
		v, err := version.Stored(fs)
		if err != nil {
			return 0, err
		}
		highest = max(highest, v)
	}
	return highest, version.Check(max(highest, s.cfg.JoinVersion), s.newestVersion())
}

// restoreVersion activates the stored version, or that of the cluster if the node is new. It stores
// the version again, because the previous process may have died before syncing it on all disks.
func (s *Server) restoreVersion(stored version.Version) error {
	initial := min(version.Initial(s.env), s.newestVersion())
	_, bootstrapped, err := s.disks[0].engine.Get(bootstrapKey)
	if err != nil {
		return err
	}
	if !bootstrapped {
		stored = max(stored, cmp.Or(s.cfg.JoinVersion, initial))
	}
	return s.activate(stored)
}

// activate makes a version durable, and then opens the gate.
func (s *Server) activate(v version.Version) error {
	if err := version.Check(v, s.newestVersion()); err != nil {
		return err
	}
	if s.cfg.Activating != nil {
		if err := s.cfg.Activating(v); err != nil {
			return err
		}
	}
	for _, d := range s.disks {
		if err := version.Store(d.fs, v); err != nil {
			return err
		}
	}
	s.gate.Advance(v)
	return nil
}

// serveVersion activates the requested version if it can, and returns the node's versions.
func (s *Server) serveVersion(_ env.Task, _ string, m env.Message) env.Message {
	if q := m.(*Versions); q.Node == s.cfg.NodeID && !s.gate.IsActive(q.Active) {
		s.env.Probe(ProbeVersionReceived)
		if err := s.activate(q.Active); err != nil {
			s.env.Log("server: %v", err)
		} else {
			s.env.Log("server: cluster version %s is active", q.Active)
			s.env.Probe(ProbeVersionActivated)
		}
	}
	return &Versions{s.cfg.NodeID, s.Version(), s.newestVersion()}
}

// VersionsOf asks a node for its versions.
func (s *Server) VersionsOf(t env.Task, n kv.NodeID) (*Versions, error) {
	return s.callVersion(t, &Versions{Node: n})
}

func (s *Server) callVersion(t env.Task, q *Versions) (*Versions, error) {
	m, err := (*transport)(s).call(t, q.Node, versionKind, q, versionTimeout)
	switch reply, _ := m.(*Versions); {
	case err != nil:
		return nil, err
	case reply.Node != q.Node:
		return nil, fmt.Errorf("n%d has its address now", reply.Node)
	default:
		return reply, nil
	}
}

// allMembers is a Server in its role as jobs.Members.
type allMembers Server

// Verify implements jobs.Members.
func (s *allMembers) Verify(t env.Task, v version.Version) error {
	err := s.callAll(t, v, 0)
	if err == nil {
		s.env.Probe(ProbeVersionVerified)
	}
	return err
}

// Activate implements jobs.Members.
func (s *allMembers) Activate(t env.Task, v version.Version) error { return s.callAll(t, v, v) }

// callAll checks that each member supports one version and has activated another. It lists the
// members until it finds no new one. A node that joins later gets its version from one of these.
func (s *allMembers) callAll(t env.Task, supported, active version.Version) error {
	var called []kv.NodeID
	for {
		members, err := (*Server)(s).Members(t)
		members = slices.DeleteFunc(members, func(m Member) bool {
			return m.Membership == liveness.Decommissioned || slices.Contains(called, m.NodeID)
		})
		if err != nil || len(members) == 0 {
			return err
		}
		for _, m := range members {
			switch reply, err := (*Server)(s).callVersion(t, &Versions{Node: m.NodeID, Active: active}); {
			case err != nil:
				return fmt.Errorf("n%d does not answer: start it, or decommission it (%w)", m.NodeID, err)
			case reply.Newest < supported:
				return fmt.Errorf("n%d supports only version %s: restart it with a newer build", m.NodeID, reply.Newest)
			case reply.Active < active:
				return fmt.Errorf("n%d could not store version %s: see its log", m.NodeID, active)
			}
			called = append(called, m.NodeID)
		}
	}
}
