package sqltest_test

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// earlyNotices is a sink that takes notices before the results, as a connection does.
type earlyNotices struct{ *lastResult }

func (earlyNotices) FlushNotices() {}

// TestRetryRetractsNotices checks that a retry sends a notice between those of two attempts.
func TestRetryRetractsNotices(t *testing.T) {
	g := openGateway(t, sqltest.ReadCommitted(t, 1), 0, "")
	g.expect(t, "SET client_min_messages = warning", "")
	notices := func(body string) []string {
		r := &lastResult{format: g.conn.Format()}
		g.w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			return g.conn.Query(task, "DO $$ BEGIN RAISE WARNING 'attempt'; "+body+" END $$", earlyNotices{r})
		})
		return r.notices
	}
	got := notices("PERFORM crdb_internal.force_retry('20ms');")
	if len(got) < 3 || len(got)%2 == 0 {
		t.Fatalf("got the notices %q, want several attempts", got)
	}
	for i, notice := range got {
		if retracts := strings.HasPrefix(notice, "the transaction is retried"); retracts != (i%2 == 1) {
			t.Errorf("notice %d of %q is out of place", i, got)
		}
	}
	if got := notices(""); !slices.Equal(got, []string{"attempt"}) {
		t.Errorf("without a retry, got the notices %q", got)
	}
}
