package main

import (
	"flag"
	"fmt"
	"io"
	"net"
)

// proxy prints its arguments, and forwards each connection to the address in the first.
func proxy(_ *flag.FlagSet, args []string) {
	fmt.Println("proxy", args, must(net.LookupHost("front")))
	l := must(net.Listen("tcp", ":9090"))
	for {
		client := must(l.Accept())
		go func() {
			defer client.Close()
			server, err := net.Dial("tcp", args[0])
			if err != nil {
				return
			}
			go func() {
				io.Copy(server, client)
				server.Close()
			}()
			io.Copy(client, server)
		}()
	}
}
