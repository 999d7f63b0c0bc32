package policy

import (
	"maps"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Until returns when this node stops taking a vault's shards; zero for never. It counts the end of a notice of eviction.
func (o *Policy) Until(vault ident.CID) time.Time {
	if o == nil {
		return time.Time{}
	}
	one, _ := o.allowance(vault)
	notice := o.Eviction(vault)
	allowanceEndsFirst := over(one.Until, notice.End())
	if !notice.Given() || allowanceEndsFirst {
		return one.Until
	}
	return notice.End()
}

// Ending lists the allowances in force that end within ledger.Notice of now, before or after it,
// the earliest first.
func (o *Policy) Ending(now time.Time) []Allowance {
	inForce := allowances{}
	maps.Copy(inForce, o.granted.Get())
	maps.Copy(inForce, o.allowed.Get())
	list := slices.DeleteFunc(inForce.list(), func(one Allowance) bool {
		return !ledger.NoticeDue(one.Until, now) || now.Sub(one.Until) > ledger.Notice
	})
	slices.SortStableFunc(list, func(a, b Allowance) int { return a.Until.Compare(b.Until) })
	return list
}

// Until returns when the roster stops admitting an operator; zero for never.
func (r Roster) Until(operator ident.PublicKey) time.Time { return r.names[operator].until }

// AdmittedUntil returns when the roster stops admitting this node's operator; zero for never.
func (o *Policy) AdmittedUntil() time.Time { return o.roster.Get().Until(o.Certificate().Operator) }
