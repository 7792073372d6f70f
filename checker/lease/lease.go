package lease

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Options say how exact a store's time is.
type Options struct {
	// Drift is by how many millionths a node's monotonic clock may run fast, and so end a lease early. It is not negative.
	Drift int64
	// Grace is how long after its TTL a lease may still have keys in the last read. A new leader may renew all leases,
	// so the faults must have healed a TTL and a grace before that read.
	Grace time.Duration
}

// Defaults: the fastest clock that a seed draws, and the time that a run allows for recovery.
const (
	DefaultDrift = 100_000
	DefaultGrace = 5 * time.Second
)

// Check makes four verdicts:
//
//	lease-keys     the keys of a lease vanish together, with its revocation at the latest, and stay away
//	lease-ttl      unless it is revoked, a lease lasts for its TTL from the beginning of each renewal that was acknowledged
//	lease-renewal  a renewal does not succeed after the lease has ended, and is not refused while the lease has keys
//	lease-expiry   the last read finds no key of a lease whose TTL is over
//
// A pass warns of leases that have keys but no acknowledged grant, which may precede the history.
// An error says which operation is not of the form that the package describes.
func Check(h *history.History, o Options) ([]checker.Verdict, error) {
	ops, err := read(h)
	if err != nil {
		return nil, err
	}
	var keys, early, renewal, expiry tally
	ops.sightings(&keys)
	for _, l := range ops.leases {
		l.answers()
	}
	ops.absences(&keys)
	for _, l := range ops.leases {
		l.staysGone(&keys)
		l.checkViews(&keys)
		l.lasts(&early, o.Drift)
		l.renews(&renewal)
	}
	ops.expire(&expiry, o.Grace)
	verdicts := []checker.Verdict{
		keys.verdict("lease-keys", "lease", "the keys of %s were deleted atomically and permanently"),
		early.verdict("lease-ttl", "expired lease", "%s lasted for the TTL"),
		renewal.verdict("lease-renewal", "answer", "%s to grants and renewals agree with the keys"),
		expiry.verdict("lease-expiry", "abandoned lease", "%s expired"),
	}
	wasRead := func(l *lease) bool { return len(l.views) > 0 }
	if verdicts[0].Valid == checker.Vacuous && !slices.ContainsFunc(ops.leases, wasRead) {
		verdicts[0].Summary = "no read found a key; read the keys while their leases last"
	}
	if ids := ops.withoutGrant(); len(ids) > 0 && verdicts[0].Valid == checker.OK {
		verdicts[0].Remarks.Add(checker.UnjudgedOperations, fmt.Sprintf("existence and expiry were not checked for %s with keys but no acknowledged grant, such as lease %d",
			checker.Plural(len(ids), "lease"), ids[0]))
	}
	return verdicts, nil
}

// withoutGrant returns the leases that had a key, and whose TTL no response states.
func (o *operations) withoutGrant() (ids []int64) {
	statesTTL := func(op *history.Op) bool {
		_, promised := ttl(op)
		return promised
	}
	for _, l := range o.leases {
		if l.alive != nil && !slices.ContainsFunc(l.renewals, statesTTL) {
			ids = append(ids, l.id)
		}
	}
	return ids
}

// tally is what one check has judged and found.
type tally struct {
	judged   int
	findings []checker.Finding
}

// count counts a lease as judged if a read has found one of its keys. Otherwise a store that keeps
// no keys would pass.
func (t *tally) count(l *lease) {
	if len(l.views) > 0 {
		t.judged++
	}
}

func (t *tally) object(text string, ops ...*history.Op) {
	f := checker.Finding{Text: text}
	for _, op := range ops {
		if op == nil || slices.Contains(f.Ops, op.ID) {
			continue
		}
		if f.When = max(f.When, op.Call); op.Return != history.Never {
			f.When = max(f.When, op.Return)
		}
		f.Ops, f.Text = append(f.Ops, op.ID), f.Text+"\n  "+op.String()
	}
	t.findings = append(t.findings, f)
}

func (t *tally) verdict(check, thing, passed string) checker.Verdict {
	v := checker.Verdict{Check: check, Valid: checker.OK, Summary: fmt.Sprintf(passed, checker.Plural(t.judged, thing)), Counts: []checker.Count{{Name: thing + "s", N: int64(t.judged)}}}
	if v.Report(t.findings); len(t.findings) > 0 {
		v.Valid = checker.Violation
		v.Summary, _, _ = strings.Cut(v.Details[0], ".\n")
	} else if t.judged == 0 {
		v.Valid, v.Summary = checker.Vacuous, "there is no "+thing+" to check"
	}
	return v
}

// sightings records the keys that reads found, and a finding for each that no attachment explains.
func (o *operations) sightings(t *tally) {
	for _, r := range o.reads {
		for _, id := range r.Actions[0].Result.List() {
			switch k := o.keys[id]; {
			case k == nil:
				t.object(fmt.Sprintf("A read found key %d, which no client attached.", id), r)
			case k.attach.Outcome == history.Fail || refused(k.attach) || k.attach.Call > r.Return:
				t.object(fmt.Sprintf("A read found key %d, whose attachment failed or had not begun.", id), k.attach, r)
			case k.lastRead == r:
				t.object(fmt.Sprintf("A read found key %d twice.", id), r)
			default:
				k.found(r)
				k.addToView(r)
			}
		}
	}
}

