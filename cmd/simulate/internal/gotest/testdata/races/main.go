// Command races has a data race that only a restart reaches.
package main

import (
	"os"
	"time"
)

var recovered int

func main() {
	if os.Mkdir("started", 0o755) != nil {
		go func() { recovered++ }()
	}
	time.Sleep(time.Millisecond)
	println(recovered)
	time.Sleep(time.Hour)
}

func double(n int) int { return 2 * n }
