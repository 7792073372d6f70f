// Command handler is an HTTP server that discards its error log, and whose handler panics.
package main

import (
	"io"
	"log"
	"net/http"
)

func brokenHandler(http.ResponseWriter, *http.Request) { panic("no such tenant") }

func main() {
	s := &http.Server{Addr: ":8080", Handler: http.HandlerFunc(brokenHandler), ErrorLog: log.New(io.Discard, "", 0)}
	log.Fatal(s.ListenAndServe())
}
