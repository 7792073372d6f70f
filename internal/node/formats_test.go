package node

import (
	"bytes"
	"testing"

	"simulacrum/internal/node/socket"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "node", func(s *formats.Suite) {
		s.Skip("node.Response", "Health") // older builds ignore the field
		formats.JSON[Health](s, "health")
		formats.JSON[identity](s, identityFile)
		formats.JSON[Request](s, "admin request")
		formats.JSON[Response](s, "admin response")
		formats.JSON[socket.Reply](s, "greeting reply")
		formats.Check(s, "greeting", func(h *socket.Hello, _ []byte) []byte {
			var b bytes.Buffer
			check(t, socket.WriteJSON(&b, h))
			return b.Bytes()
		}, func(b []byte) (socket.Hello, error) { return socket.ReadJSON[socket.Hello](bytes.NewReader(b)) })
	})
}
