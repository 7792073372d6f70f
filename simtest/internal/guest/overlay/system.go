package overlay

import "slices"

// systemEdits give programs what a Linux machine has beyond WASI: a name, interfaces, options of
// sockets, and system calls by number.
func systemEdits() []edit {
	const calls, options, tcpOptions = "syscall/syscall_wasip1.go", "net/sockopt_fake.go", "net/tcpsockopt_stub.go"
	return slices.Concat(
		prependAll(calls, "return simSyscall(trap, a1, a2, a3, 0, 0, 0)", "Syscall", "RawSyscall"),
		prependAll(calls, "return simSyscall(trap, a1, a2, a3, a4, a5, a6)", "Syscall6", "RawSyscall6"),
		[]edit{
			replace(calls, `"wasip1"`, "simHostname()").in("Sysctl"),
			prepend("net/interface_stub.go", "interfaceTable", "return simInterfaces(ifindex)"),
			prepend("net/interface_stub.go", "interfaceAddrTable", "return simAddresses(ifi)"),
			prepend(options, "setLinger", "if fd.fakeNetFD == nil { return simLinger(fd, sec) }"),
			prepend(options, "setKeepAlive", "return simSetKeepAlive(fd, keepalive)"),
			prepend(tcpOptions, "setKeepAliveIdle", "return simSetKeepOption(fd, simKeepIdle, d, defaultTCPKeepAliveIdle, time.Second)"),
			prepend(tcpOptions, "setKeepAliveInterval", "return simSetKeepOption(fd, simKeepInterval, d, defaultTCPKeepAliveInterval, time.Second)"),
			prepend(tcpOptions, "setKeepAliveCount", "return simSetKeepOption(fd, simKeepCount, n, defaultTCPKeepAliveCount, 1)"),
			prepend(tcpOptions, "setNoDelay", "return nil"),
		},
		// The simulated network has its own buffers.
		prependAll(options, "if fd.fakeNetFD == nil { return nil }", "setReadBuffer", "setWriteBuffer"),
		linuxEdits(),
	)
}
