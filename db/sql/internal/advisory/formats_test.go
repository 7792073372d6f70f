package advisory

import (
	"testing"

	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "advisory", func(s *formats.Suite) {
		formats.JSON[queue](s, "queue")
		formats.JSON[transfer](s, "transfer locks")
		s.Bytes("key of an advisory lock", Key{Database: "db", Pair: true, ID: 301}.encode())
		s.Bytes("key of another lock", Key{Kind: Advisory + 1, ID: 301}.encode())
	})
}
