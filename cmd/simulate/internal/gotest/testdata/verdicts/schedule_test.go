package verdicts

import (
	"fmt"
	"log"
	"log/slog"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestOrder prints all that the scheduler has decided.
func TestOrder(t *testing.T) {
	note := func(int) {}
	if os.Getenv("LOGS") == "1" {
		note = func(id int) {
			t.Helper()
			t.Log(&id, fmt.Sprint(id+1000), time.Unix(0, 0))
			fmt.Println([]int{id})
			fmt.Fprintln(os.Stderr, id)
			log.Print(len(make([]byte, 1<<18+id))) // causes garbage collections
			slog.Info("step", "id", id)
			println(id)
		}
	}
	var (
		order  [24]string
		next   atomic.Int32
		wg     sync.WaitGroup
		mu     sync.Mutex
		closed = make(chan int)
		start  = time.Now()
	)
	close(closed)
	for id := range 4 {
		wg.Go(func() {
			for range len(order) / 4 {
				note(id)
				mu.Lock()
				note(id)
				mu.Unlock()
				select {
				case <-closed:
					time.Sleep(time.Duration(id) * 100)
				case <-closed:
				}
				note(id)
				order[next.Add(1)-1] = fmt.Sprint(id, rand.IntN(10))
			}
		})
	}
	wg.Wait()
	t.Errorf("order %s %v.", order, time.Since(start))
}

func TestFailsBeforeItsEnd(t *testing.T) {
	time.Sleep(time.Second)
	t.Fail()
	time.Sleep(time.Second)
}

type guarded struct{ n atomic.Int32 }

func (g *guarded) String() string {
	g.n.Store(g.n.Load() + 1)
	return ""
}

func TestBugInStringMethod(t *testing.T) {
	var g guarded
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() { t.Log(&g) })
	}
	wg.Wait()
	if g.n.Load() != 4 {
		t.Error("lost an update")
	}
}

func TestLogsTooLate(t *testing.T) {
	done := make(chan bool)
	go func() {
		close(done)
		t.Log("too late")
	}()
	<-done
}

func TestSpinsQuietly(t *testing.T) {
	time.AfterFunc(time.Millisecond, t.Fail)
	for !t.Failed() {
	}
}
