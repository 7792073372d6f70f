package overlay

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// linuxEdits replace the parts of the standard library in which WASI differs from Linux.
func linuxEdits() []edit {
	return slices.Concat(fileEdits(), processEdits(), socketEdits(), limitEdits())
}

// fileEdits pass names to the host unchanged, and add permissions, pipes and dup.
func fileEdits() []edit {
	const fs, at = "syscall/fs_wasip1.go", "internal/syscall/unix/at_wasip1.go"
	all := []edit{
		prepend(fs, "preparePath", "return simWorkingDir, unsafe.StringData(path), size(len(path))"),
		replace(fs, "\t\tcwd = joinPath(\"/\", cwd)\n", "\t\tChdir(cwd)\n"),
		prepend(fs, "Getwd", "return simGetwd()"),
		prepend(fs, "Chdir", "return simChdir(simWorkingDir, path)"),
		prepend("internal/poll/fd_wasip1.go", "dupCloseOnExecOld", `fd, err := syscall.Dup(fd); return fd, "dup", err`),
		replace("internal/poll/fd_wasip1.go", "syscall.Chdir(fd.Path)", "syscall.Fchdir(fd.Sysfd)"),
		prepend("os/file_open_wasip1.go", "open",
			"{ fd, err := syscall.Open(filePath, flag, perm); return fd, poll.SysFile{}, err }"),
		prepend(fs, "Open", "return Openat(simWorkingDir, path, openmode, perm)"),
		prepend(fs, "Openat", "if err := simCheckOpen(openmode); err != nil { return -1, err }"),
		replace(fs, "\terrno := path_open(\n", "\terrno := sim_open(\n"),
		replace(fs, "\t\trights,\n\t\tfileRights,\n", "\t\trights,\n\t\tuint64(perm&^simUmask),\n"),
		prepend(fs, "Mkdir", "return Mkdirat(simWorkingDir, path, perm)"),
		prepend(at, "Mkdirat", "return syscall.Mkdirat(dirfd, path, mode)"),

		replace(fs, "\tFiletype uint8\n\tNlink    uint64\n\tSize     uint64\n", "\tFiletype uint8; perm uint32\n\tNlink uint64\n\tSize int64\n"),
		replace(fs, "\tMode int\n", "\tMode uint32; Rdev uint64; Blksize, Blocks int64; Atim, Mtim, Ctim Timespec\n"),
		prepend(fs, "setDefaultMode", "simCompleteStat(st); return"),
		prepend(at, "Fstatat", "return syscall.Fstatat(dirfd, path, stat, flags)"),
		prepend("os/stat_wasip1.go", "fillFileStatFromSys", "defer simSetMode(fs)"),
		prepend(fs, "Chmod", "return Fchmodat(simWorkingDir, path, mode, 0)"),
		prepend(fs, "Fchmod", "return errnoErr(sim_fchmod(int32(fd), mode))"),
		prepend(at, "Fchmodat", "return syscall.Fchmodat(dirfd, path, mode, flags)"),
		prepend(fs, "Chown", "return simChown(Stat(path, new(Stat_t)), uid, gid)"),
		prepend(fs, "Lchown", "return simChown(Lstat(path, new(Stat_t)), uid, gid)"),
		prepend(fs, "Fchown", "return simChown(Fstat(fd, new(Stat_t)), uid, gid)"),
		prepend(at, "Fchownat", "return syscall.Fchownat(dirfd, path, uid, gid, flags)"),

		prepend(fs, "Dup", "var to int32; e := sim_dup(int32(fd), &to); return int(to), errnoErr(e)"),
		prepend(fs, "Dup2", "return errnoErr(sim_dup2(int32(fd), int32(newfd)))"),
		prepend(fs, "Pipe", "return Pipe2(fd, 0)"),
		prepend("os/pipe_wasm.go", "Pipe", "return simPipe()"),
		replace("os/file_unix.go", "flags&syscall.O_APPEND != 0", "flags&syscall.FDFLAG_APPEND != 0"),
		prepend(fs, "Rename", `if from == "" || to == "" { return ENOENT }`),
	}
	// WASI's port rejects an empty name with EINVAL.
	return append(all, prependAll(fs, `if path == "" { return ENOENT }`,
		"Stat", "Lstat", "Unlink", "Rmdir", "Truncate", "UtimesNano", "Link", "Symlink")...)
}

// processEdits give a process the page size, limits, signals, time zones and error texts of Linux.
func processEdits() []edit {
	const calls = "syscall/syscall_wasip1.go"
	return []edit{
		prepend("runtime/runtime.go", "syscall_Getpagesize", "return 4096"),
		prepend(calls, "Umask", "mask, simUmask = int(simUmask), uint32(mask)&0o777; return mask"),
		prepend(calls, "Getrlimit", "return simGetrlimit(which, lim)"),
		replace(calls, "RLIMIT_NOFILE = iota", "RLIMIT_NOFILE = 7"),
		replace(calls, "\tProcExit(128 + int32(signum))\n", "\treturn simKill(signum)\n"),
		replace(calls, "return e == ENOSYS\n", "return e == ENOSYS || e == ENOTSUP\n"),
		prepend(calls, "SysProcAttr", "Setsid, Setpgid, Setctty, Noctty, Foreground bool; Ctty, Pgid int; Pdeathsig Signal; "+
			"Chroot string; Credential *Credential; Cloneflags, Unshareflags uintptr; AmbientCaps []uintptr"),
		replace("syscall/tables_wasip1.go", "var errorstr = ", "var _ = "), // see errorTexts
		prepend("os/executable_wasm.go", "executable", `return "/" + runtime_args()[0], nil`),
		prepend("time/zoneinfo_wasip1.go", "initLocal", "simInitLocal()"),
	}
}

