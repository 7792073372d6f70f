package racesearch

import (
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/report"
)

// Sketch returns the race that has broken an invariant, or else the first that is a violation by
// itself. It returns nil if there is neither, or if s is nil.
func (s *Search) Sketch() *report.Sketch {
	if s == nil {
		return nil
	}
	if s.cause != nil {
		return s.cause.Sketch(s.causeCommit)
	}
	for _, p := range s.patterns {
		if s.config.fails(p) && !s.config.accepts(p) {
			return p.Sketch(history.Timestamp{})
		}
	}
	return nil
}
