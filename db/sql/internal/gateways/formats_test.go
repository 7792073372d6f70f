package gateways

import (
	"testing"

	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "gateways", func(s *formats.Suite) {
		formats.Message[message](s, "message", kind.Request)
	})
}
