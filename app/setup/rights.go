package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/recovery/resume"
	"holdfast/vault/replica/history"
)

// This file holds which rights a machine keeps that setup has enrolled with the kit. It begins with full ones, since only
// a reader can tell which machines it replaces.

// Terms are the part of a grant that a replacement inherits.
type Terms struct {
	Rights ledger.Rights
	Quota  int64 // on each node; 0 for no limit
}

// enrolment is noted before setup enrols a machine, and until that has the rights that it keeps.
type enrolment struct {
	Recovered bool `json:"recovered,omitempty"` // the machine has had the vault's data
}

func (p *Plan) enrolmentFile() atomicfile.JSONFile {
	const limit = 1 << 10
	return atomicfile.JSONFile{Path: filepath.Join(p.Home.Dir, "enrolling-"+p.Name+".json"), Limit: limit, OnDamage: atomicfile.IgnoreDamage}
}

// loadEnrolment lets a repeated setup go on as the one that was cut off.
func (p *Plan) loadEnrolment() {
	_, err := os.Stat(p.enrolmentFile().Path)
	p.Enrolling = err == nil
	note, _ := atomicfile.LoadJSON[enrolment](p.enrolmentFile()) // without it, only a machine that is gone counts as replaced
	p.WasReader = p.WasReader || note.Recovered
}

func (p *Plan) endEnrolment() error {
	if err := linkguard.Remove(p.enrolmentFile().Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	p.Enrolling = false
	return nil
}

// noteDevices keeps what the ledger says of the machines that this one may replace.
func (p *Plan) noteDevices(h *history.History, self ident.PublicKey) {
	p.grants = map[ident.PublicKey]Terms{}
	p.hasStored = h.Height(self) > 0
	var newest time.Time
	for _, d := range h.Devices() {
		key := d.Grant.Device
		if key == self {
			continue
		}
		if d.Grant.Rights.CanAppend() {
			p.grants[key] = Terms{d.Grant.Rights, d.Grant.Quota}
		}
		for _, l := range h.Lanes[key] {
			if l.IsBucketCommit() && l.Time.After(newest) {
				newest = l.Time
				p.bucketWriter = key
			}
		}
	}
}

// Inherited returns the widest terms of the machines that this one replaces. It is false if there is none, if the owner
// has asked for full rights, and once the machine has the rights that it keeps.
//
// SPEC: It replaces the lost machines that are revoked or declared gone. If there is none, a recovered machine replaces all that setup offers.
func (p *Plan) Inherited() (Terms, bool) {
	if !p.Enrolling || p.FullRights {
		return Terms{}, false
	}
	record, _ := p.Successor().Book().Load() // Run.Recall reports that
	lost := slices.DeleteFunc(record.Machines, func(l resume.Lost) bool {
		_, isKnown := p.grants[l.Device]
		wasOnlyGateway := len(l.Sources) == 0 && l.Device != p.bucketWriter // another has taken over its buckets
		return !isKnown || wasOnlyGateway
	})
	replacesAll := p.Successor().hasOldData() && !slices.ContainsFunc(lost, resume.Lost.IsGone)
	var all []Terms
	for _, l := range lost {
		if l.IsGone() || replacesAll {
			all = append(all, p.grants[l.Device])
		}
	}
	if len(all) == 0 {
		return Terms{}, false
	}
	return widest(all), true
}

// widest takes at least one.
func widest(all []Terms) Terms {
	order := []ledger.Rights{ledger.Append, ledger.Gateway, ledger.Full}
	most := all[0]
	for _, t := range all[1:] {
		if slices.Index(order, t.Rights) > slices.Index(order, most.Rights) {
			most.Rights = t.Rights
		}
		if t.Quota == 0 || most.Quota == 0 {
			most.Quota = 0
		} else {
			most.Quota = max(most.Quota, t.Quota)
		}
	}
	return most
}

// LastingRights returns the rights that this machine has once setup is complete. Its jobs are written for those.
func (p *Plan) LastingRights() ledger.Rights {
	if t, inherits := p.Inherited(); inherits && p.Rights == ledger.Full {
		return t.Rights
	}
	if p.FullRights && p.Words != nil {
		return ledger.Full
	}
	return p.Rights
}

// StaysFull reports whether this machine may read and delete once setup is complete.
func (p *Plan) StaysFull() bool { return p.LastingRights() == ledger.Full }

func (p *Plan) changesRights() bool { return p.Enrolling || p.FullRights }
