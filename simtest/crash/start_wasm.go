package crash

import (
	"cmp"
	"encoding/json"
	"os"
	"testing"

	"simulacrum/simtest/internal/crashwire"
)

// start reports the result of a call under simulate test. If there is none yet, it asks for one, and
// the host discards this run of the tests. The host prints all verdicts but a failure itself.
func start(t testing.TB, call crashwire.Call, _ func(*Process) error) {
	t.Helper()
	var results map[string]crashwire.Result
	if err := json.Unmarshal([]byte(cmp.Or(os.Getenv(crashwire.ResultsVariable), "{}")), &results); err != nil {
		t.Fatal("crash: ", err)
	}
	if result, ok := results[call.Key()]; ok {
		if result.Verdict == crashwire.Failed {
			t.Error(result)
		}
		return
	}
	host, err := os.OpenFile(crashwire.Device, os.O_WRONLY, 0)
	if err != nil {
		t.Fatalf("crash: %v: run the test with go test, or with a simulate command of the same version as this package", err)
	}
	defer host.Close()
	if err := json.NewEncoder(host).Encode(call); err != nil {
		t.Fatal("crash: ", err)
	}
}
