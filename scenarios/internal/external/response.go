package external

import (
	"bytes"
	"encoding/binary"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/race"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim/env"
)

// messageHeader is the size of a message's type and length.
const messageHeader = 5

// messages yields the complete messages at the start of data, with their offsets.
func messages(data []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		for at := 0; len(data)-at >= messageHeader; {
			size := 1 + int(binary.BigEndian.Uint32(data[at+1:]))
			if size < messageHeader || size > len(data)-at || !yield(at, data[at:at+size]) {
				return
			}
			at += size
		}
	}
}

// responseOf returns what the search for races needs of a gateway's messages.
func responseOf(data []byte) (r race.Response) {
	for _, m := range messages(data) {
		switch body := m[messageHeader:]; m[0] {
		case 'K':
			var key pgproto3.BackendKeyData
			if key.Decode(body) == nil {
				r.PID = key.ProcessID
			}
		case 'E':
			var e pgproto3.ErrorResponse
			if e.Decode(body) == nil {
				r.Code, r.Detail = sqlstate.Code(e.Code), e.Detail
			}
		}
	}
	return r
}

// middleRow returns the offset of the middle row among messages, or 0 if they have fewer than two.
func middleRow(data []byte) int {
	var rows []int
	for at, m := range messages(data) {
		if m[0] == 'D' {
			rows = append(rows, at)
		}
	}
	if len(rows) < 2 {
		return 0
	}
	return rows[len(rows)/2]
}

// respond sends a gateway's messages to the program, and injects the faults that wait for a response.
// It reports whether the connection is still open.
func (c *visitor) respond(t env.Task, data []byte) bool {
	if c.isCut {
		return false
	}
	faults, request, first := c.owner.faults, c.request, !c.responding
	if request.Statements == nil { // such as the response to a login or to BEGIN
		c.send(data)
		return true
	}
	c.responding = !endsWithReady(data)
	if !c.responding {
		c.request = inject.Request{}
	}
	if first && faults.Watches(faultspec.BeforeResponse) {
		action, injected := c.reach(faultspec.BeforeResponse, request)
		if injected && !c.survives(t, action) {
			return false
		}
	}
	middle := 0
	if faults.Watches(faultspec.BetweenRows) {
		middle = middleRow(data)
	}
	if middle > 0 {
		// The batch is split only for a fault, so that watching does not change the run.
		action, injected := c.reach(faultspec.BetweenRows, request)
		if injected {
			c.send(data[:middle])
			data = data[middle:]
		}
		if injected && !c.survives(t, action) {
			return false
		}
	}
	c.send(data)
	return true
}

// endsWithReady reports whether the last message is ReadyForQuery, with any status.
func endsWithReady(data []byte) bool {
	return len(data) > 0 && bytes.HasSuffix(data[:len(data)-1], []byte(readyAndIdle[:messageHeader]))
}

// reach is like Faults.Reach, and also reports whether any fault was injected.
func (c *visitor) reach(point faultspec.Point, r inject.Request) (interrupt faultspec.Action, injected bool) {
	before := c.faults
	interrupt = c.owner.faults.Reach(point, r)
	return interrupt, c.faults > before
}

// faultStartTime is how long a response waits for a fault of the cluster, which starts in a later event.
const faultStartTime = time.Millisecond

// survives waits for the faults that were injected into a response, and reports whether its rest
// arrives. That rest counts as unsent, so it is lost with its gateway.
func (c *visitor) survives(t env.Task, action faultspec.Action) bool {
	if action == faultspec.Cut {
		return false
	}
	c.delay = max(c.delay, faultStartTime)
	err := c.awaitDelay(t)
	return err == nil && c.owner.conns[c.id] == c && c.owner.run.Cluster.Alive(c.gateway)
}

func (c *visitor) send(data []byte) {
	c.unread += int64(len(data))
	c.owner.note("to outside", c.id, data)
	c.owner.run.Outside.Out(c.id, data)
}

// awaitDelay waits until the injected delay, if any, has passed or healed. It returns an error if the
// task is canceled.
func (c *visitor) awaitDelay(t env.Task) (err error) {
	v := c.owner
	if c.delay == 0 || v.ended {
		return nil
	}
	end := v.Now().Add(c.delay)
	c.delay = 0
	v.delayed = append(v.delayed, t)
	// The call is deferred because a crash ends the task within Park.
	defer func() { v.delayed = slices.DeleteFunc(v.delayed, func(other env.Task) bool { return other == t }) }()
	for err == nil && v.Now() < end && slices.Contains(v.delayed, t) {
		err = t.Park("visitor: delay", time.Duration(end-v.Now()))
	}
	if errors.Is(err, env.ErrTimeout) {
		return nil
	}
	return err
}

// endDelays lets all delayed statements and responses continue.
func (v *Visitors) endDelays() {
	for _, t := range v.delayed {
		t.Wake()
	}
	v.delayed = nil
}
