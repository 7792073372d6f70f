package storage

import "time"

// LogTimes records how long the write-ahead log waits for the disk. A round writes the queued records
// and syncs them. Write stalls for compaction do not count.
type LogTimes struct {
	Rounds  int64         // that have completed
	Total   time.Duration // of the completed rounds
	Last    time.Duration // of the last completed round
	Pending time.Duration // of the round in progress, or 0
}

// LogTimes returns the times since Open.
func (e *Engine) LogTimes() LogTimes {
	timer := &e.wal.timer
	times := timer.completed
	if timer.running {
		times.Pending = e.env.Mono() - timer.began
	}
	return times
}

// roundTimer measures the rounds of the log task.
type roundTimer struct {
	completed LogTimes
	running   bool
	began     time.Duration // Mono
}

func (t *roundTimer) start(now time.Duration) {
	t.running = true
	t.began = now
}

func (t *roundTimer) stop(now time.Duration) {
	t.running = false
	t.completed.Rounds++
	t.completed.Last = now - t.began
	t.completed.Total += t.completed.Last
}
