package realrun

import (
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"

	"simulacrum/internal/host/hostspeed"
)

// cores divides the machine into one core for the nodes, and the others for this process. A nil
// *cores leaves the choice to the kernel.
type cores struct{ all, reserved, others unix.CPUSet }

func reserveCore() (*cores, error) {
	c := &cores{}
	if err := unix.SchedGetaffinity(0, &c.all); err != nil {
		return nil, err
	}
	c.reserved, c.others = hostspeed.FirstCore(c.all), c.all
	if c.all.Count() > 1 {
		for i, word := range c.reserved {
			c.others[i] &^= word
		}
	}
	confineThreads(&c.others)
	return c, nil
}

func confineThreads(to *unix.CPUSet) {
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name())
		_ = unix.SchedSetaffinity(id, to) // the thread may have ended
	}
}

// onReserved calls start on the reserved core, which the processes that it starts inherit.
func (c *cores) onReserved(start func()) {
	if c != nil {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		must(unix.SchedSetaffinity(0, &c.reserved))
		defer func() { must(unix.SchedSetaffinity(0, &c.others)) }()
	}
	start()
}

func (c *cores) release() {
	if c != nil {
		confineThreads(&c.all)
	}
}
