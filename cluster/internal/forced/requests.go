package forced

import (
	"errors"
	"math/rand/v2"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

var errLost = errors.New("lost by a fault")

// maxLateness bounds the delay of a late request.
const maxLateness = 2 * time.Second

// breakConnections is a kvclient.Interceptor. It lets faults end an attempt as a broken connection
// does: without a response, either before the request arrives or after it was served.
func breakConnections(p env.Process, random *rand.Rand, send kvclient.AttemptFunc) kvclient.AttemptFunc {
	return func(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
		if env.Buggify(p, kvclient.BuggifyLateRequest) {
			// The shift spreads the delays over three orders of magnitude.
			limit := int64(maxLateness) >> random.IntN(10)
			delay := time.Duration(random.Int64N(limit))
			p.Go("late request", func(t env.Task) {
				if err := t.Sleep(delay); err == nil {
					_, _ = send(t, to, ba, timeout) // the sender has given up on the response
				}
			})
			return nil, &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost}
		}
		br, err := send(t, to, ba, timeout)
		if err == nil && env.Buggify(p, kvclient.BuggifyLoseAnswer) {
			return nil, &rpc.Error{Peer: "a replica", Sent: true, Cause: errLost}
		}
		return br, err
	}
}
