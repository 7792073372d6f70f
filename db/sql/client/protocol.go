package client

import (
	"simulacrum/db/rpc"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Protocol is how a connection talks to its gateway.
type Protocol int

const (
	// Native sends typed values in the messages of package conn.
	Native Protocol = iota
	// PostgresSimple speaks the PostgreSQL protocol like libpq: Query messages, and the text format
	// for prepared statements.
	PostgresSimple
	// PostgresExtended speaks the PostgreSQL protocol like pgx: Parse, Bind and Execute for every
	// single statement, and the binary format for prepared statements.
	PostgresExtended
)

// ProtocolKnob is the name of the knob that selects the Protocol of simulated clients.
const ProtocolKnob = "sql.client.protocol"

var knobProtocol = &env.Knob{Name: ProtocolKnob, Default: int64(Native), Min: int64(Native), Max: int64(PostgresExtended),
	Doc: "protocol of simulated SQL clients: 0 native, 1 PostgreSQL's with simple queries and text, 2 PostgreSQL's with extended queries and binary"}

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobProtocol} }

// ProtocolOf returns the protocol that the knobs of a process select.
func ProtocolOf(p env.Process) Protocol { return Protocol(p.Knob(knobProtocol)) }

// dialect encodes the requests of a Conn and decodes their responses.
type dialect interface {
	// connect returns the kind of the stream and its first message.
	connect(o conn.Options) (*rpc.Kind, env.Message)
	query(sql string) env.Message
	prepare(name, sql string) env.Message
	run(name string, args []types.Datum) env.Message
	// receive returns the next part of the response to the last request.
	receive(t env.Task, s *rpc.Stream) (*conn.Response, error)
}

// native implements the protocol Native.
type native struct{}

func (native) connect(o conn.Options) (*rpc.Kind, env.Message) {
	return conn.StreamKind, &conn.Request{Action: conn.ActConnect, Name: o.User, Text: o.Database, Settings: o.Settings}
}

func (native) query(sql string) env.Message { return &conn.Request{Action: conn.ActQuery, Text: sql} }

func (native) prepare(name, sql string) env.Message {
	return &conn.Request{Action: conn.ActPrepare, Name: name, Text: sql}
}

func (native) run(name string, args []types.Datum) env.Message {
	return &conn.Request{Action: conn.ActRun, Name: name, Args: args}
}

func (native) receive(t env.Task, s *rpc.Stream) (*conn.Response, error) {
	m, err := s.Recv(t)
	if err != nil {
		return nil, err
	}
	return m.(*conn.Response), nil
}
