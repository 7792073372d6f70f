// Command handler is an HTTP server that discards its error log, and whose handler panics.
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

func brokenHandler(http.ResponseWriter, *http.Request) { panic("no such tenant") }

func main() {
	s := &http.Server{Addr: ":8080", Handler: http.HandlerFunc(brokenHandler), ErrorLog: log.New(io.Discard, "", 0)}
	if len(os.Args) > 1 && os.Args[1] == "http2" {
		serveOwnHTTP2Request(s)
	}
	log.Fatal(s.ListenAndServe())
}

// serveOwnHTTP2Request makes the server speak only HTTP/2, and sends it a request.
func serveOwnHTTP2Request(s *http.Server) {
	s.Protocols = new(http.Protocols)
	s.Protocols.SetUnencryptedHTTP2(true)
	client := &http.Client{Transport: &http.Transport{Protocols: s.Protocols}}
	time.AfterFunc(100*time.Millisecond, func() { client.Get("http://127.0.0.1:8080/") })
}
