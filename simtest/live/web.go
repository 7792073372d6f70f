package live

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/replica"
	"simulacrum/nemesis"
	"simulacrum/simtest/internal/webui"
)

// State is what the live page shows.
type State struct {
	Time    string        `json:"time"` // virtual, since T+0
	Kept    float64       `json:"kept"` // percent of the wall clock's time that the simulation kept up with
	Clients int           `json:"clients"`
	Regions []RegionState `json:"regions"`
	Faults  []FaultState  `json:"faults"`
	// RoundTrips are those between regions, as the network has them without faults.
	RoundTrips []RoundTrip `json:"round_trips"`
	// Cuts is how many connections were cut at a commit, and Cut the last of them.
	Cuts int       `json:"cuts"`
	Cut  *CutState `json:"cut,omitempty"`
}

// CutState is a commit at which the connection of a program was cut.
type CutState struct {
	Done       bool     `json:"done"` // it had taken effect, and its answer was lost
	Statements []string `json:"statements"`
}

// RegionState is a region with its nodes.
type RegionState struct {
	Name  string      `json:"name"`
	URL   string      `json:"url"`
	Nodes []NodeState `json:"nodes"`
}

// NodeState is one node.
type NodeState struct {
	Name     string `json:"name"`
	Zone     string `json:"zone"`
	State    string `json:"state"` // up, down, paused
	URL      string `json:"url"`
	Leases   int    `json:"leases"`
	Replicas int    `json:"replicas"`
	// Faults are the kinds that act on it now.
	Faults []string `json:"faults,omitempty"`
}

// FaultState is a fault that was asked for.
type FaultState struct {
	Text   string `json:"text"`
	Active bool   `json:"active"`
	Began  string `json:"began,omitempty"` // virtual time; "": it waits for its commit
}

// RoundTrip is the least and the greatest time from one region to another and back, in milliseconds.
type RoundTrip struct {
	A   string  `json:"a"`
	B   string  `json:"b"`
	Min float64 `json:"min"`
	Max float64 `json:"max"`
}

// State looks at the cluster between two steps.
func (s *Session) State() (*State, error) {
	st := &State{}
	err := s.between(func() { s.look(st) })
	if err != nil {
		return nil, err
	}
	for i := range st.Regions {
		r := &st.Regions[i]
		r.URL = s.url(r.Name, "")
		for k := range r.Nodes {
			r.Nodes[k].URL = s.url("", r.Nodes[k].Name)
		}
	}
	s.mu.Lock()
	st.Clients = len(s.conns)
	s.mu.Unlock()
	return st, nil
}

func (s *Session) look(st *State) {
	now := time.Duration(s.v.Now())
	st.Time = fmt.Sprintf("T+%.1fs", now.Seconds())
	if s.clock != nil {
		st.Kept = s.clock.kept(now)
	}
	for _, n := range s.v.Cluster().Nodes() {
		if !n.Joined() {
			continue
		}
		p := n.Place()
		if k := len(st.Regions); k == 0 || st.Regions[k-1].Name != p.Region {
			st.Regions = append(st.Regions, RegionState{Name: p.Region})
		}
		x := NodeState{Name: n.Name(), Zone: p.Zone, State: "up"}
		switch {
		case n.Server() == nil:
			x.State = "down"
		case n.Paused():
			x.State = "paused"
		default:
			x.Leases = len(s.v.Cluster().Leases(n.Name()))
			n.Server().VisitReplicas(func(*replica.Replica) bool { x.Replicas++; return true })
		}
		for _, f := range s.v.Faults() {
			isActive := f.Done > 0 && (f.End >= now || f.Fault.Kind == nemesis.ClockStep)
			if kind := f.Fault.Kind.String(); isActive && slices.Contains(f.Fault.Targets(s.resolved.Topology), x.Name) && !slices.Contains(x.Faults, kind) {
				x.Faults = append(x.Faults, kind)
			}
		}
		r := &st.Regions[len(st.Regions)-1]
		r.Nodes = append(r.Nodes, x)
	}
	st.Cuts = s.v.Cuts()
	if c := s.v.Cut(); c != nil {
		st.Cut = &CutState{Done: c.Done, Statements: c.Statements}
	}
	for _, f := range s.v.Faults() {
		st.Faults = append(st.Faults, FaultState{Text: withoutTime(f.Fault.Unmarked()), Active: f.Done > 0 && f.End >= now, Began: fmt.Sprintf("T+%.1fs", f.Start.Seconds())})
	}
	if cut := s.v.Cutting(); cut != "" {
		st.Faults = append(st.Faults, FaultState{Text: cut, Active: true})
	}
	for _, r := range s.resolved.RoundTrips() {
		if r.A != r.B {
			st.RoundTrips = append(st.RoundTrips, RoundTrip{A: r.A, B: r.B, Min: r.Min.Seconds() * 1000, Max: r.Max.Seconds() * 1000})
		}
	}
}

