package pgproxy

import (
	"io"
	"net"
	"syscall"
	"unsafe"
)

// rawSocket reads and writes a non-blocking socket without announcing the system calls to the runtime.
// An announced call wakes the runtime's monitor thread if the process has been idle, as a proxy is
// before almost every message.
//
// One Read and one Write may run at the same time.
type rawSocket struct {
	conn          syscall.RawConn
	reads, writes transfer
}

// transfer is the state of the system calls in one direction.
type transfer struct {
	trap   uintptr
	buffer []byte
	n      int
	errno  syscall.Errno
	// attempt is the method try. It is bound once, since binding allocates.
	attempt func(fd uintptr) bool
}

// newSocket returns the fastest way to read and write a connection.
func newSocket(conn net.Conn) io.ReadWriter {
	plain, ok := conn.(syscall.Conn)
	if !ok { // TLS
		return conn
	}
	raw, err := plain.SyscallConn()
	if err != nil {
		return conn
	}
	s := &rawSocket{conn: raw, reads: transfer{trap: syscall.SYS_READ}, writes: transfer{trap: syscall.SYS_WRITE}}
	s.reads.attempt = s.reads.try
	s.writes.attempt = s.writes.try
	return s
}

// try makes the system call, and reports whether the socket was ready for it.
func (t *transfer) try(fd uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(t.trap, fd, uintptr(unsafe.Pointer(unsafe.SliceData(t.buffer))), uintptr(len(t.buffer)))
		t.n, t.errno = int(n), errno
		if errno != syscall.EINTR {
			return errno != syscall.EAGAIN
		}
	}
}

// run transfers a part of buffer. whenReady is the Read or Write of a syscall.RawConn.
func (t *transfer) run(whenReady func(func(uintptr) bool) error, buffer []byte) (int, error) {
	t.buffer = buffer
	err := whenReady(t.attempt)
	switch {
	case err != nil:
		return 0, err
	case t.errno != 0:
		return 0, t.errno
	case t.n == 0 && len(buffer) > 0:
		return 0, io.EOF
	}
	return t.n, nil
}

// Read implements io.Reader.
func (s *rawSocket) Read(buffer []byte) (int, error) { return s.reads.run(s.conn.Read, buffer) }

// Write implements io.Writer.
func (s *rawSocket) Write(data []byte) (written int, err error) {
	for written < len(data) && err == nil {
		var n int
		n, err = s.writes.run(s.conn.Write, data[written:])
		written += n
	}
	return written, err
}
