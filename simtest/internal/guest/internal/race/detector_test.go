package race

import (
	"encoding/binary"
	"maps"
	"math"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

const (
	watchedSize = 1 << 16
	lock        = 4096
)

// detect returns the races among the events of goroutines 1 to n, which start unordered.
func detect(n int, events ...Event) (races []Race) {
	setup := []Event{{Kind: Watch, Size: watchedSize}}
	for id := range n {
		setup = append(setup, Event{Kind: Start, Address: uint32(id + 1)})
	}
	log, err := binary.Append(nil, binary.LittleEndian, append(setup, events...))
	if err != nil {
		panic(err)
	}
	NewDetector(func(r Race) { races = append(races, r) }).Process(log)
	return races
}

// history is a set of indexes of events.
type history map[int]bool

// racingPairs returns the indexes of all racing accesses, by the definition of happens-before.
func racingPairs(goroutines int, events []Event) (pairs [][2]int) {
	before, released := make([]history, goroutines+1), map[uint32]history{}
	for i := range before {
		before[i] = history{}
	}
	is := func(e Event, kinds ...Kind) bool { return slices.Contains(kinds, e.Kind) }
	isAccess := func(e Event) bool { return is(e, Read, Write, AtomicLoad, AtomicStore, AtomicUpdate) }
	for i, e := range events {
		own, old := before[e.Context], released[e.Address]
		if own[i] = true; is(e, Acquire, AtomicLoad, AtomicUpdate) {
			maps.Copy(own, old)
		}
		for j, p := range events[:i] {
			overlap := isAccess(e) && isAccess(p) && uint64(max(e.Address, p.Address)) < min(e.end(), p.end())
			bothRead, onePlain := is(e, Read, AtomicLoad) && is(p, Read, AtomicLoad), is(e, Read, Write) || is(p, Read, Write)
			if overlap && !bothRead && onePlain && !own[j] {
				pairs = append(pairs, [2]int{i, j})
			}
			if e.Kind == AcquireAll {
				own[j] = true
			}
		}
		if is(e, Release, ReleaseMerge, ReleaseAcquire, AtomicStore, AtomicUpdate) {
			released[e.Address] = maps.Clone(own)
		}
		switch e.Kind {
		case ReleaseMerge:
			maps.Copy(released[e.Address], old)
		case ReleaseAcquire:
			maps.Copy(own, old)
		case Start:
			before = append(before, maps.Clone(own))
		}
	}
	return pairs
}

// Every report is a race, and the first access that races is reported.
func TestAgreesWithDefinition(t *testing.T) {
	const goroutines = 400 // the active ones are in different nodes of a vector
	accesses := []Kind{Read, Write, AtomicLoad, AtomicStore, AtomicUpdate}
	syncs := []Kind{Acquire, Release, Acquire, ReleaseMerge, ReleaseAcquire, Start, AcquireAll}
	rapid.Check(t, func(t *rapid.T) {
		active, events := []uint32{1, 30, goroutines}, []Event{}
		add := func(kinds []Kind, address, size uint32) {
			e := Event{rapid.SampledFrom(kinds).Draw(t, "kind"), rapid.SampledFrom(active).Draw(t, "context"), address, size, uint64(len(events) + 1)}
			if events = append(events, e); e.Kind == Start {
				active = append(active, slices.Max(active)+1)
			}
		}
		for range maxCells {
			add(accesses, pageSize-4+2*rapid.Uint32Range(0, 3).Draw(t, "offset"), rapid.Uint32Range(1, 12).Draw(t, "size"))
			for range rapid.IntRange(0, 12).Draw(t, "syncs") {
				add(syncs, lock+rapid.Uint32Range(0, 1).Draw(t, "lock"), 0)
			}
		}
		want, got := racingPairs(goroutines, events), [][2]int{}
		for _, r := range detect(goroutines, events...) {
			got = append(got, [2]int{int(r.Current.Stack.PCs[0] - 1), int(r.Previous.Stack.PCs[0] - 1)})
		}
		if slices.ContainsFunc(got, func(pair [2]int) bool { return !slices.Contains(want, pair) }) ||
			len(want) > 0 && (len(got) == 0 || got[0][0] != want[0][0]) {
			t.Fatalf("reported %v, but the races are %v in %v", got, want, events)
		}
	})
}

func TestRules(t *testing.T) {
	at := func(kind Kind, context, address uint32) Event {
		return Event{kind, context, address, 1, uint64(context)}
	}
	write := func(context uint32) Event { return at(Write, context, 64) }
	on := func(kind Kind, context uint32) Event { return at(kind, context, lock) }
	overflow := slices.Repeat([]Event{on(Release, 1)}, math.MaxUint16+5)
	var readers []Event
	for i := range uint32(3 * maxCells) {
		readers = append(readers, on(Acquire, 3+i), at(Read, 3+i, 64))
	}
	for _, c := range []struct {
		name   string
		events []Event
		races  int
	}{
		{"a pair of stacks is reported once", []Event{write(1), write(2), write(1), write(2)}, 1},
		{"an ended goroutine still races", []Event{write(1), on(End, 1), write(2)}, 1},
		{"a finalizer follows ended goroutines", []Event{write(1), on(End, 1), on(AcquireAll, 2), write(2)}, 0},
		{"allocation forgets accesses", []Event{write(1), at(Allocate, 0, 64), write(2)}, 0},
		{"allocation keeps the neighbors", []Event{write(1), {Kind: Allocate, Size: 64}, at(Allocate, 0, 72), write(2)}, 1},
		{"allocation forgets locks", []Event{write(1), on(Release, 1), {Kind: Allocate, Address: 100, Size: lock}, on(Acquire, 2), write(2)}, 1},
		{"other memory is not checked", []Event{at(Write, 1, watchedSize), at(Write, 2, watchedSize)}, 0},
		{"other memory synchronizes", []Event{write(1), at(AtomicStore, 1, watchedSize), at(AtomicLoad, 2, watchedSize), write(2)}, 0},
		{"a timer follows its start", []Event{write(1), on(Release, 1), on(Fire, 3), at(Release, 3, 8), at(Acquire, 2, 8), write(2)}, 0},
		{"timers are independent", []Event{write(1), on(Release, 1), on(Fire, 3), at(Fire, 3, 16), at(Release, 3, 8), at(Acquire, 2, 8), write(2)}, 1},
		{"order survives a new slot", slices.Concat([]Event{write(1)}, overflow, []Event{on(Acquire, 2), write(2)}), 0},
		{"a new slot races", append(overflow, write(1), on(Acquire, 2), write(2)), 1},
		{"readers do not evict a write", slices.Concat([]Event{write(1), on(Release, 1)}, readers, []Event{at(Read, 2, 64)}), 1},
	} {
		if got := detect(4*maxCells, c.events...); len(got) != c.races {
			t.Errorf("%s: found %+v, want %d races", c.name, got, c.races)
		}
	}
}

func TestStacks(t *testing.T) {
	got := detect(1,
		Event{Enter, 1, 100, 0, 10}, Event{Start, 1, 77, 0, 11},
		Event{Enter, 2, 100, 0, 20}, Event{Enter, 2, 200, 0, 21}, Event{AtomicStore, 2, 64, 4, 22}, Event{Kind: End, Context: 2},
		// The function at depth 200 recovers from a panic at depth 300.
		Event{Enter, 1, 200, 0, 12}, Event{Enter, 1, 300, 0, 13}, Event{Read, 1, 0, 1, 14}, Event{Exit, 1, 200, 0, 0},
		Event{Enter, 1, 250, 0, 15}, Event{Read, 1, 66, 1, 16})
	want := []Race{{
		Address:  66,
		Current:  Access{Goroutine: 1, Stack: Stack{PCs: []uint64{16, 15, 10}}},
		Previous: Access{Write: true, Atomic: true, Goroutine: 77, Stack: Stack{PCs: []uint64{22, 21, 20}}, Created: Stack{PCs: []uint64{11, 10}}},
	}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("found %+v, want %+v", got, want)
	}
}

func TestOutputOrdersOnlyItself(t *testing.T) {
	const variable, buffer = 8, 16
	on := func(g uint32, kind Kind, address uint32) []Event {
		return []Event{{Kind: kind, Context: g, Address: address, Size: 1}}
	}
	locked := func(g uint32) []Event {
		return slices.Concat(on(g, Acquire, lock), on(g, Write, buffer), on(g, Release, lock))
	}
	logs := func(g uint32, also ...Event) []Event {
		return slices.Concat(on(g, BeginOutput, 0), locked(g), also, on(g, EndOutput, 0))
	}
	for _, c := range []struct {
		name    string
		between []Event
		races   int
	}{
		{"a log hides no race", logs(2), 1},
		{"the program's own lock counts", logs(2, on(2, KeepOrder, 0)...), 0},
		{"the forgotten order is acquired again", slices.Concat(logs(2), locked(2)), 0},
	} {
		races := detect(2, slices.Concat(on(1, Write, variable), logs(1), c.between, on(2, Write, variable))...)
		if len(races) != c.races || c.races > 0 && races[0].Address != variable {
			t.Errorf("%s: %+v", c.name, races)
		}
	}
}
