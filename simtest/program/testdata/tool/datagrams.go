package main

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"time"
)

func listenUDP(address string, option int) (net.PacketConn, error) {
	config := net.ListenConfig{Control: withOption(syscall.SOL_SOCKET, option, 1)}
	return config.ListenPacket(context.Background(), "udp4", address)
}

// received closes a socket, and returns how many datagrams it had.
func received(c net.PacketConn) int {
	defer c.Close()
	return drain(c, func() error {
		_, _, err := c.ReadFrom(make([]byte, 1))
		return err
	})
}

func reusePortUDP() {
	const address = "127.0.0.1:7005"
	for i, option := range []int{soReusePort, syscall.SO_REUSEADDR} {
		first, second := valueOf(listenUDP(address, option)), valueOf(listenUDP(address, option))
		for range 100 {
			conn := valueOf(net.Dial("udp4", address))
			defer conn.Close()
			valueOf(conn.Write([]byte{1}))
		}
		netResult("UDP with "+[]string{"SO_REUSEPORT", "SO_REUSEADDR"}[i], shares(received(first), received(second)))
	}

	first, second := valueOf(listenUDP(address, soReusePort)), valueOf(listenUDP(address, soReusePort))
	conn := valueOf(net.Dial("udp4", address))
	for range 100 {
		valueOf(conn.Write([]byte{1}))
	}
	_, err := listenUDP(address, syscall.SO_REUSEADDR)
	netResult("UDP with SO_REUSEADDR on a port with SO_REUSEPORT", errnoOf(err))
	netResult("UDP with SO_REUSEPORT and one sender", "one socket gets", max(received(first), received(second)))
}

// datagramRules sends datagrams to a closed port of another machine.
func datagramRules(peer string) {
	const ipMTUDiscover, dontFragment = 10, 2
	send := func(d net.Dialer, size int) (net.Conn, error) {
		conn := valueOf(d.Dial("udp4", peer+":7006"))
		_, err := conn.Write(make([]byte, size))
		return conn, err
	}
	conn, _ := send(net.Dialer{}, 1)
	conn.SetDeadline(time.Now().Add(500 * time.Millisecond))
	_, err := conn.Read(make([]byte, 1))
	netResult("datagram to a closed port", errnoOf(err))
	for _, size := range []int{65507, 65508} {
		_, err := send(net.Dialer{}, size)
		netResult(fmt.Sprintf("datagram of %d bytes", size), errnoOf(err))
	}
	for _, size := range []int{1472, 1473} {
		_, err := send(net.Dialer{Control: withOption(syscall.IPPROTO_IP, ipMTUDiscover, dontFragment)}, size)
		netResult(fmt.Sprintf("datagram of %d bytes with IP_PMTUDISC_DO", size), errnoOf(err))
	}
}

// The sizes fill one, two and three packets.
var datagramSizes = []int{1472, 1473, 4000}

const datagramsOfEachSize = 500

func sendDatagrams(peer string) {
	conn := valueOf(net.Dial("udp4", peer+":7007"))
	for range datagramsOfEachSize {
		for _, size := range datagramSizes {
			valueOf(conn.Write(make([]byte, size)))
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func countDatagrams() {
	conn := valueOf(net.ListenPacket("udp4", ":7007"))
	conn.SetDeadline(time.Now().Add(20 * time.Second))
	counts, buffer := map[int]int{}, make([]byte, 1<<16)
	for {
		n, _, err := conn.ReadFrom(buffer)
		if err != nil {
			break
		}
		counts[n]++
	}
	for _, size := range datagramSizes {
		netResult(fmt.Sprintf("datagrams of %d bytes on a lossy link", size), fmt.Sprintf("~%d %% arrive", 100*counts[size]/datagramsOfEachSize))
	}
}
