package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"simulacrum/simtest/program/testdata/portable"
	"simulacrum/simtest/program/testdata/portable/sum"
	"simulacrum/simtest/program/testdata/portable/usage"
)

var hoard []byte

func init() {
	if slices.Contains(os.Args, "old usage") {
		usage.Read()
	}
}

// needs asks for something that the simulator lacks. It is for guests only.
func needs(_ *flag.FlagSet, args []string) {
	switch args[0] {
	case "heap":
		hoard = make([]byte, 4<<30-1<<20)
	case "slice":
		hoard = make([]byte, 5<<30)
	case "mapping":
		f := must(os.Create("data"))
		must(syscall.Mmap(int(f.Fd()), 0, 8<<30, syscall.PROT_READ, syscall.MAP_SHARED))
		must(0, f.Truncate(5<<30))
	case "subprocess":
		must(os.StartProcess("/no/such/helper", nil, &os.ProcAttr{}))
	case "call":
		must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &syscall.Rusage{}))
	case "flag":
		const tmpFile = 0x410000
		must(syscall.Open("/tmp", tmpFile|syscall.O_RDWR, 0o600))
	case "option":
		socket := must(must(net.ListenUDP("udp", nil)).File())
		must(0, syscall.SetsockoptInt(int(socket.Fd()), syscall.SOL_SOCKET, syscall.SO_RCVLOWAT, 8))
	case "chmod":
		must(0, os.Stdout.Chmod(0))
	case "nothing":
		syscall.Getrusage(syscall.RUSAGE_SELF, &syscall.Rusage{})
		log.Panic("a bug")
	case "queue":
		must(0, portable.MakeQueue())
	case "usage":
		must(0, usage.Read())
	case "file after usage":
		usage.Read()
		must(os.Open("/missing.conf"))
	case "usage elsewhere":
		done := make(chan error)
		go func() { done <- usage.Read() }()
		<-done
		log.Fatal("bad flag")
	case "old usage", "prepared":
		log.Fatal("bad flag")
	case "sum":
		sum.Of(nil)
	case "no sum":
		sum.Of([]byte{1})
		log.Panic("a bug")
	case "kernel":
		for _, name := range []string{"/proc/self/cgroup", "/sys/fs/cgroup/cpu.max", "/sys/devices/system/cpu/possible"} {
			fmt.Print(strings.TrimSpace(string(must(os.ReadFile(name)))), "|")
		}
		_, version1 := os.Stat("/sys/fs/cgroup/memory/memory.limit_in_bytes")
		processors := strings.Count(string(must(os.ReadFile("/proc/cpuinfo"))), "processor\t")
		fmt.Println(os.IsNotExist(version1), processors == runtime.NumCPU(), os.IsPermission(os.WriteFile("/proc/meminfo", nil, 0)))
	case "kernel file":
		must(os.ReadFile("/proc/self/smaps"))
	case "no usage":
		usage.Read()
		time.Sleep(2 * time.Second)
		log.Panic("a bug")
	case "names":
		start := time.Now()
		_, txt := net.LookupTXT("_grpc_config.n1")
		_, _, srv := net.LookupSRV("grpclb", "tcp", "n1")
		_, mx := net.LookupMX("n1")
		_, host := net.LookupHost("n9")
		for _, err := range []error{txt, srv, mx, host} {
			fmt.Print(err.(*net.DNSError).IsNotFound, " ")
		}
		fmt.Println(must(net.LookupHost("api.localhost")), time.Since(start) < time.Second)
	}
	time.Sleep(time.Hour)
}
