package view

import (
	"context"
	"errors"
	"sync"

	"simulacrum/simtest/harness"
)

// session is a run that is open in the viewer.
type session struct {
	id      int // of its future
	rec     *recording
	replays *replayPool

	mu sync.Mutex
	// prompt is the replay of the SQL prompt, or nil. Statements change the run, so it never returns
	// to the pool.
	prompt      *replay
	promptEvent uint64 // at which it was opened
}

type stateQuery struct {
	Event   uint64 `json:"event"`
	Machine string `json:"machine"` // "": all
	Range   int64  `json:"range"`   // 0: all
}

func (s *session) state(ctx context.Context, q stateQuery) (st state, err error) {
	if err := s.rec.checkEvent(q.Event); err != nil {
		return st, err
	}
	err = s.replays.visit(ctx, q.Event, func(r *harness.Run, db Database) { st = inspect(r, db, q.Machine, q.Range) })
	return st, err
}

type sqlQuery struct {
	Event uint64 `json:"event"`
	Input string `json:"input"`
	// Restart discards the effects of earlier input at the same event.
	Restart bool `json:"restart"`
}

type sqlResult struct {
	Output string `json:"output"`
	Prompt string `json:"prompt"`
	// Opened is set if the input was the first of a new SQL session.
	Opened bool `json:"opened"`
}

// executeSQL runs input at the prompt of an event. Further input for that event continues the SQL session.
func (s *session) executeSQL(ctx context.Context, q sqlQuery) (result sqlResult, err error) {
	if !s.rec.hasDatabase {
		return result, badRequest("this run has no SQL database")
	}
	if err := s.rec.checkEvent(q.Event); err != nil {
		return result, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var target uint64
	if result.Opened = s.prompt == nil || q.Restart || q.Event != s.promptEvent; result.Opened {
		s.prompt.close()
		s.prompt, s.promptEvent, target = s.replays.take(q.Event), q.Event, q.Event
	}
	err = s.prompt.advance(ctx, target, func(_ *harness.Run, db Database) {
		result.Output, result.Prompt = db.Execute(q.Input, func() bool { return ctx.Err() != nil || s.replays.ctx.Err() != nil })
	})
	if err = errors.Join(err, s.replays.ctx.Err()); err != nil {
		s.prompt.close()
		s.prompt = nil
	}
	return result, err
}

func (s *session) close() {
	s.replays.close()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prompt.close()
	s.prompt = nil
}
