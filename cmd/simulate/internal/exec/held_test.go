//go:build unix

package exec

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	"simulacrum/internal/app/suite"
	"simulacrum/nemesis/faultspec"
)

// A client cannot distinguish a held statement from a slow machine. So the suites of these tests,
// which are child processes, ask the test process whether their run is holding a connection.

// holdsVariable has the URL at which the test process answers.
const holdsVariable = "EXEC_TEST_HOLDS"

// suiteSleep is the time for which the suites pretend to sleep between two requests: they are not
// told of a hold with a shorter limit. Triage relies on such holds to recognize a sleep.
const suiteSleep = 100 * time.Millisecond

// serveHolds answers the suites' isHolding for all runs of this process, until stop is called.
func serveHolds() (stop func()) {
	var runs sync.Map // from the port of a database to its method Holding
	observeRun = func(db suite.Target, faults []faultspec.Spec) (done func()) {
		if slices.ContainsFunc(faults, func(f faultspec.Spec) bool { return f.Hold.Limit > 0 && f.Hold.Limit < suiteSleep }) {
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
