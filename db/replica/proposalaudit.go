package replica

import "fmt"

// proposalAudit checks how a leader offers its proposals to Raft, if there is a RuleObserver:
//
//   - Copies: Raft accepts a proposal at most once in a term, unless it gets a new lease index.
//   - Order: no proposal overtakes one with a lower lease index that Raft has refused.
//   - Progress: a lost proposal is offered again within ReproposeTicks, and at the next tick if
//     other requests wait for it.
//
// A leader that breaks these rules stays correct, and stalls clients only under a rare load. The
// audit keeps its own records, because it would otherwise trust the fields that it has to check.
type proposalAudit struct {
	refused     *proposal // the last one with a lease index that Raft has refused, or nil
	refusalTick int       // of the last refusal of any proposal
}

// offerResult is what became of an attempt to append a proposal to the leader's log.
type offerResult uint8

const (
	offerLost    offerResult = iota // without an error
	offerRefused                    // too much is uncommitted, or leadership is being transferred
	offerAccepted
)

// offerRecord describes the last offer of a proposal.
type offerRecord struct {
	result           offerResult
	term, leaseIndex uint64
	tick             int
}

// lastOfferWas reports whether p was last offered in term, with its present lease index and that result.
func (p *proposal) lastOfferWas(result offerResult, term uint64) bool {
	last := &p.lastOffer
	return last.result == result && last.term == term && last.leaseIndex == p.index
}

// noteOffer records an offer, and checks the rules on copies and order.
func (a *proposalAudit) noteOffer(r *Replica, p *proposal, result offerResult) {
	if r.cfg.ruleObserver() != nil {
		reportProposal(r, a.record(p, offerRecord{result, r.rn.BasicStatus().Term, p.index, r.ticks}))
	}
}

// record returns the rule that an offer breaks, or "".
func (a *proposalAudit) record(p *proposal, offer offerRecord) (broken string) {
	wasInLog := p.lastOfferWas(offerAccepted, offer.term)
	p.lastOffer = offer
	if offer.result == offerRefused {
		a.refusalTick = offer.tick
		if p.kind != KindLease {
			a.refused = p
		}
	}
	if offer.result != offerAccepted {
		return ""
	}
	if wasInLog {
		return fmt.Sprintf("proposal %s was appended to the log twice in term %d", p.id, offer.term)
	}
	first := a.refused
	isWaiting := first != nil && !first.outcome.Ready() && first.lastOfferWas(offerRefused, offer.term)
	if isWaiting && first.index < p.index {
		return fmt.Sprintf("proposal %s with lease index %d overtook the refused proposal %s with index %d", p.id, p.index, first.id, first.index)
	}
	return ""
}

// noteTick checks the rule on progress, after the reproposals of a tick.
func (a *proposalAudit) noteTick(r *Replica) {
	if len(r.proposals.pending) > 0 && r.IsLeader() && r.cfg.ruleObserver() != nil {
		reportProposal(r, a.findOverdue(r.proposals.pending, r.rn.BasicStatus().Term, r.ticks, r.cfg.Tunables.ReproposeTicks))
	}
}

// findOverdue describes a proposal that the leader should have offered by this tick, or returns "".
func (a *proposalAudit) findOverdue(pending []*proposal, term uint64, tick, reproposeTicks int) string {
	if a.refusalTick == tick {
		return "" // the others queue behind the refused one
	}
	for _, p := range pending {
		hasWaiters := p.guard.Contended() || p.call != nil && p.call.ticket.Contended()
		limit := reproposeTicks
		if hasWaiters || p.kind == KindLease {
			limit = 1
		}
		if !p.lastOfferWas(offerAccepted, term) && tick-p.lastOffer.tick >= limit {
			return fmt.Sprintf("proposal %s is not in the leader's log, and was not reproposed within its limit of %d ticks", p.id, limit)
		}
	}
	return ""
}

func reportProposal(r *Replica, broken string) {
	if broken != "" {
		r.cfg.ruleObserver().RuleBroken(fmt.Sprintf("r%d: replica %s: %s", r.rangeID, r.self, broken))
	}
}
