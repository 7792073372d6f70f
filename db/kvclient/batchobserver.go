package kvclient

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// BatchObserver is called when a router begins to deliver a batch to the range of a span. If done is
// not nil, it gets the response after all retries, or nil if the batch turned out to cross ranges.
// Neither function may wait or change its arguments.
type BatchObserver func(ba *kv.BatchRequest, span keys.Span) (done func(*kv.BatchResponse))

// deliverObserved calls deliver, and informs the router's observer.
func (o *op) deliverObserved() (br *kv.BatchResponse, crosses bool) {
	var done func(*kv.BatchResponse)
	if observe := o.r.cfg.Observe; observe != nil {
		done = observe(o.ba, o.span)
	}
	br, crosses = o.deliver()
	if done != nil {
		done(br)
	}
	return br, crosses
}
