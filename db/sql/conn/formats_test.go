package conn

import (
	"testing"

	"simulacrum/db/sql/internal/notify"
	"simulacrum/db/sql/types"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "conn", func(s *formats.Suite) {
		s.Skip("sqlstate.Error", "Context", "Routine", "Severity", "Cause", "Row", "Reason")
		s.Skip("portal.Column", "Table", "Attr")
		s.Only("types.Type") // db/sql/flow has samples of all types and their values
		s.Only("types.Batch")
		formats.Adjust(s, func(t **types.Type) { *t = types.IntType })
		formats.Adjust(s, func(d *types.Datum) { *d = formats.Fill[types.Int](s) })
		formats.Adjust(s, func(b *types.Batch) {
			b.N, b.Cols = 2, []*types.Vec{{Type: types.IntType, Form: types.Words, Words: formats.Fill[[]int64](s)}}
		})
		formats.Message[Request](s, "request", StreamKind.Request)
		formats.Message(s, "response columns", StreamKind.Response, func(m *Response) { *m = Response{Columns: m.Columns} })
		formats.Message(s, "response rows", StreamKind.Response, func(m *Response) { *m = Response{Rows: m.Rows} })
		formats.Message(s, "response done", StreamKind.Response, func(m *Response) { *m = Response{Done: m.Done} })
		formats.Message(s, "response notice", StreamKind.Response, func(m *Response) { *m = Response{Notice: m.Notice} })
		formats.Message(s, "response ready", StreamKind.Response, func(m *Response) { *m = Response{Ready: m.Ready} })
		formats.JSON[listing](s, "list sessions")
		formats.JSON[signal](s, "signal a session")
		formats.JSON[[]notify.Notification](s, "notifications")
		s.Bytes("txid key", txidKey(301))
	})
}
