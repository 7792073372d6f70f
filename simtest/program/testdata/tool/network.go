package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// The options of Linux that package syscall lacks.
const (
	soReusePort    = 15
	tcpUserTimeout = 18
)

// network probes the rules of sockets on three machines. Its arguments are the machine's number and
// the addresses of the second and the third. The second must be cut off for good five seconds after
// the start, and the third must lose a fifth of its packets.
//
// Each result is a line that begins with "net". A number after "~" is approximate.
func network(_ *flag.FlagSet, args []string) {
	cutOff, lossy := args[1], args[2]
	switch args[0] {
	case "1":
		time.Sleep(time.Second)
		reusePortTCP()
		reusePortUDP()
		datagramRules(cutOff)
		var wg sync.WaitGroup
		wg.Go(func() { partition(cutOff) })
		wg.Go(func() { sendDatagrams(lossy) })
		wg.Go(fullBacklog)
		wg.Go(fullWindow)
		wg.Wait()
		fmt.Println("done")
	case "2":
		listener := valueOf(net.Listen("tcp4", ":7000"))
		for {
			go io.Copy(io.Discard, valueOf(listener.Accept()))
		}
	case "3":
		countDatagrams()
	}
	time.Sleep(time.Hour)
}

func valueOf[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func netResult(name string, result ...any) { fmt.Printf("net %s: %s", name, fmt.Sprintln(result...)) }

// errnoOf returns the system's part of an error, without addresses.
func errnoOf(err error) string {
	var errno syscall.Errno
	switch {
	case err == nil:
		return "ok"
	case errors.As(err, &errno):
		return errno.Error()
	case os.IsTimeout(err):
		return "no answer"
	}
	return err.Error()
}

// timed prints how a call ends, and after how many seconds.
func timed(name string, call func() error) {
	start := time.Now()
	err := call()
	netResult(name, fmt.Sprintf("%s after ~%.0f s", errnoOf(err), time.Since(start).Seconds()))
}

func withOption(level, name, value int) func(string, string, syscall.RawConn) error {
	return func(_, _ string, c syscall.RawConn) (err error) {
		c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), level, name, value) })
		return err
	}
}

func withUserTimeout(d time.Duration) net.Dialer {
	return net.Dialer{Control: withOption(syscall.IPPROTO_TCP, tcpUserTimeout, int(d.Milliseconds()))}
}

// partition uses connections and dials without deadlines after their peer has been cut off.
func partition(peer string) {
	var wg sync.WaitGroup
	for i, d := range []net.Dialer{{}, withUserTimeout(20 * time.Second)} {
		suffix := []string{"", " with TCP_USER_TIMEOUT"}[i]
		conn := valueOf(d.Dial("tcp4", peer+":7000"))
		wg.Go(func() {
			time.Sleep(7 * time.Second)
			timed("unacknowledged data"+suffix, func() error {
				valueOf(conn.Write([]byte{1}))
				_, err := conn.Read(make([]byte, 1))
				return err
			})
		})
		wg.Go(func() {
			time.Sleep(7 * time.Second)
			timed("unanswered dial"+suffix, func() error {
				_, err := d.Dial("tcp4", peer+":7000")
				return err
			})
		})
	}
	wg.Wait()
}

// fullWindow writes to a peer that does not read.
func fullWindow() {
	listener := valueOf(net.Listen("tcp4", "127.0.0.1:7001"))
	defer listener.Close()
	for i, d := range []net.Dialer{{}, withUserTimeout(20 * time.Second)} {
		conn := valueOf(d.Dial("tcp4", "127.0.0.1:7001"))
		conn.SetDeadline(time.Now().Add(40 * time.Second))
		timed("full window"+[]string{"", " with TCP_USER_TIMEOUT"}[i], func() (err error) {
			for block := make([]byte, 64<<10); err == nil; {
				_, err = conn.Write(block)
			}
			return err
		})
	}
}

// fullBacklog dials a listener that does not accept.
func fullBacklog() {
	const address = "127.0.0.1:7002"
	listener := valueOf(net.Listen("tcp4", address))
	defer listener.Close()
	var conns []net.Conn
	for {
		conn, err := net.DialTimeout("tcp4", address, 900*time.Millisecond)
		if err != nil {
			netResult("backlog", errnoOf(err), "after", len(conns), "connections")
			break
		}
		defer conn.Close()
		conns = append(conns, conn)
	}
	dial := func() error {
		conn, err := net.Dial("tcp4", address)
		conns = append(conns, conn)
		return err
	}
	timed("dial to a full backlog", dial)
	time.AfterFunc(9*time.Second, func() { valueOf(listener.Accept()) })
	timed("dial to a backlog that gets room after 9 s", dial)
	time.AfterFunc(9*time.Second, func() { listener.Close() })
	timed("dial to a full backlog that closes after 9 s", dial)
}

// shares describes how two sockets have divided 100 arrivals.
func shares(first, second int) string {
	if first >= 25 && second >= 25 && first+second == 100 {
		return "both get a share"
	}
	return fmt.Sprintf("the first gets %d, the second %d", first, second)
}

// drain returns how often a call succeeds before the deadline of its socket.
func drain(socket interface{ SetDeadline(time.Time) error }, call func() error) (n int) {
	for socket.SetDeadline(time.Now().Add(50 * time.Millisecond)); call() == nil; n++ {
		socket.SetDeadline(time.Now().Add(50 * time.Millisecond))
	}
	return n
}

func reusePortTCP() {
	config := net.ListenConfig{Control: withOption(syscall.SOL_SOCKET, soReusePort, 1)}
	listen := func(address string) *net.TCPListener {
		return valueOf(config.Listen(context.Background(), "tcp4", address)).(*net.TCPListener)
	}
	accepted := func(l *net.TCPListener) int {
		defer l.Close()
		return drain(l, func() error {
			_, err := l.Accept()
			return err
		})
	}
	for _, hosts := range [][2]string{{"0.0.0.0", "0.0.0.0"}, {"0.0.0.0", "127.0.0.1"}} {
		first, second := listen(hosts[0]+":7003"), listen(hosts[1]+":7003")
		for range 100 {
			defer valueOf(net.Dial("tcp4", "127.0.0.1:7003")).Close()
		}
		netResult(fmt.Sprint("TCP with SO_REUSEPORT on ", hosts), shares(accepted(first), accepted(second)))
	}
	defer listen(":7004").Close()
	_, err := net.Listen("tcp4", ":7004")
	netResult("TCP without SO_REUSEPORT on a shared port", errnoOf(err))
}
