package kvclient

import (
	"math/rand/v2"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Rare but legal paths that faults can force.
const (
	buggifyStaleRange  env.Probe = env.BuggifyPrefix + "stale-range-cache"
	buggifyRetry       env.Probe = env.BuggifyPrefix + "retry-error"
	buggifyFailRefresh env.Probe = env.BuggifyPrefix + "fail-refresh"
)

// Forced paths that the simulator implements with an Interceptor.
const (
	BuggifyLoseAnswer  env.Probe = env.BuggifyPrefix + "lose-answer"
	BuggifyLateRequest env.Probe = env.BuggifyPrefix + "late-request"
	BuggifyLateCopy    env.Probe = env.BuggifyPrefix + "late-copy"
)

// Kinds of messages that faults can hold or drop at the node that serves the request.
const (
	messageCommit       env.Probe = env.MessagePrefix + "commit"
	messageCommitAnswer env.Probe = env.MessagePrefix + "commit-answer"
	messageResolve      env.Probe = env.MessagePrefix + "resolve-intent"
	messagePush         env.Probe = env.MessagePrefix + "push"
	messageTxnHeartbeat env.Probe = env.MessagePrefix + "txn-heartbeat"
)

// roleGateway is the node that last began a parallel commit.
const roleGateway env.Probe = env.RolePrefix + "gateway"

// HookProbes returns the probes of this package's forced paths, kinds of messages and roles.
func HookProbes() []env.Probe {
	return []env.Probe{
		BuggifyLoseAnswer, BuggifyLateRequest, buggifyStaleRange, buggifyRetry, buggifyFailRefresh,
		messageCommit, messageCommitAnswer, messageResolve, messagePush, messageTxnHeartbeat, roleGateway,
		BuggifyLateCopy,
	}
}

// classifyBatch implements rpc.Kind.Classify by the last request of a batch.
func classifyBatch(m env.Message) (request, answer env.Probe) {
	requests := m.(*kv.BatchRequest).Requests
	if len(requests) == 0 {
		return "", ""
	}
	switch requests[len(requests)-1].Method() {
	case kv.EndTxn:
		return messageCommit, messageCommitAnswer
	case kv.ResolveIntent, kv.ResolveIntentRange:
		return messageResolve, ""
	case kv.PushTxn:
		return messagePush, ""
	case kv.HeartbeatTxn:
		return messageTxnHeartbeat, ""
	}
	return "", ""
}

// WrapTransport replaces the router's transport, so that a test can intercept each attempt.
func (r *Router) WrapTransport(wrap func(Transport) Transport) { r.tr = wrap(r.tr) }

// AttemptFunc sends one attempt of a batch to a node, like Transport.Send.
type AttemptFunc func(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error)

// Interceptor returns a replacement for the function with which a router sends attempts, given the
// router's process and random stream. Unlike WrapTransport it also covers the start of the node.
type Interceptor func(p env.Process, random *rand.Rand, send AttemptFunc) AttemptFunc

// sendAttempt is the AttemptFunc of the current transport, which WrapTransport may have replaced.
func (r *Router) sendAttempt(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	return r.tr.Send(t, to, ba, timeout)
}

// buggifyCache lets a fault make a cache entry stale: it names another leaseholder, or is evicted
// and has to be read again from the meta ranges, which may lag.
func (r *Router) buggifyCache(e *entry) {
	if !env.Buggify(r.p, buggifyStaleRange) {
		return
	}
	if i := r.rand.IntN(len(e.desc.Replicas) + 1); i < len(e.desc.Replicas) {
		e.holder = e.desc.Replicas[i].ReplicaID
	} else {
		r.evict(e)
	}
}

// forcedRetry returns the response of the path buggifyRetry. After a restart it takes time, as a real
// response does, so that a retry loop reaches its deadline even if every attempt fails.
func (c *coordinator) forcedRetry(t env.Task) *kv.BatchResponse {
	if c.txn.Epoch > 0 {
		_ = t.Sleep(time.Millisecond) // the loop checks the task's error
	}
	return kv.ErrorResponse(kv.RetryError(kv.RetrySerializable, "forced by a fault"))
}
