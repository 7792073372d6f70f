package guest

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// memoryKB is the memory that the kernel's files report: the size of a guest's address space.
const memoryKB = 4 << 20

// kernelFiles returns the files of /proc and /sys with which libraries size their pools and caches. They
// describe a machine with cgroups of version 2 and without quotas.
func (g *guest) kernelFiles() map[string]string {
	processors := max(g.machine.Processors, 1)
	var cpuinfo strings.Builder
	for i := range processors {
		fmt.Fprintf(&cpuinfo, "processor\t: %d\nvendor_id\t: Simulated\nmodel name\t: Simulated processor\ncpu MHz\t\t: 2000.000\n"+
			"physical id\t: 0\nsiblings\t: %[2]d\ncore id\t\t: %[1]d\ncpu cores\t: %[2]d\n\n", i, processors)
	}
	cpus := "0\n"
	if processors > 1 {
		cpus = fmt.Sprintf("0-%d\n", processors-1)
	}
	free := memoryKB - g.memory>>10
	return map[string]string{
		"/proc/cpuinfo": cpuinfo.String(),
		"/proc/meminfo": fmt.Sprintf("MemTotal:       %8d kB\nMemFree:        %8d kB\nMemAvailable:   %8[2]d kB\n", memoryKB, free) +
			"Buffers:               0 kB\nCached:                0 kB\nSwapTotal:             0 kB\nSwapFree:              0 kB\n",
		"/proc/self/cgroup": "0::/\n",
		"/proc/self/mountinfo": "20 1 8:1 / / rw,relatime - ext4 /dev/sda1 rw\n" +
			"21 20 0:20 / /proc rw,nosuid,nodev,noexec,relatime - proc proc rw\n" +
			"22 20 0:21 / /sys rw,nosuid,nodev,noexec,relatime - sysfs sysfs rw\n" +
			"23 22 0:22 / /sys/fs/cgroup rw,nosuid,nodev,noexec,relatime - cgroup2 cgroup2 rw\n",
		"/proc/sys/kernel/hostname":            g.env.Name() + "\n",
		"/proc/sys/net/core/somaxconn":         fmt.Sprintln(backlog),
		"/sys/devices/system/cpu/online":       cpus,
		"/sys/devices/system/cpu/possible":     cpus,
		"/sys/devices/system/cpu/present":      cpus,
		"/sys/fs/cgroup/cgroup.controllers":    "cpuset cpu memory\n",
		"/sys/fs/cgroup/cpu.max":               "max 100000\n",
		"/sys/fs/cgroup/cpuset.cpus.effective": cpus,
		"/sys/fs/cgroup/memory.max":            "max\n",
	}
}

// isKernelPath reports whether a resolved name is /proc or /sys, or below one of them.
func isKernelPath(name string) bool {
	top, _, _ := strings.Cut(strings.TrimPrefix(name, "/"), "/")
	return top == "proc" || top == "sys"
}

// kernelFile returns one of the kernel's files, or nil.
func (g *guest) kernelFile(name string) *content {
	if !isKernelPath(name) {
		return nil
	}
	if text, ok := g.kernelFiles()[name]; ok {
		return &content{data: []byte(text), readOnly: true}
	}
	return nil
}

// kernelNames returns the entries of one of the kernel's directories, or nil.
func (g *guest) kernelNames(dir string) (names []string) {
	if !isKernelPath(dir) {
		return nil
	}
	for _, file := range slices.Sorted(maps.Keys(g.kernelFiles())) {
		if below, ok := strings.CutPrefix(file, dir+"/"); ok {
			name, _, _ := strings.Cut(below, "/")
			names = append(names, name)
		}
	}
	return slices.Compact(names)
}

// reportKernelFile reports a limit if the resolution of a name has reached a file of /proc or /sys that
// is not simulated. rest is the remainder of the name.
func (g *guest) reportKernelFile(n entry, rest string) {
	if n.exists() || !isKernelPath(n.path) {
		return
	}
	// The folders of cgroups of version 1 are missing on a real machine with version 2 as well.
	isVersion1 := path.Dir(n.path) == "/sys/fs/cgroup" && !strings.Contains(path.Base(n.path), ".")
	if !isVersion1 {
		name := path.Join(n.path, rest)
		g.reportLimit(LimitKernelFile, name[:min(len(name), maxLimitDetail)])
	}
}
