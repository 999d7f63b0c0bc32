package charters

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
)

// This file holds what an owner's change does to a vault that follows its operators, or begins to.

// Who cannot read a charter of version 3 loses the vault, and the veto with it.
var (
	// ErrOldGuardian says that a guardian has not shown that her program reads it.
	ErrOldGuardian = errkind.New(errkind.Forbidden, "a guardian could no longer watch the vault")
	// ErrOldDevice says that a device with a veto has not shown that its program reads it.
	ErrOldDevice = errkind.New(errkind.Forbidden, "a device could no longer use the vault")
)

// ErrNotFollowing says that operators are declined in the charter of a vault that does not follow them.
var ErrNotFollowing = errors.New("the vault does not follow its operators")

// changeFollowing applies the owner's consent to a successor whose members and holders are settled.
func (chg *Changer) changeFollowing(next *ledger.Charter, c Change) error {
	switch c.Following.Consent {
	case Given:
		if err := c.Following.check(next.Network, ZonesOf(next.Members)); err != nil {
			return err
		}
		next.V, next.Follow = ledger.CharterV3, c.Following.follow()
	case Refused:
		next.Follow = ledger.Follow{}
	case Unsaid:
	}
	if !next.Follows() {
		next.Candidates, next.Declined = nil, nil
		if len(c.Decline)+len(c.Accept) > 0 {
			return ErrNotFollowing
		}
		return nil
	}
	next.Declined = chg.declinedAfter(*next, c)
	next.Candidates = slices.DeleteFunc(slices.Clone(next.Candidates), func(s ledger.Server) bool {
		_, votes := next.Member(s.Operator)
		return votes || next.Declines(s.Operator) || !next.Admits(s.Operator)
	})
	return Following{After: next.AbsentAfter()}.check(next.Network, ZonesOf(next.Members))
}

// declinedAfter returns whom the members may not bring in under a successor.
//
// SPEC: The owner's program declines each operator that it removes or leaves out.
func (chg *Changer) declinedAfter(next ledger.Charter, c Change) []ident.PublicKey {
	declined := slices.Concat(next.Declined, c.Decline, removedBy(chg.Charter(), next))
	if !chg.Charter().Follows() {
		declined = append(declined, chg.removedEarlier(next)...)
	}
	wanted := slices.AppendSeq(slices.Concat(c.Accept, c.Add, c.Admit), maps.Values(c.Replace))
	declined = slices.DeleteFunc(declined, func(o ident.PublicKey) bool { return slices.Contains(wanted, o) })
	slices.SortFunc(declined, ident.PublicKey.Compare)
	return slices.Compact(declined)
}

// removedBy returns the operators that have a vote or may hold shards under one charter, and not under the other.
func removedBy(before, after ledger.Charter) []ident.PublicKey {
	return slices.DeleteFunc(before.Holders(), func(o ident.PublicKey) bool {
		_, voted := before.Member(o)
		_, votes := after.Member(o)
		unseated := voted && !votes
		return !unseated && after.Admits(o)
	})
}

// removedEarlier returns the operators that the owner has removed, and that do not have their place back in next.
func (chg *Changer) removedEarlier(next ledger.Charter) (removed []ident.PublicKey) {
	all := chg.Chain().Since(chg.Vault())
	for i, after := range all[1:] {
		if after.ByMembers() {
			continue
		}
		stillOut := removedBy(all[i], next)
		for _, o := range removedBy(all[i], after) {
			if slices.Contains(stillOut, o) {
				removed = append(removed, o)
			}
		}
	}
	return removed
}

// checkVetoersRead refuses an upgrade to version 3 while somebody with a veto may be unable to read it.
func (chg *Changer) checkVetoersRead(ctx context.Context, next ledger.Charter) error {
	if chg.Charter().NamesServers() || !next.NamesServers() {
		return nil
	}
	if len(chg.Charter().Guardians) == 0 {
		return chg.checkDevicesRead(ctx, next.V)
	}
	var why []string
	for _, r := range chg.unreadyGuardians(ctx, next.V) {
		why = append(why, r.Text)
	}
	if len(why) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %s", ErrOldGuardian, strings.Join(why, "; "))
}

// checkDevicesRead judges each other full device by its newest entry. The members do not check this,
// since whoever has the words can revoke a device at once.
//
// SPEC: Without guardians, the owner's program also needs reads of at least 3 in the newest entry of every other full device.
func (chg *Changer) checkDevicesRead(ctx context.Context, version int64) error {
	var old []string
	for _, d := range chg.History.Devices() {
		hasVeto := !d.Revoked && d.Grant.Rights == ledger.Full && d.Grant.ValidAt(chg.Council().Now()) == nil
		if !hasVeto || d.Grant.Device == chg.Device() {
			continue
		}
		reads, err := chg.versionReadBy(ctx, d.Grant.Device)
		if err != nil {
			return err
		}
		if reads < version {
			old = append(old, fmt.Sprintf("%q", d.Grant.Name))
		}
	}
	if len(old) == 0 {
		return nil
	}
	return fmt.Errorf("%w: no backup from a current holdfast is known of %s", ErrOldDevice, strings.Join(old, ", "))
}

// versionReadBy returns the newest version of the charter that a device has said it reads; 0 if it has not.
func (chg *Changer) versionReadBy(ctx context.Context, device ident.PublicKey) (int64, error) {
	head, ok := chg.History.Head(device)
	if !ok {
		return 0, nil
	}
	signed, err := chg.EncodedEntry(ctx, head)
	if err != nil {
		return 0, err
	}
	e, err := ledger.ParseEntry(signed)
	return e.Reads, err
}
