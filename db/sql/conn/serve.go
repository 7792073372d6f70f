package conn

import (
	"simulacrum/db/rpc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Serve has clients connect by streams of StreamKind.
func (s *Server) Serve(n *rpc.Node) {
	n.HandleStreams(StreamKind, s.serve)
	s.peers.Serve(n)
}

// serve is one connection, from its first request to the end of the stream.
func (s *Server) serve(t env.Task, _ string, stream *rpc.Stream, first env.Message) {
	hello, ok := first.(*Request)
	if !ok || hello.Action != ActConnect {
		return
	}
	c, err := s.Open(t, Options{User: hello.Name, Database: hello.Text, Settings: hello.Settings, Client: stream.Name()})
	if err != nil {
		stream.Send(t, &Response{Ready: &Ready{Status: Idle, Err: sqlstate.As(err)}})
		return
	}
	defer c.Close(t)
	c.ServedBy(t)
	c.WatchClient(stream)
	out := &sender{t: t, stream: stream, messageBytes: s.cfg.Env.Knob(knobMessageBytes)}
	server := s.cfg.Name
	for err := error(nil); ; {
		r := &Ready{Status: c.Status(), Commit: c.lastCommit, Server: server}
		if server = ""; err != nil {
			r.Err = sqlstate.As(err)
		}
		if stream.Send(t, &Response{Ready: r}) != nil {
			return
		}
		if limit, _ := c.IdleTimeout(); limit > 0 {
			t.SetDeadline(s.cfg.Env.Mono() + limit)
		}
		m, gone := stream.Recv(t)
		t.SetDeadline(0)
		if gone != nil {
			return
		}
		switch q := m.(*Request); q.Action {
		case ActQuery:
			err = c.Query(t, q.Text, out)
		case ActPrepare:
			c.CloseStatement(q.Name)
			if err = c.Prepare(t, q.Name, q.Text, nil); err == nil {
				err = c.Sync(t)
			}
		case ActRun:
			err = c.Run(t, q.Name, q.Args, out)
		default:
			err = sqlstate.New(sqlstate.ProtocolViolation, "a connection begins once")
		}
		if c.Cut() || c.Terminated(t) != nil {
			return
		}
	}
}

// sender is a Sink that sends what it is told.
type sender struct {
	t            env.Task
	stream       *rpc.Stream
	messageBytes int64 // approximate size of a message with rows
}

func (s *sender) Columns(cols []Column) error {
	return s.stream.Send(s.t, &Response{Columns: append([]Column{}, cols...)})
}

// Rows sends a batch, in parts if it is large. What is sent must not change any more.
func (s *sender) Rows(b *types.Batch) error {
	size := int64(0)
	from := 0
	for i := range b.N {
		for _, v := range b.Cols {
			size += v.RowMemory(i)
		}
		if size >= s.messageBytes || i+1-from == types.MaxBatch || i == b.N-1 { // the client refuses a larger batch
			if err := s.stream.Send(s.t, &Response{Rows: copyRows(b, from, i+1)}); err != nil {
				return err
			}
			from, size = i+1, 0
		}
	}
	return nil
}

func (s *sender) Done(tag string) error { return s.stream.Send(s.t, &Response{Done: &tag}) }

func (s *sender) Notice(n *sqlstate.Error) { s.stream.Send(s.t, &Response{Notice: n}) }

// Parameter implements Sink: simulated clients read no settings.
func (s *sender) Parameter(string, string) {}

// copyRows returns a copy of rows [from, to) of a batch.
func copyRows(b *types.Batch, from, to int) *types.Batch {
	p := &types.Batch{N: to - from}
	for _, v := range b.Cols {
		w := types.NewVec(v.Type, p.N)
		for i := from; i < to; i++ {
			w.AppendFrom(v, i)
		}
		p.Cols = append(p.Cols, w)
	}
	return p
}
