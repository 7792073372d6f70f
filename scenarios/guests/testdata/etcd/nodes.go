package main

import (
	"context"
	"errors"
	"log"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// node is one user's connection to one member. It uses the generated stubs, because etcd's client
// library retries requests and resumes watches, which hides what the server has sent.
type node struct {
	pb.KVClient
	pb.WatchClient
	pb.LeaseClient
	pb.ClusterClient
	pb.MaintenanceClient
	pb.AuthClient
	name, user string
	token      atomic.Pointer[string] // nil while authentication is off
}

var (
	voters atomic.Pointer[[]string]

	connectionsMu sync.Mutex
	connections   = map[[2]string]*node{} // by member and user
)

// streamWindow is gRPC's smallest window. With a fixed one, a slow watcher soon blocks the server.
const streamWindow = 64 << 10

func connect(name, user string) *node {
	connectionsMu.Lock()
	defer connectionsMu.Unlock()
	if n := connections[[2]string{name, user}]; n != nil {
		return n
	}
	n := &node{name: name, user: user}
	// By default, gRPC waits for up to two minutes before it dials again.
	redial := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, Jitter: 0.2, MaxDelay: 500 * time.Millisecond}
	conn, err := grpc.NewClient("passthrough:///"+name+":2379",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: timeout, Backoff: redial}),
		grpc.WithStaticStreamWindowSize(streamWindow),
		grpc.WithUnaryInterceptor(n.invoke))
	if err != nil {
		log.Fatal(err)
	}
	n.KVClient = pb.NewKVClient(conn)
	n.WatchClient = pb.NewWatchClient(conn)
	n.LeaseClient = pb.NewLeaseClient(conn)
	n.ClusterClient = pb.NewClusterClient(conn)
	n.MaintenanceClient = pb.NewMaintenanceClient(conn)
	n.AuthClient = pb.NewAuthClient(conn)
	connections[[2]string{name, user}] = n
	return n
}

func anyNode() *node { return anyNodeAs(appUser) }

func anyNodeAs(user string) *node { return connect(pick(*voters.Load()...), user) }

// wasVoter has the IDs of all voters that discoverVoters has seen.
var wasVoter = map[uint64]bool{}

// discoverVoters updates the members to which requests go. etcd has no request that demotes a
// voter, so it also checks that none has become a learner.
func discoverVoters() {
	list, err := anyNode().MemberList(context.Background(), &pb.MemberListRequest{Linearizable: true})
	if err != nil {
		return
	}
	var names []string
	for _, m := range list.Members {
		if m.IsLearner && wasVoter[m.ID] {
			violation("a voter becomes a learner", "%s in %v", m.Name, list)
		}
		if m.Name != "" && !m.IsLearner {
			wasVoter[m.ID] = true
			names = append(names, m.Name)
		}
	}
	if len(names) > 0 {
		voters.Store(&names)
	}
}

// withToken returns a context whose requests carry the user's token.
func (n *node) withToken(ctx context.Context) context.Context {
	if token := n.token.Load(); token != nil {
		return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, *token)
	}
	return ctx
}

// invoke makes a unary call, with the default timeout unless it has a deadline. If the member
// rejects the token, the call has had no effect, so invoke logs in and repeats it.
func (n *node) invoke(ctx context.Context, method string, request, response any, conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption) error {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	if _, isLogin := request.(*pb.AuthenticateRequest); isLogin {
		return call(ctx, method, request, response, conn, options...)
	}
	err := call(n.withToken(ctx), method, request, response, conn, options...)
	if !is(err, rpctypes.ErrUserEmpty, rpctypes.ErrInvalidAuthToken, rpctypes.ErrAuthOldRevision) {
		return err
	}
	// A learner does not serve logins, but accepts the tokens of the voters.
	login, loginErr := anyNodeAs(n.user).Authenticate(ctx, &pb.AuthenticateRequest{Name: n.user, Password: password})
	if loginErr != nil {
		return errors.Join(err, loginErr)
	}
	n.token.Store(&login.Token)
	return call(n.withToken(ctx), method, request, response, conn, options...)
}

// is reports whether err is one of etcd's errors. It compares texts, since codes differ by version.
func is(err error, targets ...error) bool {
	return err != nil && slices.ContainsFunc(targets, func(t error) bool { return status.Convert(err).Message() == t.Error() })
}

// prefixEnd returns the end of the range of keys with a prefix.
func prefixEnd(prefix string) []byte {
	end := []byte(prefix)
	end[len(end)-1]++
	return end
}
