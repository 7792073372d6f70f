package hostspeed

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"time"

	"simulacrum/internal/host/cputime"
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
}

// sampleTime is how long each operation is repeated.
const sampleTime = time.Second

// Measure takes two seconds. The process should do nothing else meanwhile.
func Measure() (h Host, err error) {
	var errs [2]error
	h.RoundTrip, errs[0] = roundTrip()
	h.Sync, errs[1] = appendAndSync()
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
