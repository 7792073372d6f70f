package rpc

import (
	"fmt"
	"testing"

	"simulacrum/db/codec"
	"simulacrum/internal/tools/formats"
	"simulacrum/sim/env"
)

type samplePayload string

func (p samplePayload) Size() int              { return codec.SizeString(string(p)) }
func (p samplePayload) Encode(b []byte) []byte { return codec.AppendString(b, string(p)) }

func TestFormats(t *testing.T) {
	const kind, payload = 77, samplePayload("payload")
	decode := func(r *codec.Reader) env.Message { return samplePayload(r.String()) }
	var n Node
	n.kinds[kind] = &Kind{Request: decode, Response: decode}
	formats.Run(t, "rpc", func(s *formats.Suite) {
		s.Skip("rpc.frame", "divided") // it replaces the payload; TestLargeFrameTravelsInParts covers it
		s.Skip("rpc.frame", "size")
		for typ := frameRequest; typ <= frameClose; typ++ {
			formats.Check(s, fmt.Sprintf("frame %d", typ), (*frame).Encode, n.decode, func(f *frame) {
				full := *f
				f.typ, f.kind, f.code, f.timeout, f.wall, f.credit = typ, 0, 0, 0, 0, 0
				switch typ {
				case frameRequest:
					f.kind, f.payload, f.timeout = kind, payload, full.timeout
				case frameResponse, frameOpen, frameData, frameBack:
					f.kind, f.payload = kind, payload
				case frameOneway:
					f.kind, f.payload, f.id = kind, payload, 0
				case frameReject, frameClose:
					f.code = full.code + 1
				case framePong:
					f.wall = full.wall
				case frameCredit:
					f.credit = full.credit
				}
			})
		}
		formats.Check(s, "socket frame",
			func(p *samplePayload, b []byte) []byte { return env.AppendFrame(b, *p) },
			func(b []byte) (env.Message, error) {
				body, _, err := env.ParseFrame(b)
				return decode(codec.NewReader(body)), err
			})
	})
}
