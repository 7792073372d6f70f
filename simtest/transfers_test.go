package simtest

import (
	"errors"
	"testing"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest/run"
	"simulacrum/simtest/world"
)

func TestTransferMustTakeEffect(t *testing.T) {
	const toN2 = "at T+2s leader-transfer all to=n2\n"
	for _, c := range []struct {
		name, plan string
		winner     string // "": the node of the latest request
		liveness   time.Duration
		exit       int
		text       string
	}{
		{name: "elected", plan: toN2},
		{name: "concurrent", plan: toN2 + "at T+2.01s leader-transfer all to=n3", text: "2 of 2 attempts"},
		{name: "other node", plan: toN2, winner: "n3", exit: run.ExitLiveness, text: "n2 did not become the leader: n3 leads"},
		{name: "ignored", plan: toN2, winner: "n1", exit: run.ExitLiveness, text: "n1 leads"},
		{name: "pending at the end", plan: toN2, winner: "n1", liveness: 20 * time.Second, exit: run.ExitLiveness, text: "n1 leads"},
		{name: "earlier fault", plan: toN2 + "at T+1s pause n2 for 10ms drawn", winner: "n3"},
		{name: "fault in the election", plan: toN2 + "at T+2.05s pause n2 for 1s drawn", winner: "n3"},
		{name: "later fault", plan: toN2 + "at T+3s pause n2 for 1s drawn", winner: "n3", exit: run.ExitLiveness, text: "n3 leads"},
	} {
		t.Run(c.name, func(t *testing.T) {
			winner := c.winner
			transfer := func(_ env.Task, client *Client, node, _ string) error {
				if c.winner == "" {
					winner = node
				}
				client.After(100*time.Millisecond, "election", func() { world.AnnounceRole(client, winner, "leader") })
				return nil
			}
			s := operated(t, Operator{Operations: []Operation{{Name: "leader-transfer", Do: transfer, MustTakeEffect: true}}}, c.plan)
			s.Recovery = max(s.Recovery, c.liveness)
			expectVerdict(t, withLeader(s, "n1"), c.exit, c.text)
		})
	}
}

func TestMustTakeEffectNeedsTransferAndRole(t *testing.T) {
	do := func(env.Task, *Client, string, string) error { return nil }
	for name, probes := range map[string][]env.Probe{"compact": {"role: leader"}, "leader-transfer": nil} {
		o := Operator{Operations: []Operation{{Name: name, Do: do, MustTakeEffect: true}}}
		if _, err := o.Validate(probes); err == nil {
			t.Errorf("%s with the probes %q is accepted", name, probes)
		}
	}
}

// n3 has announced the role last, although n1 leads.
func TestFinalTransfersSurviveLateAnnouncement(t *testing.T) {
	for unelectable, exit := range map[string]int{"": run.ExitOK, "n1": run.ExitLiveness} {
		leader := "n1"
		transfer := func(_ env.Task, c *Client, node, _ string) error {
			if node == leader || node == unelectable {
				return errors.New("refused")
			}
			leader = node
			world.AnnounceRole(c, node, "leader")
			return nil
		}
		s := operated(t, Operator{Operations: []Operation{{Name: "leader-transfer", Do: transfer, MustSucceed: true}}}, "")
		expectVerdict(t, withLeader(s, "n3"), exit, "")
	}
}
