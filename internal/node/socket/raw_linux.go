package socket

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// rawConn reads and writes without announcing its system calls to the scheduler, which is safe because
// the socket never blocks. An announced call wakes the runtime's monitor thread, which then polls
// every 20 µs and takes a tenth of a node's processor time.
type rawConn struct {
	*net.TCPConn
	raw         syscall.RawConn
	read, write transfer
}

// transfer is the state of one direction. Reusing it saves the allocations of a closure.
type transfer struct {
	call  uintptr
	buf   []byte
	n     int
	errno syscall.Errno
	try   func(fd uintptr) (done bool)
}

// tune returns a connection that is cheaper to use. It allows one reader and one writer at a time.
func tune(c net.Conn) net.Conn {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	r := &rawConn{TCPConn: tcp, raw: raw, read: transfer{call: syscall.SYS_READ}, write: transfer{call: syscall.SYS_WRITE}}
	r.read.try, r.write.try = r.read.attempt, r.write.attempt
	return r
}

func (t *transfer) attempt(fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(t.call, fd, uintptr(unsafe.Pointer(&t.buf[0])), uintptr(len(t.buf)))
		if t.n, t.errno = int(n), errno; errno != syscall.EINTR {
			return errno != syscall.EAGAIN
		}
	}
}

// result returns the outcome of a transfer whose wait has ended with err.
func (t *transfer) result(op string, err error) (int, error) {
	if t.buf = nil; err != nil {
		return 0, err
	}
	if t.errno != 0 {
		return 0, &net.OpError{Op: op, Net: "tcp", Err: os.NewSyscallError(op, t.errno)}
	}
	return t.n, nil
}

func (c *rawConn) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	c.read.buf = b
	n, err := c.read.result("read", c.raw.Read(c.read.try))
	if n == 0 && err == nil {
		err = io.EOF
	}
	return n, err
}

func (c *rawConn) Write(b []byte) (written int, err error) {
	for n := 0; written < len(b) && err == nil; written += n {
		c.write.buf = b[written:]
		n, err = c.write.result("write", c.raw.Write(c.write.try))
	}
	return written, err
}

// NetConn returns the socket, as tls.Conn does.
func (c *rawConn) NetConn() net.Conn { return c.TCPConn }
