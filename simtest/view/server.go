package view

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/webui"
	"simulacrum/simtest/run"
)

var (
	//go:embed assets/page.html
	pageHTML string
	//go:embed assets/page.css
	pageCSS string
	//go:embed assets/timeline.js
	timelineJS string
	//go:embed assets/traffic.js
	trafficJS string
	//go:embed assets/panels.js
	panelsJS string
	//go:embed assets/futures.js
	futuresJS string
	//go:embed assets/page.js
	pageJS string
)

const (
	// maxSessions is the number of runs that stay in memory. Others are executed again when opened.
	maxSessions = 2
	// maxRequestBytes limits the body of a request, and so the input of the SQL prompt.
	maxRequestBytes = 1 << 20
)

// server serves a stored run and its forks.
type server struct {
	Command
	forkFolder string
	// warning is set if the replay differs from the stored run.
	warning    string
	processors chan struct{} // limits the forks that execute at once
	pending    atomic.Int64  // counts the forks that have no verdict yet

	mu      sync.Mutex
	futures []future // by ID

	sessionsMu sync.Mutex
	sessions   []*session // the most recently used one last
}

// newServer records the run of a request. The caller must call close.
func newServer(c Command, q run.Request, forkFolder string) (*server, error) {
	if c.Attach == nil {
		c.Attach = func(*harness.Run) Database { return nil }
	}
	s := &server{Command: c, forkFolder: forkFolder, processors: make(chan struct{}, runtime.GOMAXPROCS(0)), futures: []future{{request: q}}}
	stored, err := s.session(0)
	if err != nil {
		return nil, err
	}
	s.futures[0] = newFuture(q, stored.rec.result, stored.rec.timeOf)
	s.loadForks()
	return s, nil
}

func (s *server) close() {
	s.sessionsMu.Lock()
	defer s.sessionsMu.Unlock()
	for _, open := range s.sessions {
		open.close()
	}
}

func (s *server) allFutures() []future {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.futures)
}

// session returns the session of a future, and records its run if it is not open.
func (s *server) session(id int) (*session, error) {
	s.sessionsMu.Lock()
	defer s.sessionsMu.Unlock()
	if i := slices.IndexFunc(s.sessions, func(open *session) bool { return open.id == id }); i >= 0 {
		open := s.sessions[i]
		s.sessions = append(slices.Delete(s.sessions, i, i+1), open)
		return open, nil
	}
	futures := s.allFutures()
	if id < 0 || id >= len(futures) {
		return nil, badRequest("there is no fork %d", id)
	}
	setup, _, err := s.Runner.Prepare(futures[id].request)
	if err != nil {
		return nil, err
	}
	if len(s.sessions) == maxSessions {
		s.sessions[0].close()
		s.sessions = slices.Delete(s.sessions, 0, 1)
	}
	rec, err := record(futures[id].request, setup, s.Attach)
	if err != nil {
		return nil, err
	}
	open := &session{id: id, rec: rec, replays: newReplayPool(rec, s.Attach)}
	s.sessions = append(s.sessions, open)
	return open, nil
}

// storyQuery has the arguments of harness.Outcome.Story.
type storyQuery struct {
	Of     string `json:"of"`
	Before uint64 `json:"before"`
}

// routes returns the page and its private interface.
func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", webui.Page(pageHTML, pageCSS, timelineJS+trafficJS+panelsJS+futuresJS+pageJS))
	route(s, mux, "overview", func(_ context.Context, open *session, _ struct{}) (overview, error) {
		v := open.rec.overview()
		if s.warning != "" {
			v.Warnings = append([]string{s.warning}, v.Warnings...)
		}
		return v, nil
	})
	route(s, mux, "moment", func(_ context.Context, open *session, q momentQuery) (moment, error) { return open.rec.moment(q), nil })
	route(s, mux, "causes", func(_ context.Context, open *session, q causesQuery) (chain, error) { return open.rec.causes(q) })
	route(s, mux, "state", func(ctx context.Context, open *session, q stateQuery) (state, error) { return open.state(ctx, q) })
	route(s, mux, "sql", func(ctx context.Context, open *session, q sqlQuery) (sqlResult, error) {
		return open.executeSQL(ctx, q)
	})
	route(s, mux, "story", func(_ context.Context, open *session, q storyQuery) (*report.Timeline, error) {
		story, err := open.rec.outcome.Story(q.Of, q.Before)
		if err != nil {
			return nil, err
		}
		return story.Short(), nil
	})
	route(s, mux, "futures", func(context.Context, *session, struct{}) ([]future, error) { return s.allFutures(), nil })
	route(s, mux, "pending", func(context.Context, *session, struct{}) (int64, error) { return s.pending.Load(), nil })
	route(s, mux, "fork", s.fork)
	return mux
}

// route serves POST /runs/ID/NAME with JSON in both directions. Queries use POST too, because
// browsers name the origin of every POST and the guard can then refuse foreign pages.
func route[Query, Result any](s *server, mux *http.ServeMux, name string, handle func(context.Context, *session, Query) (Result, error)) {
	serve := func(w http.ResponseWriter, r *http.Request) (result Result, err error) {
		var q Query
		id, err := strconv.Atoi(r.PathValue("id"))
		if err == nil {
			err = json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBytes)).Decode(&q)
		}
		if err != nil {
			return result, badRequest("%v: send the number of a run, and at most %d bytes of JSON", err, maxRequestBytes)
		}
		open, err := s.session(id)
		if err != nil {
			return result, err
		}
		return handle(r.Context(), open, q)
	}
	mux.HandleFunc("POST /runs/{id}/"+name, func(w http.ResponseWriter, r *http.Request) {
		var usage *run.UsageError
		switch result, err := serve(w, r); {
		case errors.As(err, &usage):
			http.Error(w, err.Error(), http.StatusBadRequest)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			w.Header().Set("Content-Type", "application/json")
			json.NewEncoder(w).Encode(result)
		}
	})
}

func badRequest(format string, args ...any) error {
	return &run.UsageError{What: fmt.Sprintf(format, args...)}
}
