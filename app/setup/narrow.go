package setup

import (
	"context"
	"errors"
	"fmt"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// This file holds how a replacement comes to the rights of Plan.Inherited. Each step can be cut off and repeated.
//
// SPEC: Once setup is complete, nothing that holdfast keeps on the replacement of an `append` machine opens a backup, or gives more than that right.

// Opener opens the plan's vault.
type Opener func(context.Context) (*vault.Session, error)

func (r Run) enrol(ctx context.Context) error {
	if err := linkguard.MkdirAll(r.Home.Dir, 0o700); err != nil {
		return err
	}
	if err := atomicfile.SaveJSON(r.enrolmentFile(), enrolment{Recovered: r.Successor().hasOldData()}); err != nil {
		return err
	}
	return r.Commands.Enrol(ctx)
}

// PrepareRights comes before the first backup. Full rights are settled at once.
func (r Run) PrepareRights(ctx context.Context, open Opener) error {
	t, inherits := r.Inherited()
	switch {
	case r.FullRights:
		return r.settle(ctx, open, Terms{Rights: ledger.Full})
	case !inherits, t.Rights == ledger.Gateway:
		return nil
	case t.Rights == ledger.Full:
		return r.settle(ctx, open, t)
	}
	return r.replaceIndexIdentity(ctx)
}

// replaceIndexIdentity drops the identity that a reader's grant names. Each change of the vault's key seals the vault's
// identities to that one, and the ledger keeps them for ever. Only the narrow grant names the new one.
func (r Run) replaceIndexIdentity(ctx context.Context) error {
	release, err := r.Home.Lock(ctx, r.Name, local.Options{})
	if err != nil {
		return err
	}
	defer release()
	p, err := r.Home.Load(r.Name)
	if err != nil {
		return err
	}
	g, err := ledger.ReadGrant(p.Grant)
	if err != nil {
		return err
	}
	if !g.Rights.CanRead() || g.Index != p.Index.Recipient().String() {
		return nil
	}
	if _, p.Index, err = local.NewDeviceKeys(); err != nil {
		return err
	}
	return r.Home.Save(p)
}

// NarrowRights follows the first backups, which only a reader can compare with the old machine's.
func (r Run) NarrowRights(ctx context.Context, open Opener, done Progress) error {
	isCompared := r.hasStored // without a job, the owner makes the backup
	if done.HasJobs {
		isCompared = done.Saved
	}
	t, inherits := r.Inherited()
	record, _ := r.Successor().Book().Load() // Run.Recall has reported that
	switch {
	case r.FullRights, record.Unread: // that step has failed
		return nil
	case !inherits && isCompared, len(record.Machines) == 0:
		return r.endEnrolment()
	case !inherits: // the owner may yet take over
		return nil
	case !isCompared && !t.Rights.CanRead() && r.Rights == ledger.Full:
		r.Show(RightsWait{t.Rights})
		return nil
	}
	if !t.Rights.CanRead() { // PrepareRights may have failed
		if err := r.replaceIndexIdentity(ctx); err != nil {
			return err
		}
	}
	return r.settle(ctx, open, t)
}

// settle enrols this device again, unless it has the terms. Nodes then refuse its earlier grants, which were issued before.
func (r Run) settle(ctx context.Context, open Opener, t Terms) error {
	v, err := open(ctx)
	if err != nil {
		return err
	}
	isSettled, err := r.regrant(ctx, v, t)
	err = errors.Join(err, v.Close())
	if err != nil || !isSettled {
		return err
	}
	// The cache has what the recovery has opened. All profiles of the vault share it, and a gateway may be using it.
	if !r.Rights.CanRead() && r.Home.Cache != "" && len(r.OtherProfiles(ledger.Rights.CanWriteBuckets)) == 0 {
		if err := linkguard.RemoveAll(r.Home.CacheDir(r.ID)); err != nil {
			return fmt.Errorf("remove the cache: %w", err)
		}
	}
	return r.endEnrolment()
}

// regrant is false if it needs the kit, and lacks it.
func (r Run) regrant(ctx context.Context, v *vault.Session, t Terms) (bool, error) {
	rep := v.Replica
	if _, err := rep.Sync(ctx); err != nil {
		return false, err
	}
	g := rep.History.Grants[rep.Device()]
	index := rep.Profile.Index.Recipient().String()
	if g.Rights != ledger.Full && !r.FullRights { // only the owner's word widens them
		t = Terms{g.Rights, g.Quota}
	}
	if t != (Terms{g.Rights, g.Quota}) || g.Index != index {
		if r.Words == nil {
			r.Show(RightsWait{t.Rights})
			return false, nil
		}
		quota := devices.TotalQuota(ledger.Grant{Quota: t.Quota}, rep.Charter())
		request := ledger.JoinRequest{Device: g.Device, Name: g.Name, Index: index}
		if _, _, err := v.Registry.AddDevice(ctx, r.Words.Entropy, devices.NewDevice{Request: request, Rights: t.Rights, Quota: quota}); err != nil {
			return false, err
		}
		if _, err := rep.Sync(ctx); err != nil { // the profile takes the grant
			return false, err
		}
		r.Show(RightsSet{t.Rights, quota})
	}
	r.Rights = t.Rights
	if t.Rights.CanRead() {
		return true, nil
	}
	rep.Profile.Identities = nil // a run that was cut off may have missed the enrolment that drops them
	return true, r.Home.Save(rep.Profile)
}

// OtherProfiles returns the further names under which this machine has some rights in the vault.
func (p *Plan) OtherProfiles(has func(ledger.Rights) bool) (found []string) {
	names, _ := p.Home.Names() // FindVault has listed them
	for _, name := range names {
		profile, err := p.Home.Load(name)
		if err != nil || profile.Vault != p.ID || name == p.Name {
			continue
		}
		if g, err := ledger.ReadGrant(profile.Grant); err == nil && has(g.Rights) {
			found = append(found, name)
		}
	}
	return found
}