// socketEdits add what package net has on Linux besides dialing and listening.
func socketEdits() []edit {
	const file, calls = "net/file_wasip1.go", "syscall/net_wasip1.go"
	return []edit{
		replace("net/fd_fake.go", `= "fd_read"`, `= "read"`),
		replace("net/fd_fake.go", `= "fd_write"`, `= "write"`),
		replace("net/fd_fake.go", `netfd = newFD("tcp", d)`, `netfd = simNewFD(fd.net, d, fd.family, fd.sotype)`),
		prepend("net/net_fake.go", "validateResolvedAddr", "return nil"), // see simUnixNames
		prepend(file, "fileListener", "return simFileListener(f)"),
		prepend(file, "fileConn", "return simFileConn(f)"),
		prepend(file, "filePacketConn", "return simFilePacketConn(f)"),
		prepend(calls, "SetsockoptInt", "_, err := simSocketOption(fd, level, opt, 1, value); return err"),
		prepend(calls, "GetsockoptInt", "return simSocketOption(fd, level, opt, 0, 0)"),
		replace("syscall/net_fake.go", "\tIPV6_V6ONLY\n\tSO_ERROR\n", "\tIPV6_V6ONLY = 26\n\tSO_ERROR = 4\n"),
		replace("net/net_fake.go", `os.NewSyscallError("writeMsg", syscall.ENOTSUP)`, `syscall.SimUnsupported("control messages on a Unix socket")`),
		prepend("net/http/transport_default_wasm.go", "defaultTransportDialContext", "return dialer.DialContext"),
	}
}

// limitEdits report to the host what a program asks for in vain, and in which test.
func limitEdits() []edit {
	return []edit{
		prepend("syscall/syscall_wasip1.go", "StartProcess", "SimNeedsSubprocess(argv0)"),
		prepend("os/exec/lp_wasm.go", "lookPath", "syscall.SimNeedsSubprocess(file)"),
		replace("os/exec/lp_wasm.go", "\t\"errors\"\n", "\t\"errors\"; \"syscall\"\n"),
		prepend("syscall/net_wasip1.go", "Socket", `SimUnsupported("syscall.Socket")`),
		prepend("net/sockoptip_stub.go", "setIPv4MulticastLoopback", `return syscall.SimUnsupported("multicast")`),
		prepend("net/sockoptip_stub.go", "setIPv6MulticastLoopback", `return syscall.SimUnsupported("multicast")`),
		replace("runtime/mem_wasm.go", "\t\tif size < 0 {\n", "\t\tif size < 0 { simOutOfMemory()\n"),
		replace("runtime/slice.go", "\t\t// NOTE: Produce a 'len out of range' error", "\t\tsimHugeSlice(mem, overflow) // NOTE: Produce a 'len out of range' error"),
		extend("runtime/runtime2.go", "g", "simTestName uint32;"),
		replace("runtime/proc.go", "newg.parentGoid = callergp.goid", "newg.simTestName, newg.parentGoid = callergp.simTestName, callergp.goid"),
		replace("testing/testing.go", "t.runner = callerName(0)", "if t.parent != nil { simTestState(t.name, simTestRunning) }; t.runner = callerName(0)"),
		replace("testing/testing.go", "\tdstr := fmtDuration(t.duration)\n\tformat", "\tsimTestEnded(t.name, t.Failed(), t.Skipped()); dstr := fmtDuration(t.duration)\n\tformat"),
		prepend("testing/run_example_wasm.go", "runExample",
			"simTestState(eg.Name, simTestRunning); defer func() { simTestEnded(eg.Name, !ok, false) }()"),
	}
}

var (
	wasiErrno  = regexp.MustCompile(`(?m)^\t(E\w+) +Errno = \d+$`)
	linuxErrno = regexp.MustCompile(`(?m)^\t(E\w+) += Errno\(0x(\w+)\)$`)
	linuxText  = regexp.MustCompile(`(?m)^\t(\d+): +(".*"),$`)
)

// errorTexts returns a file of package syscall that gives WASI's error numbers the texts that Go has
// for Linux. Programs look for texts such as "connection refused".
func errorTexts(read func(name string) ([]byte, error)) ([]byte, error) {
	wasi, wasiErr := read("syscall/tables_wasip1.go")
	linux, linuxErr := read("syscall/zerrors_linux_amd64.go")
	table, _, _ := strings.Cut(string(linux), "var signals")
	byNumber, byName := map[string]string{}, map[string]string{}
	for _, m := range linuxText.FindAllStringSubmatch(table, -1) {
		byNumber[m[1]] = m[2]
	}
	for _, m := range linuxErrno.FindAllStringSubmatch(table, -1) {
		n, _ := strconv.ParseUint(m[2], 16, 32)
		byName[m[1]] = byNumber[fmt.Sprint(n)]
	}
	file := []byte("package syscall\n\nvar errorstr = [...]string{\n")
	for _, m := range wasiErrno.FindAllStringSubmatch(string(wasi), -1) {
		file = fmt.Appendf(file, "\t%s: %s,\n", m[1], cmp.Or(byName[m[1]], `""`))
	}
	return append(file, "}\n"...), cmp.Or(wasiErr, linuxErr)
}
