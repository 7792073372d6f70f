package portable

import "syscall"

// MakeQueue creates a named pipe.
func MakeQueue() error { return syscall.Mkfifo("queue", 0o600) }

func alignment() int { return 8 }
