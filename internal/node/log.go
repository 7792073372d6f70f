package node

import (
	"fmt"
	"sync"
	"time"
)

// logInterval is the least time between two lines of one kind that strangers or retries can cause.
const logInterval = 10 * time.Second

type logger struct {
	print func(line string)

	mu   sync.Mutex
	last map[string]time.Time // by format
}

func (l *logger) printf(format string, args ...any) { l.print(fmt.Sprintf(format, args...)) }

// limited logs a line, unless one of the same format was logged within logInterval.
func (l *logger) limited(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.last == nil {
		l.last = map[string]time.Time{}
	}
	if time.Since(l.last[format]) >= logInterval {
		l.last[format] = time.Now()
		l.printf(format, args...)
	}
}
