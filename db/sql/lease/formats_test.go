package lease

import (
	"testing"

	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "lease", func(s *formats.Suite) {
		s.ExportedOnly = true
		formats.Check(s, "record", func(r *record, _ []byte) []byte { return r.encode() }, formats.Unmarshal[record])
		s.Bytes("key of a lease", leaseKey("n1", 301))
		s.Bytes("key of a claim", key(claims))
	})
}
