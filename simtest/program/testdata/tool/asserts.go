package main

import (
	"flag"
	"fmt"
	"os"
	"time"
)

// asserts writes its arguments where the Antithesis SDK writes its events.
func asserts(_ *flag.FlagSet, args []string) {
	f := must(os.OpenFile(os.Getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644))
	for _, event := range args {
		f.WriteString(event)
		fmt.Fprintln(f)
	}
	time.Sleep(time.Hour)
}
