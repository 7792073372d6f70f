package hostspeed

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"simulacrum/internal/cputime"
)

// Cost is what one operation takes.
type Cost struct {
	Median time.Duration // of wall time
	CPU    time.Duration // the mean, over all threads of this process
}

// Host is the measurements of a machine.
type Host struct {
	RoundTrip Cost // of a small message over TCP, which takes two writes and two reads
	Sync      Cost // of a small append, in the temporary folder
	Work      Cost // of sorting and hashing a fixed list of keys
}

// referenceWork is Host.Work.CPU on the core for which sim.MeasuredPriceTable holds.
const referenceWork = 8400 * time.Microsecond

// Speed returns the speed of a core relative to that of sim.MeasuredPriceTable.
func (h Host) Speed() float64 { return float64(referenceWork) / float64(max(h.Work.CPU, 1)) }

// sampleTime is how long each operation is repeated.
const sampleTime = time.Second

// Measure takes three seconds. The process should do nothing else meanwhile.
func Measure() (h Host, err error) {
	var errs [3]error
	h.RoundTrip, errs[0] = roundTrip()
	h.Sync, errs[1] = appendAndSync()
	h.Work, errs[2] = compute()
	return h, errors.Join(errs[:]...)
}

func sample(op func() error) (Cost, error) {
	var times []time.Duration
	used := cputime.Used()
	for end := time.Now().Add(sampleTime); len(times) == 0 || time.Now().Before(end); {
		began := time.Now()
		if err := op(); err != nil {
			return Cost{}, err
		}
		times = append(times, time.Since(began))
	}
	used = cputime.Used() - used
	slices.Sort(times)
	return Cost{Median: times[len(times)/2], CPU: used / time.Duration(len(times))}, nil
}

func roundTrip() (Cost, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return Cost{}, err
	}
	defer l.Close()
	go func() {
		if c, err := l.Accept(); err == nil {
			defer c.Close()
			_, _ = io.Copy(struct{ io.Writer }{c}, struct{ io.Reader }{c}) // the wrappers prevent splice
		}
	}()
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return Cost{}, err
	}
	defer c.Close()
	message := make([]byte, 200)
	return sample(func() error {
		_, writeErr := c.Write(message)
		_, readErr := io.ReadFull(c, message)
		return errors.Join(writeErr, readErr)
	})
}

func appendAndSync() (Cost, error) {
	f, err := os.CreateTemp("", "simulate-sync-")
	if err != nil {
		return Cost{}, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	record := make([]byte, 1000)
	return sample(func() error {
		_, err := f.Write(record)
		return errors.Join(err, f.Sync())
	})
}

// compute allocates nothing, so that the state of the garbage collector does not matter.
func compute() (Cost, error) {
	keys, counts := make([]string, 20_000), map[string]int{}
	for i := range keys {
		keys[i] = fmt.Sprint("key ", i*7919%len(keys))
	}
	sorted := make([]string, len(keys))
	return sample(func() error {
		copy(sorted, keys)
		slices.Sort(sorted)
		for _, key := range sorted {
			counts[key]++
		}
		return nil
	})
}
