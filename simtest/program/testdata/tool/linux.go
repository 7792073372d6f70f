package main

import (
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"
)

func must[T any](v T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return v
}

// mappedStore keeps the keys k0 to k9 in the sectors of a mapped file, whose descriptor it closes.
func mappedStore(flags *flag.FlagSet, args []string) {
	const size = 8192
	msync, exits := flags.Bool("msync", false, "before each answer"), flags.Bool("exits", false, "now and then")
	flags.Parse(args)
	file := must(os.OpenFile("data", os.O_RDWR|os.O_CREATE, 0o666))
	must(0, file.Truncate(size))
	must(0, file.Sync())
	first := must(syscall.Mmap(int(file.Fd()), 0, size/2, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED))
	must(0, file.Close())
	at, length, e := syscall.Syscall6(syscall.SYS_MREMAP, uintptr(unsafe.Pointer(&first[0])), size/2, size, 1, 0, 0)
	if e != 0 || length != size {
		log.Panic(length, e)
	}
	memory := unsafe.Slice((*byte)(unsafe.Pointer(at)), size)
	if *exits {
		time.AfterFunc(2*time.Second, func() { os.Exit(1) })
	}
	var one sync.Mutex
	serve(func(_, path, body string) (int, string) {
		slot := memory[size-128*(1+must(strconv.Atoi(path[2:]))):]
		one.Lock()
		defer one.Unlock()
		if n, err := strconv.ParseUint(body, 10, 64); err == nil {
			binary.LittleEndian.PutUint64(slot, n)
		}
		if *msync { // before a read as well: the last process may have died before its sync
			if _, _, e := syscall.Syscall(syscall.SYS_MSYNC, at, size, syscall.MS_SYNC); e != 0 {
				os.Exit(1)
			}
		}
		if n := binary.LittleEndian.Uint64(slot); n != 0 {
			return 200, fmt.Sprint(n)
		}
		return 200, ""
	})
}

// machine tells what it finds of the things that Linux has beyond WASI.
func machine(*flag.FlagSet, []string) {
	log.SetFlags(0)
	log.Println("name:", must(os.Hostname()), must(net.InterfaceAddrs()))

	dir, again := must(os.Open("/tmp")), must(os.Open("/tmp"))
	log.Println("locks:", syscall.Flock(int(dir.Fd()), syscall.LOCK_EX), syscall.Flock(int(again.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == syscall.EWOULDBLOCK)

	var disk syscall.Statfs_t
	must(0, syscall.Statfs("/", &disk))
	log.Println("disk:", disk.Blocks*uint64(disk.Bsize)>>30, "GiB")

	file := must(os.OpenFile("data", os.O_RDWR|os.O_CREATE|os.O_SYNC, 0o666))
	must(0, syscall.Fallocate(int(file.Fd()), 0, 0, 4096))
	start := time.Now()
	must(file.Read(make([]byte, 1)))
	log.Println("a read syncs:", time.Since(start) > 100*time.Microsecond)

	const both = syscall.PROT_READ | syscall.PROT_WRITE
	private, shared := must(syscall.Mmap(int(file.Fd()), 0, 4096, both, syscall.MAP_PRIVATE)), must(syscall.Mmap(int(file.Fd()), 0, 4096, both, syscall.MAP_SHARED))
	private[0], shared[1] = 1, 2
	must(file.WriteAt([]byte{3}, 2))
	b := make([]byte, 3)
	must(file.ReadAt(b, 0))
	reader := must(syscall.Mmap(int(file.Fd()), 0, 4096, syscall.PROT_READ, syscall.MAP_SHARED))
	shared[3] = 4
	log.Println("mapped:", b, shared[:3], private[:3], reader[3] == 4)

	var synced atomic.Bool
	go func() { synced.Store(file.Sync() == nil) }()
	for i := 0; i < 1e6 && !synced.Load(); i++ {
		runtime.Gosched()
	}
	log.Println("a sync ends while a goroutine spins:", synced.Load())

	datagrams()
}

// datagrams echoes at port 7, and asks the echo of n2: once a second, so that it is asked during a partition and after it.
func datagrams() {
	echo := must(net.ListenPacket("udp", ":7"))
	go func() {
		for b := make([]byte, 4); ; {
			n, from, err := echo.ReadFrom(b)
			must(echo.WriteTo(fmt.Appendf(b[:n:n], " from %s", from.(*net.UDPAddr).IP), must(from, err)))
		}
	}()
	conn := must(net.Dial("udp", "n2:7"))
	_, err := conn.Write(make([]byte, 1<<16))
	log.Println("too long:", err != nil)
	for i := 1; ; i++ {
		time.Sleep(time.Second)
		must(fmt.Fprintf(conn, "no %d, and more than the echo reads", i))
		conn.SetDeadline(time.Now().Add(10 * time.Millisecond))
		b := make([]byte, 100)
		n, err := conn.Read(b)
		conn.SetDeadline(time.Time{})
		log.Printf("echo %d: %q %v", i, b[:n], err == nil)
	}
}
