package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// call is a request of the simulator: /NAME?node=n2&via=n1&peer=URL.
type call struct {
	ctx       context.Context
	out       io.Writer
	node, via *node
	peerURL   string // of node; a member has no name before its first start
}

// serveOperator serves the calls of [operations] and [replicas]. They need a program, because they
// must log in once a client has enabled authentication.
func serveOperator(address string) error {
	for name, handle := range map[string]func(call) error{
		"transfer": transferLeadership, "add": addMember, "promote": promoteMember, "remove": removeMember, "update": updateMember,
		"compact": compactHistory, "defragment": defragment, "backup": backUp, "state": printState, "read": finalRead,
	} {
		limit := 2 * timeout
		if name == "defragment" {
			limit = time.Minute // it must succeed, so the simulator decides how long it may take
		}
		http.HandleFunc("/"+name, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), limit)
			defer cancel()
			c := call{ctx: ctx, out: w, node: connect(r.FormValue("node"), rootUser), peerURL: r.FormValue("peer")}
			if via := r.FormValue("via"); via != "" {
				c.via = connect(via, rootUser)
			}
			if err := handle(c); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			}
		})
	}
	return http.ListenAndServe(address, nil)
}

var errNoMember = errors.New("no such member")

// member returns the member that the call is about, and all members.
func (c call) member() (*pb.Member, []*pb.Member, error) {
	list, err := c.via.MemberList(c.ctx, &pb.MemberListRequest{Linearizable: true})
	if err != nil {
		return nil, nil, err
	}
	for _, m := range list.Members {
		if slices.Contains(m.PeerURLs, c.peerURL) {
			return m, list.Members, nil
		}
	}
	return nil, list.Members, errNoMember
}

func transferLeadership(c call) error {
	m, _, err := c.member()
	if err == nil {
		_, err = c.via.MoveLeader(c.ctx, &pb.MoveLeaderRequest{TargetID: m.ID})
	}
	return err
}

func addMember(c call) error {
	_, all, err := c.member()
	if errors.Is(err, errNoMember) {
		// A single member loses its quorum when it adds a voter, and could not answer a retry.
		_, err = c.via.MemberAdd(c.ctx, &pb.MemberAddRequest{PeerURLs: []string{c.peerURL}, IsLearner: len(all) == 1 || oneIn(2)})
	}
	return err
}

func promoteMember(c call) error {
	m, _, err := c.member()
	if err == nil && m.IsLearner {
		_, err = c.via.MemberPromote(c.ctx, &pb.MemberPromoteRequest{ID: m.ID})
	}
	return err
}

// removeMember removes a member, unless it is one of two voters. etcd documents that as unsafe: if
// the other voter fails meanwhile, it may never have a quorum again.
func removeMember(c call) error {
	m, all, err := c.member()
	switch {
	case errors.Is(err, errNoMember):
		return nil
	case err != nil:
		return err
	case !m.IsLearner && len(slices.DeleteFunc(all, (*pb.Member).GetIsLearner)) == 2:
		return errors.New("one of two voters cannot be removed safely")
	}
	_, err = c.via.MemberRemove(c.ctx, &pb.MemberRemoveRequest{ID: m.ID})
	return err
}

// updateMember sets a member's URLs to those that it has.
func updateMember(c call) error {
	m, _, err := c.member()
	if err == nil {
		_, err = c.via.MemberUpdate(c.ctx, &pb.MemberUpdateRequest{ID: m.ID, PeerURLs: m.PeerURLs})
	}
	return err
}

func compactHistory(c call) error {
	status, err := c.node.Status(c.ctx, &pb.StatusRequest{})
	if err == nil {
		_, err = c.node.Compact(c.ctx, &pb.CompactionRequest{Revision: status.Header.Revision, Physical: true})
	}
	return err
}

func defragment(c call) error {
	_, err := c.node.Defragment(c.ctx, &pb.DefragmentRequest{})
	return err
}

// backUp downloads a snapshot of the backend, which must end with its checksum.
func backUp(c call) error {
	stream, err := c.node.Snapshot(c.node.withToken(c.ctx), &pb.SnapshotRequest{})
	var data []byte
	for err == nil {
		var chunk *pb.SnapshotResponse
		chunk, err = stream.Recv()
		data = append(data, chunk.GetBlob()...)
	}
	if err != io.EOF {
		return err
	}
	size := max(0, len(data)-sha256.Size)
	if sum := sha256.Sum256(data[:size]); !slices.Equal(sum[:], data[size:]) {
		violation("a backup has the wrong checksum", "%s sent %d bytes", c.node.name, len(data))
	}
	return nil
}

// printState prints a member's revision, and a digest of its keys at that revision. Unlike HashKV,
// this does not depend on compactions, and learners serve it.
func printState(c call) error {
	response, err := c.node.Range(c.ctx, &pb.RangeRequest{Key: firstKey, RangeEnd: endKey, Serializable: true})
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.out, "%d %08x\n", response.Header.Revision, crc32.ChecksumIEEE(fmt.Append(nil, entriesOf(response.Kvs))))
	return err
}

// finalPatience is how long a final read may fail. The simulator retries it a little longer, for
// the scenario's liveness bound, but then only warns.
const finalPatience = 6 * time.Second

var firstFinalRead sync.Map // of times, by node

// finalRead fails the run if a node does not come to agree with the others.
func finalRead(c call) error {
	first, _ := firstFinalRead.LoadOrStore(c.node.name, time.Now())
	err := readAndCompare(c)
	if err != nil && time.Since(first.(time.Time)) > finalPatience {
		violation("the healed cluster does not converge", "%s: %v", c.node.name, err)
	}
	return err
}

// readAndCompare makes a linearizable read at a voter, and compares its list of members with the others'.
func readAndCompare(c call) error {
	status, err := c.node.Status(c.ctx, &pb.StatusRequest{})
	if err != nil || status.IsLearner {
		return err
	}
	if len(status.Errors) > 0 {
		return fmt.Errorf("%s reports %q", c.node.name, status.Errors)
	}
	own, err := c.node.MemberList(c.ctx, &pb.MemberListRequest{Linearizable: true})
	if err != nil {
		return err
	}
	for _, m := range own.Members {
		if m.IsLearner {
			continue
		}
		other, err := connect(m.Name, rootUser).MemberList(c.ctx, &pb.MemberListRequest{Linearizable: true})
		if err != nil {
			return fmt.Errorf("the voter %s of %s: %w", m.Name, c.node.name, err)
		}
		if fmt.Sprint(own.Members) != fmt.Sprint(other.Members) {
			return fmt.Errorf("the members differ: %s has %v, and %s has %v", c.node.name, own.Members, m.Name, other.Members)
		}
	}
	return readLeasedKeysAt(c.node)
}
