//go:build unix

package exec

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	"simulacrum/internal/app/suite"
	"simulacrum/scenarios/outside"
)

// A client cannot distinguish a held statement from a slow machine. So the suites of these tests,
// which are child processes, ask the test process whether their run is holding a connection.

// holdsVariable has the URL at which the test process answers.
const holdsVariable = "EXEC_TEST_HOLDS"

// suiteSleep is the time for which the suites pretend to sleep between two requests: they are not
// told of a hold with a shorter limit. Triage relies on such holds to recognize a sleep.
const suiteSleep = 100 * time.Millisecond

// serveHolds answers isHolding for all runs of this process, until stop is called.
func serveHolds() (stop func()) {
	var runs sync.Map // from the port of a database to its method Holding
	observeRun = func(db suite.Target, faults []outside.FaultSpec) (done func()) {
		if slices.ContainsFunc(faults, func(f outside.FaultSpec) bool { return f.Hold.Limit > 0 && f.Hold.Limit < suiteSleep }) {
			return func() {}
		}
		address, err := url.Parse(db.URL())
		if err != nil {
			panic(err)
		}
		runs.Store(address.Port(), db.Holding)
		return func() { runs.Delete(address.Port()) }
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		holding, found := runs.Load(r.FormValue("port"))
		fmt.Fprint(w, found && holding.(func() bool)())
	}))
	os.Setenv(holdsVariable, server.URL)
	return server.Close
}

// isHolding reports whether the run that has started this process is holding a connection.
func isHolding() (holding bool, err error) {
	response, err := http.Get(os.Getenv(holdsVariable) + "?port=" + os.Getenv("PGPORT"))
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&holding)
	return holding, err
}

// awaitHold waits until a connection is held or ended is closed, and reports whether one was held.
func awaitHold(ended <-chan struct{}) (held bool, err error) {
	for !held && err == nil {
		select {
		case <-ended:
			return false, nil
		case <-time.After(5 * time.Millisecond):
			held, err = isHolding()
		}
	}
	return held, err
}
