package scenarios

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
)

const overSQL = `name = "over-sql"
duration = "12s"
faults.plan = []
topology = {ranges = 2, region = [{name = "us-east", zones = ["a", "b", "c"], nodes = 1, clients = 3}]}
[workload]
sql = true
think = "300ms"
client-timeout = "10s"
`

// Operations outside of transactions, deletions of absent keys and batches with a failed condition
// must mean the same over SQL as over the key-value API, because the same checks judge them.
func TestKeyValueWorkloadsOverSQL(t *testing.T) {
	soak.Slow(t)
	for _, workload := range []string{`name = "mixed"`, "name = \"registers\"\ntxn = {alone = 20, delete = 15, init-put = 15}"} {
		s, err := Parse(overSQL + workload)
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := Run(r, Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range res.Verdicts {
			if v.Valid != checker.OK {
				t.Errorf("%s: %v", s.Workload.Name, v)
			}
		}
	}
}

func TestCommitWaitOverSQLNeedsTheKnob(t *testing.T) {
	const text = overSQL + "name = \"registers\"\ntxn.commit-wait = true\n"
	if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), "txn.commit_wait") {
		t.Errorf("got %v, want an error that names the knob", err)
	}
	if _, err := Parse(text + "[knobs.set]\n\"txn.commit_wait\" = 1\n"); err != nil {
		t.Error(err)
	}
}