// withoutTime prints a fault as a person asks for it.
func withoutTime(f nemesis.Fault) string {
	text := f.String()
	if rest, ok := strings.CutPrefix(text, "at "); ok {
		_, text, _ = strings.Cut(rest, " ")
	}
	return text
}

// Serve serves the live page and its HTTP interface on a port of the loopback interface; 0 is any free one.
//
//	GET  /         the page
//	GET  /state    State as JSON
//	GET  /events   the same, again and again, as server-sent events
//	GET  /activity the page's charts, ranges and statements as JSON
//	GET /metrics   the metrics of all nodes, in Prometheus's format
//	POST /fault    the body is a fault: crash region:us-east for 20s
//	POST /heal     all faults end
//	POST /end      the session ends, and the response is its verdict; see EndRequests
func (s *Session) Serve(port int) (url string, err error) {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", webui.Page(pageHTML, "", pageJS))
	mux.HandleFunc("GET /activity", s.serveActivity)
	mux.HandleFunc("GET /state", func(w http.ResponseWriter, _ *http.Request) {
		st, err := s.State()
		if err != nil {
			http.Error(w, err.Error(), http.StatusGone)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(st)
	})
	mux.HandleFunc("GET /metrics", s.serveMetrics)
	mux.HandleFunc("GET /events", s.events)
	mux.HandleFunc("POST /fault", func(w http.ResponseWriter, r *http.Request) {
		b, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 64<<10))
		if err == nil {
			err = s.Fault(strings.TrimSpace(string(b)))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
	mux.HandleFunc("POST /heal", func(http.ResponseWriter, *http.Request) { s.Heal() })
	mux.HandleFunc("POST /end", s.serveEnd)
	web, url, err := webui.Serve(port, mux)
	if err != nil {
		return "", err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.web = web
	return url, nil
}

// EndRequests receives a function when the page asks to end the session. The receiver must stop the session,
// and call that with the verdict. It returns once the page has it.
func (s *Session) EndRequests() <-chan func(verdict string) { return s.endRequests }

func (s *Session) serveEnd(w http.ResponseWriter, _ *http.Request) {
	s.mu.Lock()
	web := s.web
	verdict, written := make(chan string), make(chan struct{})
	select {
	case s.endRequests <- func(text string) { verdict <- text; <-written; web.Close() }:
		s.web = nil // Stop must leave the server open for this response
		s.mu.Unlock()
	default:
		s.mu.Unlock()
		http.Error(w, "Only the program that has started this session can end it.", http.StatusConflict)
		return
	}
	defer close(written)
	text := <-verdict
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(text)))
	io.WriteString(w, text)
	_ = http.NewResponseController(w).Flush() // the page may have been closed
}

func (s *Session) events(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	for {
		st, err := s.State()
		if err != nil {
			return
		}
		b, err := json.Marshal(st)
		if err != nil {
			return
		}
		if _, err := fmt.Fprintf(w, "data: %s\n\n", b); err != nil {
			return
		}
		if f, ok := w.(http.Flusher); ok {
			f.Flush()
		}
		select {
		case <-r.Context().Done():
			return
		case <-s.done:
			return
		case <-time.After(250 * time.Millisecond):
		}
	}
}
