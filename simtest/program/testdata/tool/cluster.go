package main

import (
	"bufio"
	"cmp"
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

// cluster prints its arguments, takes a while to start, and then serves nothing but absent keys.
func cluster(flags *flag.FlagSet, args []string) {
	join := flags.String("join", "", "exit unless this address accepts a connection")
	refusal := flags.String("refusal", "", "the message of that exit, in place of the error")
	delay := flags.Duration("delay", 0, "begin after this time")
	listen := flags.Duration("listen", 0, "listen after this time")
	healthy := flags.Duration("healthy", 0, "answer with status 503 until this time, and then write a line")
	flags.Parse(args)
	fmt.Printf("started with %q and ROLE=%s\n", flags.Args(), os.Getenv("ROLE"))
	time.Sleep(*delay)
	if *join != "" {
		if _, err := net.Dial("tcp", *join); err != nil {
			log.Fatal(cmp.Or(*refusal, err.Error()))
		}
	}
	start := time.Now()
	time.AfterFunc(*healthy, func() { fmt.Println("healthy now") })
	time.Sleep(*listen)
	serve(func(method, _, _ string) (int, string) {
		if time.Since(start) < *healthy || method != "GET" {
			return 503, ""
		}
		return 200, ""
	})
}

// redisServer is a store in memory that speaks Redis's protocol. It refuses every third write.
func redisServer(flags *flag.FlagSet, args []string) {
	stale := flags.Bool("stale", false, "acknowledge those writes, without making them")
	silent := flags.Bool("silent", false, "never answer those writes")
	notFound := flags.Bool("not-found", false, "answer a read of an absent key with an error")
	flags.Parse(args)
	var mu sync.Mutex
	values, writes := map[string]string{}, 0
	answer := func(command []string) string {
		mu.Lock()
		defer mu.Unlock()
		old, found := values[command[1]]
		isSwap := len(command) == 5 && command[3] == "IF EQUAL"
		switch {
		case command[0] == "GET" && found:
			return fmt.Sprintf("$%d\r\n%s\r\n", len(old), old)
		case command[0] == "GET" && *notFound && command[1] != "ready":
			return "-NOTFOUND no such key\r\n"
		case command[0] == "GET", isSwap && old != command[4]:
			return "$-1\r\n"
		}
		writes++
		switch {
		case writes%3 != 0:
			values[command[1]] = command[2]
		case *silent:
			return ""
		case !*stale:
			return "-TRYAGAIN busy\r\n"
		}
		return "+OK\r\n"
	}
	for listener := valueOf(net.Listen("tcp", ":8080")); ; {
		conn := valueOf(listener.Accept())
		go func() {
			defer conn.Close()
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				var n int
				fmt.Sscanf(lines.Text(), "*%d", &n)
				var command []string
				for len(command) < n && lines.Scan() {
					if !strings.HasPrefix(lines.Text(), "$") {
						command = append(command, lines.Text())
					}
				}
				fmt.Fprint(conn, answer(command))
			}
		}()
	}
}
