package socket

import (
	"net"
	"sync"
	"time"

	"simulacrum/sim/env"
)

// lingerTime is how long a closed connection may take to write its queue, and then to receive the
// peer's FIN.
const lingerTime = 5 * time.Second

// Writer queues bytes for a connection, which need not be established yet. No method but Run
// blocks. Nothing is written before Flush, so that the messages of many events share a system call.
type Writer struct {
	wake chan struct{}

	mu      sync.Mutex
	conn    net.Conn // nil before Run
	queue   []byte
	onEmpty func()
	closing bool
	aborted bool
}

// NewWriter returns a Writer without a connection.
func NewWriter() *Writer { return &Writer{wake: make(chan struct{}, 1)} }

// Write queues a copy of b. It never fails: the connection's reader sees the errors.
func (w *Writer) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.aborted {
		w.queue = append(w.queue, b...)
	}
	return len(b), nil
}

// WriteFrame queues a message, and returns the length of the queue.
func (w *Writer) WriteFrame(m env.Message) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.aborted {
		w.queue = env.AppendFrame(w.queue, m)
	}
	return len(w.queue)
}

// Exceeds reports whether more than limit bytes are queued. If so, onEmpty is called from any
// goroutine when the queue is empty again. It must not use the Writer.
func (w *Writer) Exceeds(limit int, onEmpty func()) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.queue) > limit {
		w.onEmpty = onEmpty
	}
	return len(w.queue) > limit
}

// Flush starts to write the queue.
func (w *Writer) Flush() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Close writes the queue and then shuts down the sending side. The connection's reader gets an error
// within a bounded time, and must then call Abort to release the socket.
func (w *Writer) Close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closing = true; w.conn != nil {
		_ = w.conn.SetDeadline(time.Now().Add(lingerTime))
	}
	w.Flush()
}

// Abort discards the queue and closes the connection.
func (w *Writer) Abort() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.aborted = true
	w.swapQueue(nil)
	if w.conn != nil {
		reset(w.conn)
	}
	w.Flush()
}

// reset closes the socket below c with RST. Closing a TLS connection itself could block.
func reset(c net.Conn) {
	switch c := c.(type) {
	case interface{ NetConn() net.Conn }:
		reset(c.NetConn())
		return
	case *net.TCPConn:
		_ = c.SetLinger(0)
	}
	c.Close()
}

func (w *Writer) swapQueue(empty []byte) (queued []byte) {
	queued, w.queue = w.queue, empty
	if w.onEmpty != nil {
		w.onEmpty()
		w.onEmpty = nil
	}
	return queued
}

// Run writes to c until Close, Abort or an error.
func (w *Writer) Run(c net.Conn) {
	var buf []byte
	for {
		w.mu.Lock()
		w.conn, buf = c, w.swapQueue(buf[:0])
		closing, aborted := w.closing, w.aborted
		w.mu.Unlock()
		if closing {
			_ = c.SetDeadline(time.Now().Add(lingerTime))
		}
		var err error
		if len(buf) > 0 {
			_, err = c.Write(buf)
		}
		half, ok := c.(interface{ CloseWrite() error })
		switch {
		case aborted || err != nil || closing && !ok:
			w.Abort()
			return
		case closing:
			_ = half.CloseWrite()
			return
		case cap(buf) > maxIdleBuffer:
			buf = nil
		}
		<-w.wake
	}
}
