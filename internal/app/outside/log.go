package outside

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"simulacrum/internal/base/textfile"
)

// header begins every log.
const header = "# outside.log, format 1"

// maxLine is the longest line that is read: bytes take up to four characters each, and one input has at most 64 KiB of them.
const maxLine = 1 << 20

// Log is a log that is being written. Each line is there before the simulation takes the input, so that a crash of the simulator can be
// replayed as well.
type Log struct {
	f *os.File
	w *bufio.Writer
}

// Create makes a new log. Only its owner may read it: it has statements and their values in clear.
func Create(name string) (*Log, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, err
	}
	l := &Log{f: f, w: bufio.NewWriter(f)}
	fmt.Fprintln(l.w, header)
	return l, l.w.Flush()
}

// Add writes the inputs of one moment.
func (l *Log) Add(inputs []Input) error {
	for i := range inputs {
		l.w.WriteString(inputs[i].String())
		l.w.WriteByte('\n')
	}
	return l.w.Flush()
}

// Close ends the log.
func (l *Log) Close() error { return errors.Join(l.w.Flush(), l.f.Close()) }

// Read reads a whole log. A last line that was cut off, by a crash or a full disk, is left out.
func Read(name string) ([]Input, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return read(f, name)
}

func read(r io.Reader, name string) ([]Input, error) {
	in := bufio.NewReaderSize(textfile.NewReader(r), 64<<10)
	var all []Input
	for n := 1; ; n++ {
		line, err := in.ReadString('\n')
		if errors.Is(err, io.EOF) {
			if n == 1 {
				return nil, fmt.Errorf("%s is empty: it should begin with %q", name, header)
			}
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		if len(line) > maxLine {
			return nil, fmt.Errorf("%s:%d: a line of %d bytes is longer than the %d that an input takes", name, n, len(line), maxLine)
		}
		line = strings.TrimRight(line, "\r\n")
		if n == 1 {
			if line != header {
				return nil, fmt.Errorf("%s:1: this is no record of a session: its first line should be %q", name, header)
			}
			continue
		}
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		i, err := Parse(line)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", name, n, err)
		}
		if k := len(all); k > 0 && all[k-1].At > i.At {
			return nil, fmt.Errorf("%s:%d: T+%s comes after T+%s: inputs stand in the order of their times", name, n, i.At, all[k-1].At)
		}
		all = append(all, i)
	}
}
