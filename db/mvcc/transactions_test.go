package mvcc_test

import (
	"testing"

	"pgregory.net/rapid"

	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/internal/layertest"
	"simulacrum/sim/env"
)

// TestTransactions runs the check of the scenario mvcc under rapid, which shrinks a failing sequence.
func TestTransactions(t *testing.T) {
	mvcc.WithEngine(t, 1, func(task env.Task, eng *storage.Engine) {
		rapid.Check(t, func(rt *rapid.T) {
			draw := func(n int, label string) int { return rapid.IntRange(0, n-1).Draw(rt, label) }
			if _, err := layertest.CheckMVCC(task, eng, draw); err != nil {
				rt.Fatal(err)
			}
		})
	})
}
