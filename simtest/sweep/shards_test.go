package sweep

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/run"
)

// Whatever the number of shards, they cover each run of a sweep once, in any order.
func TestShardsCoverEachRunOnce(t *testing.T) {
	soak.Slow(t)
	rapid.Check(t, func(t *rapid.T) {
		o := &flags.Options{Scenarios: []string{"a", "b", "c"}[:rapid.IntRange(1, 3).Draw(t, "scenarios")]}
		o.First = rapid.Uint64Range(1, 500).Draw(t, "first")
		seeds := rapid.OneOf(rapid.Uint64Range(1, 300), rapid.Uint64Range(manyRuns/3, manyRuns+300)).Draw(t, "seeds")
		o.Last = o.First + seeds - 1
		if rapid.Bool().Draw(t, "shuffled") {
			o.Shuffle = new(uint64)
		}
		o.Shards = rapid.OneOf(rapid.IntRange(0, 9), rapid.IntRange(10, 1000)).Draw(t, "shards")
		seen := map[trial]int{}
		for o.Shard = range max(1, o.Shards) {
			part, err := trialsOf(o)
			if err != nil {
				t.Fatal(err)
			}
			made := 0
			for i := range part.turns() {
				x, ok := part.at(i)
				if !ok {
					continue
				}
				if made++; !part.has(x) {
					t.Fatalf("shard %d of %d makes %v and does not have it", o.Shard, o.Shards, x)
				}
				seen[x]++
			}
			if made != part.size() {
				t.Fatalf("shard %d of %d makes %d runs and has %d", o.Shard, o.Shards, made, part.size())
			}
		}
		if want := int(seeds) * len(o.Scenarios); len(seen) != want {
			t.Fatalf("%d different runs are made, want %d", len(seen), want)
		}
		for x, n := range seen {
			if n != 1 {
				t.Fatalf("%v is made %d times", x, n)
			}
		}
	})
}

// anyRun is a result in which all that a summary counts can differ.
func anyRun(t *rapid.T, scenario string, seed uint64) *run.Result {
	r := &run.Result{Scenario: scenario, Seed: seed, Events: rapid.Uint64Range(0, 9).Draw(t, "events"), Virtual: int64(seed), Wall: 3, Trace: fmt.Sprintf("%016x", seed)}
	if rapid.IntRange(0, 9).Draw(t, "fate") == 0 {
		r.Internal = "it broke down"
		r.Judge()
		return r
	}
	r.Probes = 4
	for _, p := range []string{"z", "y", "x"} { // as the server lists them, which is not sorted
		if rapid.IntRange(0, 9).Draw(t, "reached") > 0 {
			r.Unreached = append(r.Unreached, p)
		}
	}
	for _, k := range []string{"crash", "pause"} {
		for range rapid.IntRange(0, 2).Draw(t, k) {
			r.Faults = append(r.Faults, run.FaultCount{Kind: k, Effects: rapid.Int64Range(0, 1).Draw(t, "effects")})
		}
	}
	for _, k := range []string{"splits", "merges"} {
		r.Ranges = append(r.Ranges, run.EventCount{Kind: k, Count: rapid.Int64Range(0, 1).Draw(t, k), Wanted: k == "merges"})
	}
	for _, check := range []string{"register", "progress"} {
		word := rapid.SampledFrom([]string{run.WordOK, run.WordOK, run.WordOK, run.WordViolation, run.WordUnknown, run.WordVacuous}).Draw(t, check)
		r.Verdicts = append(r.Verdicts, run.Verdict{Check: check, Verdict: word, Liveness: check == "progress"})
	}
	r.Judge()
	return r
}

