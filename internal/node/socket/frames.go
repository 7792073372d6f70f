package socket

import (
	"errors"
	"io"
	"slices"

	"simulacrum/sim/env"
)

const (
	minBuffer = 16 << 10
	// maxIdleBuffer is the largest buffer that a connection keeps for reuse.
	maxIdleBuffer = 1 << 20
)

// ReadFrames passes the bodies of the frames that each read completes to deliver. They are valid
// until deliver returns. The error is env.ErrClosed, env.ErrReset, env.ErrCorrupt or env.ErrTooLarge.
func ReadFrames(r io.Reader, deliver func(bodies [][]byte)) error {
	buf := make([]byte, 0, minBuffer)
	var bodies [][]byte
	for {
		n, readErr := r.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		body, rest, err := env.ParseFrame(buf)
		for ; body != nil; body, rest, err = env.ParseFrame(rest) {
			bodies = append(bodies, body)
		}
		if len(bodies) > 0 {
			deliver(bodies)
			clear(bodies)
			bodies = bodies[:0]
		}
		switch {
		case err != nil:
			return err
		case errors.Is(readErr, io.EOF) && len(rest) == 0:
			return env.ErrClosed
		case readErr != nil:
			return env.ErrReset
		case len(rest) == cap(buf):
			buf = slices.Grow(buf, len(buf))
		case len(rest) == 0 && cap(buf) > maxIdleBuffer:
			buf = make([]byte, 0, minBuffer)
		case len(rest) < len(buf):
			buf = buf[:copy(buf, rest)]
		}
	}
}
