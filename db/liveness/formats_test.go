package liveness

import (
	"testing"
	"time"

	"simulacrum/db/gossip"
	"simulacrum/db/hlc"
	"simulacrum/internal/tools/formats"
)

// lastPublished is a Spreader that only keeps the latest value.
type lastPublished struct {
	Spreader
	value []byte
}

func (p *lastPublished) PublishVersion(_ string, value []byte, _ hlc.Timestamp, _ time.Duration) error {
	p.value = value
	return nil
}

func TestFormats(t *testing.T) {
	formats.Run(t, "liveness", func(s *formats.Suite) {
		formats.Check(s, "record", (*Record).Encode, DecodeRecord)
		formats.Check(s, "heartbeats", func(all *[]Seen, _ []byte) []byte {
			l, published := newToy(t, 1, 1, nil).nodes[0].start(), &lastPublished{}
			l.cfg.Gossip = published
			for _, seen := range *all {
				l.learn(seen)
			}
			l.tell()
			return published.value
		}, func(b []byte) (all []Seen, _ error) {
			l := newToy(t, 1, 1, nil).nodes[0].start()
			l.hearAll(gossip.Info{Value: b})
			for _, e := range l.cache {
				all = append(all, e.Seen)
			}
			return all, nil
		}, func(all *[]Seen) {
			for i := range *all {
				(*all)[i].Expiration.Wall += 1 << 62 // expired records are not sent
			}
		})
	})
}
