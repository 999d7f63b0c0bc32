package node

import (
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/node/backupwatch"
	"holdfast/node/clock"
	"holdfast/node/volume"
)

// This file gives package backupwatch what this node knows, and makes alerts of its report.

const (
	categoryBackups = "backups"

	// catchUpTime is for how long a node must have been in contact with a vault's members before it calls a backup
	// missing. The status may have been counted before the first entries arrived.
	catchUpTime = 5 * time.Minute
)

// ownedVaults are this node's vaults by the keys of their participants. The zero key has the unclaimed ones.
type ownedVaults map[ident.PublicKey][]backupwatch.Stored

// ownedVaults returns nil without a list of participants.
func (n *Node) ownedVaults(p *volume.Stores, vaults []VaultStatus) ownedVaults {
	if n.keeper == nil || n.keeper.List() == nil {
		return nil
	}
	l, owned := n.keeper.List(), ownedVaults{}
	for _, v := range vaults {
		id, err := ident.ParseCID(v.Vault)
		if err != nil {
			continue
		}
		participant, _ := l.OfOwner(n.policy.OwnerOf(p, id))
		owned[participant.Key] = append(owned[participant.Key], n.storedVault(p, id, v))
	}
	for _, some := range owned {
		addCreated(p, some)
	}
	return owned
}

func (n *Node) storedVault(p *volume.Stores, id ident.CID, v VaultStatus) backupwatch.Stored {
	s := backupwatch.Stored{Vault: backupwatch.Vault{ID: v.Vault, Margin: v.Report, Bytes: v.Bytes, Evicted: n.policy.Evicted(id)}}
	isFormerMember := v.Catalog != nil && v.Report == nil // its ledger gets no new entries
	if !v.Member || isFormerMember {
		return s
	}
	contact, informed := n.puller.Informed(p, id)
	s.Member, s.History = true, v.backups
	s.CaughtUp = informed && n.now().Sub(contact.Unbroken) >= catchUpTime
	return s
}

// addCreated verifies a charter for each of one participant's vaults, so it does that only where their order matters.
func addCreated(p *volume.Stores, vaults []backupwatch.Stored) {
	differs := func(v backupwatch.Stored) bool { return v.Member != vaults[0].Member }
	if !slices.ContainsFunc(vaults, differs) {
		return
	}
	for i, v := range vaults {
		vaults[i].Created = createdAt(p, v.ID)
	}
}

// createdAt returns zero for a vault whose first charter cannot be read.
func createdAt(p *volume.Stores, vault string) time.Time {
	id, err := ident.ParseCID(vault)
	if err != nil {
		return time.Time{}
	}
	signed, err := p.KnownCharter(id)
	if err != nil {
		return time.Time{}
	}
	first, err := ledger.VerifyFirstCharter(signed)
	if err != nil {
		return time.Time{}
	}
	return ledger.Time(first.Created)
}

// judgeBackups returns nil without a list of participants.
func (n *Node) judgeBackups(s Status) *backupwatch.Report {
	if n.keeper == nil || n.keeper.List() == nil {
		return nil
	}
	l, now := n.keeper.List(), n.now()
	f := backupwatch.Facts{Now: clock.Corrected(now, s.othersAhead()), ClockTrusted: n.trustsClock(now), VaultsListed: s.owned != nil}
	claims := map[ident.PublicKey]bool{}
	for _, p := range l.Users() {
		claims[p.Key] = true
	}
	for _, p := range l.Participants() {
		f.Owners = append(f.Owners, backupwatch.Owner{Participant: p, Self: p.Key == n.keys.Cert.Operator, Claims: claims[p.Key], Vaults: s.owned[p.Key]})
	}
	f.Unclaimed = s.owned[ident.PublicKey{}]
	r, err := n.backups.Look(f)
	if err != nil {
		n.log.Warn("an alarm about backups may be sent again after a restart", "error", err)
	}
	return &r
}

// ofBackups has an alert for each participant that has missed a backup, and tells the routes of the silent ones.
// A seat has none: the status of its store's owner watches his backups.
func ofBackups(r *backupwatch.Report, isSeat bool) (list []Alert) {
	if r == nil || isSeat {
		return nil
	}
	for _, p := range r.Participants {
		one := Alert{Category: categoryBackups, about: p.Fingerprint, Remedy: p.Next()}
		last := "; the last one that this node has seen is of " + prose.StampText(p.LastBackup)
		switch p.State {
		case backupwatch.Missed:
			one.Severity, one.Text = Info, p.Label+" has missed a backup"+last
		case backupwatch.Silent:
			// SPEC: Each route is told once.
			one.Severity, one.Text = Warning, p.Label+" has stopped making backups"+last
			one.occasion = prose.StampText(p.LastBackup)
		default:
			continue
		}
		list = append(list, one)
	}
	return list
}