// Summaries of parts, merged in any order, are the summary of the whole, also after they
// were written and read; and the first failures of the parts give those of the whole.
func TestMergedSummaries(t *testing.T) {
	soak.Slow(t)
	scenarios := []string{"a", "b"}
	rapid.Check(t, func(t *rapid.T) {
		parts := make([][]*run.Result, rapid.IntRange(1, 5).Draw(t, "parts"))
		var all []*run.Result
		for i := range rapid.IntRange(1, 40).Draw(t, "runs") {
			r := anyRun(t, rapid.SampledFrom(scenarios).Draw(t, "scenario"), uint64(i+1))
			at := rapid.IntRange(0, len(parts)-1).Draw(t, "part")
			parts[at], all = append(parts[at], r), append(all, r)
		}
		whole, merged, wholeFirsts, mergedFirsts := summarize(all, scenarios), &summary{}, firsts{}, firsts{}
		for _, r := range all {
			wholeFirsts.add(r)
		}
		for _, part := range rapid.Permutation(parts).Draw(t, "order") {
			raw, err := json.Marshal(summarize(part, scenarios))
			if err != nil {
				t.Fatal(err)
			}
			read := &summary{}
			if err := json.Unmarshal(raw, read); err != nil {
				t.Fatal(err)
			}
			merged.merge(read)
			own := firsts{}
			for _, r := range part {
				own.add(r)
			}
			for _, r := range own.list(scenarios) {
				mergedFirsts.add(r)
			}
		}
		whole.Traces = "" // which only runs in order have
		whole.judge(true)
		merged.judge(true)
		slices.SortFunc(merged.Scenarios, func(a, b tally) int { return slices.Index(scenarios, a.Scenario) - slices.Index(scenarios, b.Scenario) })
		a, _ := json.Marshal(whole)
		b, _ := json.Marshal(merged)
		if string(a) != string(b) {
			t.Errorf("the whole is\n%s\nmerged are\n%s", a, b)
		}
		a, _ = json.Marshal(wholeFirsts.list(scenarios))
		b, _ = json.Marshal(mergedFirsts.list(scenarios))
		if string(a) != string(b) {
			t.Errorf("the first failures are\n%s\nof parts\n%s", a, b)
		}
	})
}

// A file that is cut at any byte loses the line that was cut, and no other; what is appended
// afterwards is read.
func TestCutFiles(t *testing.T) {
	soak.Slow(t)
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		name := filepath.Join(dir, "sweep-b.jsonl")
		_ = os.Remove(name)
		f := &folder{dir: dir, build: "b", files: []string{"sweep-b.jsonl"}}
		write := func(seeds ...uint64) {
			out, err := f.append()
			if err != nil {
				t.Fatal(err)
			}
			for _, seed := range seeds {
				l := &line{Trial: &trial{"a", seed, ""}, Result: anyRun(t, "a", seed)}
				if seed%2 == 0 {
					l = &line{Block: &span{"a", seed, seed, ""}, Summary: summarize([]*run.Result{l.Result}, []string{"a"})}
				}
				if err := out.write(l); err != nil {
					t.Fatal(err)
				}
			}
			if err := out.Close(); err != nil {
				t.Fatal(err)
			}
		}
		write(1, 2, 3, 4, 5)
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		cut := rapid.IntRange(0, len(text)).Draw(t, "cut")
		if err := os.WriteFile(name, text[:cut], 0o666); err != nil {
			t.Fatal(err)
		}
		var want []uint64
		for i, end := uint64(1), 0; i <= 5; i++ {
			end += slices.Index(text[end:], '\n') + 1
			if end-1 <= cut { // the line is whole without the mark of its end
				want = append(want, i)
			}
		}
		write(6, 7)
		want = append(want, 6, 7)
		var got []uint64
		err = f.read(func(l *line, _ string) {
			if l.isRun() {
				got = append(got, l.Trial.Seed)
			} else if l.Block != nil && l.Summary != nil {
				got = append(got, l.Block.First)
			}
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("cut at byte %d of %d, the lines %v are read, want %v (%v)", cut, len(text), got, want, err)
		}
	})
}

// Of many failures the first are shown, and always the one that the last line makes again.
func TestShownFailures(t *testing.T) {
	var all []*run.Result
	for seed := range uint64(50) {
		r := &run.Result{Seed: seed, Exit: run.ExitVacuous}
		if seed == 30 || seed == 40 {
			r.Exit = run.ExitSafety
		}
		all = append(all, r)
	}
	list := shown(all)
	if len(list) != maxFailures || list[0].Seed != 0 || list[maxFailures-2].Seed != maxFailures-2 || list[maxFailures-1].Seed != 30 {
		t.Errorf("shown are %d, the last of seed %d", len(list), list[len(list)-1].Seed)
	}
	if n := len(shown(all[:5])); n != 5 {
		t.Errorf("of 5 failures %d are shown", n)
	}
}
