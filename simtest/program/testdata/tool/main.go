// Command tool is the programs of the tests, in one so that one is compiled: a store, a set with bugs, a client of the set, a reader of mapped memory, and an endless loop.
package main

import (
	"flag"
	"os"
)

func main() {
	flags := flag.NewFlagSet(os.Args[1], flag.ExitOnError)
	map[string]func(*flag.FlagSet, []string){"store": store, "set": set, "adder": adder, "spin": spin, "mapped": mapped, "mapped-store": mappedStore, "machine": machine, "fail": fail, "keep-alive": keepAlive, "network": network, "cluster": cluster, "redis": redisServer,
		"defect": defect, "race": race, "terminate": terminate, "asserts": asserts, "posix": posix, "needs": needs, "proxy": proxy, "sql": sqlStore, "calls": calls, "checkpoint": checkpoint}[os.Args[1]](flags, os.Args[2:])
}

func spin(*flag.FlagSet, []string) {
	for {
	}
}
