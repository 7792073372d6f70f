package driver

import (
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/excuse"
)

// Tolerate reports whether faults or other sessions can cause the error with which an operation has
// just failed. If so, the run fails unless it has the evidence for that.
func (c *Client) Tolerate(op *history.Op, err error) bool {
	return c.TolerateClaim(op, err, excuse.Claim{From: op.Call})
}

// TolerateClaim is like Tolerate. The caller fills in claim.From and the settings of its session.
// op may be nil.
func (c *Client) TolerateClaim(op *history.Op, err error, claim excuse.Claim) bool {
	if err == nil {
		return false
	}
	claim.Code = excuse.ClaimCode(SQLState(err), err.Error())
	if claim.Code == "" { // the connection has failed
		claim.Code = excuse.CodeNoResponse
	}
	// Final reads have a deadline of their own, and fail the run unless they succeed by then.
	if c.Purpose == history.ForFinalCheck || c.Excuses == nil {
		return excuse.Claimable(claim.Code)
	}
	claim.Client, claim.To, claim.Message = c.Name(), c.Now(), err.Error()
	if op != nil {
		claim.Ops = []int{op.ID}
		if op.Stale && claim.Code == excuse.CodeExpired { // its snapshot can be as old as the run
			claim.From = 0
		}
	}
	return c.Excuses.Claim(claim)
}
