package builtins

import (
	"errors"
	"fmt"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

var errTestCanceled = errors.New("canceled")

// cancelingTask is canceled after a number of pauses.
type cancelingTask struct {
	env.Task
	pauses int
}

func (t *cancelingTask) Sleep(time.Duration) error {
	t.pauses--
	return t.Err()
}

func (t *cancelingTask) Err() error {
	if t.pauses < 0 {
		return errTestCanceled
	}
	return nil
}

type freeEnv struct{ env.Env }

func (freeEnv) Charge(env.Class, int64) {}

func canceledAfter(pauses int) *scalar.Context {
	var task env.Task = &cancelingTask{pauses: pauses}
	return &scalar.Context{Settings: scalar.DefaultSettings(), Pacer: &scalar.Pacer{Env: freeEnv{}, Task: &task}}
}

func describeArgs(args []types.Datum) (text string) {
	for _, a := range args {
		text += fmt.Sprintf(" %.16q (%d bytes)", types.FormatText(a, nil, nil), types.Memory(a))
	}
	return text
}

func allocatedBytes() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// A call that reads or makes a large value must notice a cancellation, unless workOf says that its
// work is constant.
func TestEveryFunctionIsCancelable(t *testing.T) {
	soak.Slow(t)
	in, canceled := newLargeInputs(2*scalar.WorkSlice), 0
	for _, f := range wholeCatalog() {
		name, _, _ := strings.Cut(f.name, "(")
		for args := range in.combinations(f.params, soak.Size(6, 200)) {
			c, before := canceledAfter(0), allocatedBytes()
			_, err := f.call(c, args)
			if c.Interrupted() != nil && err == errTestCanceled {
				canceled++
				continue
			}
			isLarge := workOf(name, f.params) != nil && err == nil && slices.ContainsFunc(args, func(d types.Datum) bool { return types.Memory(d) > scalar.WorkSlice })
			if made := allocatedBytes() - before; isLarge || c.Interrupted() != nil || made > 64*scalar.WorkSlice {
				t.Errorf("%s allocates %d bytes and returns the error %v for%s", f.name, made, err, describeArgs(args))
				break
			}
		}
	}
	if canceled < 1000 {
		t.Errorf("only %d calls were large enough", canceled)
	}
}

// These calls would take minutes or hours. They are canceled after their linear work has been counted.
func TestQuadraticCallsStop(t *testing.T) {
	letters := strings.Repeat("a", 100_000)
	numbers := fmt.Sprint(slices.Collect(func(yield func(int) bool) {
		for i := 0; i < 30_000 && yield(i); i++ {
		}
	}))
	list := strings.ReplaceAll(strings.Trim(numbers, "[]"), " ", ",")
	cases := map[string][]string{
		"LIKE(text, text)":                  {letters, "%" + letters[:50_000] + "b"},
		"~(text, text)":                     {letters, "(a?){900}b"},
		"regexp_count(text, text)":          {letters, "a(.*b)?"},
		"regexp_replace(text, text, text)":  {letters, "(?:a?){900}b", ""},
		"regexp_matches(text, text)":        {letters, "(?:a?){900}b"},
		"regexp_split_to_array(text, text)": {letters, "a(.*b)?"},
		"regexp_substr(text, text)":         {letters, "(?:a?){900}b"},
		"@>(text[], text[])":                {"{" + list + "}", "{" + list + "}"},
		"@>(jsonb, jsonb)":                  {"[" + list + "]", "[" + list + "]"},
		"?|(jsonb, text[])":                 {"[" + list + "]", "{" + list + "}"},
		"@?(jsonb, jsonpath)":               {"[" + list + "]", "$[*] ? (@ > $.size() + $[*] ? (@ < 0))"},
		"?(ltree[], lquery[])":              {"{" + list + "}", "{" + strings.Repeat("a,", 999) + "a}"},
		"word_similarity(text, text)":       {list[:2000], list},
	}
	for _, f := range wholeCatalog() {
		var args []types.Datum
		for i, text := range cases[f.name] {
			d, err := types.ParseText(text, f.params[i], nil)
			if err != nil {
				t.Fatal(err)
			}
			args = append(args, d)
		}
		if args == nil {
			continue
		}
		delete(cases, f.name)
		if _, err := f.call(canceledAfter(int(workBySize(args)/scalar.WorkSlice)+3), args); err != errTestCanceled {
			t.Errorf("%s returns the error %v", f.name, err)
		}
	}
	if len(cases) > 0 {
		t.Errorf("%d functions do not exist", len(cases))
	}
}

// BenchmarkLongestStall reports the longest time that any function runs before it first pauses.
func BenchmarkLongestStall(b *testing.B) {
	var longest time.Duration
	for b.Loop() {
		for _, size := range []int{2000, scalar.WorkSlice / 2} {
			in := newLargeInputs(size)
			for _, f := range wholeCatalog() {
				for args := range in.combinations(f.params, 40) {
					start := time.Now()
					_, _ = f.call(canceledAfter(0), args)
					stall := time.Since(start)
					longest = max(longest, stall)
					if stall > 50*time.Millisecond {
						b.Logf("%v: %s of%s", stall, f.name, describeArgs(args))
						break
					}
				}
			}
		}
	}
	b.ReportMetric(float64(longest.Milliseconds()), "ms/stall")
}
