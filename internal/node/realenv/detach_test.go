package realenv

import (
	"errors"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func inTask(t *testing.T, fn func(env.Env, *task)) {
	w := NewWorld(Config{Dir: t.TempDir()})
	defer w.Close()
	done := make(chan struct{})
	w.Start("p", func(e env.Env) {
		e.Go("test", func(running env.Task) {
			defer close(done)
			fn(e, running.(*task))
		})
	})
	<-done
}

func TestDetachLetsTheProcessRun(t *testing.T) {
	inTask(t, func(e env.Env, task *task) {
		otherRan, requests := make(chan struct{}), 0
		e.Go("other", func(env.Task) { close(otherRan) })
		err := task.Detach(func(_ func(), onTask func(func())) {
			<-otherRan
			for range 3 {
				onTask(func() {
					if task.Sleep(0) == nil {
						requests++
					}
				})
			}
		})
		if err != nil || requests != 3 {
			t.Errorf("%d requests were served; error %v", requests, err)
		}
	})
}

func TestDetachLimitsAbandonedWork(t *testing.T) {
	inTask(t, func(e env.Env, task *task) {
		canceled, resume := errors.New("canceled"), make(chan struct{})
		for range maxAbandoned {
			e.Go("cancel", func(env.Task) { task.Cancel(canceled) })
			err := task.Detach(func(checkpoint func(), _ func(func())) {
				<-resume
				for {
					checkpoint()
				}
			})
			if err != canceled {
				t.Errorf("a canceled computation returns %v", err)
			}
			task.Cancel(nil)
		}
		task.SetDeadline(e.Mono() + 30*time.Millisecond)
		if err := task.Detach(func(func(), func(func())) {}); err != env.ErrDeadline {
			t.Errorf("a computation beyond the limit returns %v", err)
		}
		task.SetDeadline(0)
		close(resume)
		if err := task.Detach(func(func(), func(func())) {}); err != nil {
			t.Error(err)
		}
	})
}
