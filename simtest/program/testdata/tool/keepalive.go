package main

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
)

// keepAlive opens idle connections between n1 and n2. n1 prints when and how each ends.
func keepAlive(*flag.FlagSet, []string) {
	listener, _ := net.Listen("tcp", ":8080")
	time.Sleep(time.Second)
	if name, _ := os.Hostname(); name != "n1" {
		conn, _ := net.Dial("tcp", "n1:8080")
		time.Sleep(time.Hour)
		conn.Close()
		listener.Close()
		return
	}
	watch := func(name string, conn net.Conn) {
		start := time.Now()
		_, err := conn.Read(make([]byte, 1))
		fmt.Printf("%s: %v, %v\n", name, time.Since(start).Round(time.Second), errors.Unwrap(err))
	}
	dial := func(name string, d net.Dialer) *net.TCPConn {
		conn, _ := d.Dial("tcp", "n2:8080")
		go watch(name, conn)
		return conn.(*net.TCPConn)
	}
	accepted, _ := listener.Accept()
	go watch("accepted", accepted)
	conn := dial("default", net.Dialer{})
	fmt.Println("too long:", errors.Unwrap(conn.SetKeepAlivePeriod(10*time.Hour)))
	dial("period", net.Dialer{KeepAlive: 19100 * time.Millisecond})
	dial("never", net.Dialer{KeepAlive: -1})
	dial("disabled", net.Dialer{}).SetKeepAlive(false)
	dial("two hours", net.Dialer{KeepAlive: -1}).SetKeepAlive(true)
	dial("config", net.Dialer{}).SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: time.Second, Count: 2})
	dial("user timeout", net.Dialer{
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 2 * time.Second},
		Control: func(_, _ string, c syscall.RawConn) error {
			return c.Control(func(fd uintptr) { syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, 8000) })
		},
	})
	time.Sleep(time.Hour)
	listener.Close()
}