// absences notes the reads that missed a key which had been there before they began.
func (o *operations) absences(t *tally) {
	var future, due []*key
	for _, l := range o.leases {
		future = append(future, l.keys...)
	}
	future = slices.DeleteFunc(future, func(k *key) bool { return k.known == nil })
	slices.SortStableFunc(future, func(a, b *key) int { return cmp.Compare(a.known.Return, b.known.Return) })
	for _, r := range o.reads {
		for ; len(future) > 0 && future[0].known.Return < r.Call; future = future[1:] {
			due = append(due, future[0])
		}
		// Once a lease is gone, staysGone objects to any key of it.
		due = slices.DeleteFunc(due, func(k *key) bool { return k.lease.gone != nil && k.lease.gone.Return < r.Call })
		found := map[int64]bool{}
		for _, id := range r.Actions[0].Result.List() {
			found[id] = true
		}
		for _, k := range due {
			if found[k.id] {
				continue
			}
			k.lease.ended(r, k)
			if i := slices.IndexFunc(k.lease.keys, func(other *key) bool { return found[other.id] }); i >= 0 {
				t.object(fmt.Sprintf("A read found key %d of lease %d, but not its key %d.", k.lease.keys[i].id, k.lease.id, k.id), k.known, r)
			}
		}
	}
}

// missedSince is the operation which shows that the key that a read missed had been there; nil if no read shows the end.
func (l *lease) missedSince() *history.Op {
	if l.missed == nil {
		return nil
	}
	return l.missed.known
}

func (l *lease) staysGone(t *tally) {
	if l.gone == nil || l.alive == nil {
		return
	}
	t.count(l)
	if l.alive.Call > l.gone.Return {
		t.object(fmt.Sprintf("Lease %d has a key after it has ended.", l.id), l.missedSince(), l.gone, l.alive, l.aliveBy)
	}
}

func (l *lease) lasts(t *tally, drift int64) {
	end := l.gone
	if l.unknown != nil && !l.wronglyRefused() {
		end = firstToEnd(end, l.unknown)
	}
	if end == nil || l.revoke != nil && l.revoke.Call <= end.Return {
		return
	}
	t.count(l)
	for _, op := range slices.Backward(l.renewals) {
		d, promised := ttl(op)
		least := d / time.Duration(1e6+drift) * 1e6 // rounded down to a millisecond
		if lasted := time.Duration(end.Return - op.Call); promised && lasted >= 0 && lasted < least {
			t.object(fmt.Sprintf("Lease %d ended at most %v after a renewal for %v began.", l.id, lasted, d), l.missedSince(), op, end)
			return
		}
	}
}

// wronglyRefused reports whether the lease had a key after a renewal was told that there is no such lease.
func (l *lease) wronglyRefused() bool {
	return l.unknown != nil && l.alive != nil && l.alive.Call > l.unknown.Return
}

func (l *lease) renews(t *tally) {
	if l.wronglyRefused() {
		t.object(fmt.Sprintf("A renewal failed because lease %d did not exist, but the lease had a key afterwards.", l.id), l.unknown, l.alive, l.aliveBy)
	}
	for _, op := range l.renewals {
		if op.Outcome == history.OK {
			t.judged++
		}
		if _, promised := ttl(op); !promised {
			continue
		}
		if l.gone != nil && op.Call > l.gone.Return {
			t.object(fmt.Sprintf("Lease %d was renewed after it had ended.", l.id), l.missedSince(), l.gone, op)
		} else if l.unknown != nil && op.Call > l.unknown.Return {
			t.object(fmt.Sprintf("Lease %d was renewed after a renewal had reported that it did not exist.", l.id), l.unknown, op)
		}
	}
}

// expire judges the leases that had keys, and whose TTL was over a grace before the last read. A renewal without an answer
// counts from when its client gave up, or else from its call.
func (o *operations) expire(t *tally, grace time.Duration) {
	if len(o.reads) == 0 {
		return
	}
	last := o.reads[len(o.reads)-1]
	for _, l := range o.leases {
		var renewed *history.Op
		at, longest := int64(0), time.Duration(-1)
		for _, op := range l.renewals {
			if d, promised := ttl(op); promised {
				longest = max(longest, d)
			}
			until := op.Return
			if until == history.Never {
				until = op.Call
			}
			if until >= at && !refused(op) {
				renewed, at = op, until
			}
		}
		if l.alive == nil || longest < 0 || last.Call-at <= int64(longest+grace) {
			continue
		}
		if l.revoke == nil {
			t.count(l)
		}
		if slices.ContainsFunc(l.keys, func(k *key) bool { return slices.Contains(last.Actions[0].Result.List(), k.id) }) {
			t.object(fmt.Sprintf("Lease %d still has a key %v after its last renewal for %v.", l.id, time.Duration(last.Call-at), longest), renewed, last)
		}
	}
}
