// Command store is a key-value store over HTTP that keeps its data in a file. It knows nothing of the simulator, which finds what is
// wrong with it: see docs/go-programs.md.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
)

type store struct {
	mu     sync.Mutex
	values map[string]string
}

func main() {
	s := &store{values: map[string]string{}}
	if text, err := os.ReadFile("store.json"); err == nil {
		json.Unmarshal(text, &s.values)
	}
	log.Printf("%d keys", len(s.values))
	http.HandleFunc("GET /{key}", s.get)
	http.HandleFunc("PUT /{key}", s.put)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func (s *store) get(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v, ok := s.values[r.PathValue("key")]; ok {
		fmt.Fprint(w, v)
	} else {
		http.NotFound(w, r)
	}
}

func (s *store) put(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.values[r.PathValue("key")] = string(value)
	text, _ := json.Marshal(s.values)
	if err = os.WriteFile("store.json.new", text, 0o644); err == nil {
		err = os.Rename("store.json.new", "store.json")
	}
	if err != nil {
		log.Fatal(err)
	}
}
