package kvclient

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// deletionScanBytes limits the response to one scan for the keys of a DeleteRange.
const deletionScanBytes = 256 << 10

// limitsDeletion reports whether the limits of a batch can cut one of its DeleteRanges short.
func limitsDeletion(ba *kv.BatchRequest) bool {
	if ba.MaxKeys == 0 && ba.MaxBytes == 0 {
		return false
	}
	mayStop := ba.MaxKeys > 0
	for _, r := range ba.Requests {
		if r.Method() != kv.DeleteRange {
			mayStop = mayStop || r.Method().Limited() // only scans use up MaxBytes
		} else if mayStop {
			return true
		}
	}
	return false
}

// limitedDeletion sends a transaction's batch that has a limited DeleteRange.
//
// A request can be executed several times, and a limit need not stop each execution at the same key.
// With a limit of 1, the first may delete b and lose its response. If a is inserted before the retry,
// that deletes a and reports b as remaining. So no write is sent with a limit: a locking scan finds
// the key at which the limit is reached, and a DeleteRange without a limit ends there.
type limitedDeletion struct {
	c      *coordinator
	t      env.Task
	ba     *kv.BatchRequest
	began  time.Duration // by Mono
	readAt hlc.Timestamp // of the latest response
	limits
}

// sendLimitedDeletion sends a batch for which limitsDeletion holds, as several batches.
func (c *coordinator) sendLimitedDeletion(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	d := &limitedDeletion{c: c, t: t, ba: ba, began: c.s.p.Mono()}
	if !c.weak.latest {
		return d.sendAll()
	}
	// The scan and the deletion must see the same keys, so weakSender must not move each of them to
	// the present. They start again together if one meets a newer version.
	c.weak.latest = false
	defer func() { c.weak.latest = true }()
	for {
		before := c.seq.last
		setSnapshot(ba.Txn, c.txn.WriteTS.Forward(c.s.clock.Now()))
		br := d.sendAll()
		if br.Err == nil || br.Err.Kind != kv.WriteTooOld {
			return br
		}
		c.ignore(before)
		c.txn.WriteTS = c.txn.WriteTS.Forward(retryAt(br.Err))
	}
}

// sendAll sends the requests in their order. Adjacent ones to which no limit applies share a batch.
func (d *limitedDeletion) sendAll() *kv.BatchResponse {
	d.limits = limitsOf(d.ba)
	var all []kv.Response
	for len(all) < len(d.ba.Requests) {
		responses, err := d.sendNext(d.ba.Requests[len(all):])
		if err != nil {
			placed := *err
			if placed.Index >= 0 {
				placed.Index += int32(len(all))
			}
			return kv.ErrorResponse(&placed)
		}
		all = append(all, responses...)
	}
	return &kv.BatchResponse{Responses: all, Timestamp: d.readAt}
}

// sendNext returns the responses to one or more of the first requests.
func (d *limitedDeletion) sendNext(requests []kv.Request) (responses []kv.Response, err *kv.Error) {
	first := requests[0]
	switch {
	case !first.Method().Limited():
		if n := slices.IndexFunc(requests, func(r kv.Request) bool { return r.Method().Limited() }); n >= 0 {
			requests = requests[:n]
		}
		return d.send(d.header(0, 0), requests...)
	case d.full:
		return []kv.Response{withResume(first, nil, first.Span())}, nil
	case first.Method() == kv.DeleteRange:
		responses, err = d.deleteRange(first)
	default:
		responses, err = d.send(d.header(d.keysLeft, d.bytesLeft), first)
	}
	if err == nil {
		d.count(responses[0])
		d.full = d.full || !kv.ResumeOf(responses[0]).IsPoint()
	}
	return responses, err
}

// deleteRange deletes as many keys as the limit leaves, and returns one response.
func (d *limitedDeletion) deleteRange(r kv.Request) ([]kv.Response, *kv.Error) {
	if d.ba.MaxKeys == 0 {
		return d.send(d.header(0, 0), r)
	}
	found, resume, err := d.findKeys(r.Span())
	if err != nil {
		return nil, err
	}
	response := &kv.DeleteRangeResponse{Count: found, Resume: resume}
	if found > 0 {
		_, err = d.send(d.header(0, 0), kv.WithSpan(r, kv.Covered(r, response)))
	}
	return []kv.Response{response}, err
}

// findKeys locks the first keys of a span, up to the limit. It returns their number and the rest of the span.
func (d *limitedDeletion) findKeys(span keys.Span) (found int64, resume keys.Span, _ *kv.Error) {
	for resume = span; !resume.IsPoint() && found < d.keysLeft; {
		// Like a write, the scan skips no locked key, and sees the writes since the last step.
		h := d.header(d.keysLeft-found, deletionScanBytes)
		if h.WaitPolicy != kv.WaitError {
			h.WaitPolicy = kv.WaitBlock
		}
		scan := &kv.ScanRequest{Key: resume.Key, EndKey: resume.EndKey, Locking: kv.Locking{Lock: kv.LockExclusive}}
		responses, err := d.send(h, kv.WithSequence(scan, d.c.seq.last))
		if err != nil {
			return 0, keys.Span{}, err
		}
		var rows []kv.KeyValue
		rows, resume = kv.ScanResult(responses[0])
		found += int64(len(rows))
	}
	return found, resume, nil
}

// header returns the header of the next batch, with the current transaction and the remaining time.
func (d *limitedDeletion) header(maxKeys, maxBytes int64) kv.Header {
	h := d.ba.Header
	h.MaxKeys, h.MaxBytes, h.Txn = maxKeys, maxBytes, d.c.copyTxn()
	if h.Txn.Isolation.Weak() {
		setSnapshot(h.Txn, d.ba.Txn.ReadTS)
	}
	if h.Deadline > 0 {
		h.Deadline = max(h.Deadline-(d.c.s.p.Mono()-d.began), 1) // 0 would mean the default
	}
	return h
}

func (d *limitedDeletion) send(h kv.Header, requests ...kv.Request) ([]kv.Response, *kv.Error) {
	br := d.c.locker.Send(d.t, &kv.BatchRequest{Header: h, Requests: requests})
	d.c.updateTxn(br.Txn)
	d.readAt = d.readAt.Forward(br.Timestamp)
	return br.Responses, br.Err
}
