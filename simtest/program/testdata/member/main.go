// Command member answers an operator's requests, and logs them. With the argument "calls" it is the
// operator's own program.
package main

import (
	"fmt"
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	name := os.Args[1]
	log.Println("started with", os.Args[1:])
	members := "n1=11 n2=22 n3=33"
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, members) })
	http.HandleFunc("GET /name", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, name) })
	http.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "a 1 same\nb 1 other\nb 2 %s\n", name) })
	http.HandleFunc("POST /remove/33", func(w http.ResponseWriter, _ *http.Request) {
		if members == "" {
			http.Error(w, "no such member", http.StatusNotFound)
			return
		}
		members = ""
		http.Error(w, "timed out", http.StatusGatewayTimeout)
	})
	http.HandleFunc("POST /sleep/{duration}", func(_ http.ResponseWriter, q *http.Request) {
		d, _ := time.ParseDuration(q.PathValue("duration"))
		time.Sleep(d)
	})
	http.HandleFunc("/", func(_ http.ResponseWriter, q *http.Request) { log.Println(q.Method, q.URL.Path) })
	log.Fatal(http.ListenAndServe(":8080", nil))
}
