package setup

import (
	"context"
	"slices"

	"holdfast/recovery/resume"
	"holdfast/recovery/settings"
	"holdfast/vault"
)

// Recall asks the vault what the machines did that this one may have replaced, and notes that for the Successor.
func (r Run) Recall(ctx context.Context, v *vault.Session) {
	if r.Enrolling {
		r.noteDevices(v.Replica.History, v.Replica.Device())
	}
	if !r.needsRecall(v) {
		return
	}
	book := r.Successor().Book()
	found, err := settings.ReadToResume(ctx, v.Catalog, r.AsOf)
	if err != nil {
		r.Show(LostUnknown{err})
		_ = book.Update(func(record *resume.Record) { record.Unread = true }) // the step has failed in any case
		return
	}
	found = r.Successor().LikelyLost(slices.DeleteFunc(found, func(m settings.Machine) bool { return m.Device == v.Replica.Device() }))
	if len(found) == 0 && !resume.Any(r.Home) {
		return
	}
	if err := book.Remember(found); err != nil {
		r.Show(LostNotNoted{err})
	}
}

// needsRecall reports whether the record of the lost machines is still to be made, is of no use, or is wanted as of another time.
func (p *Plan) needsRecall(v *vault.Session) bool {
	if !p.Recalls {
		return false
	}
	record, damaged := p.Successor().Book().Load()
	mayReplace := p.Start == StartKit || p.isUnusedWithKit(v) || p.TakeOver || len(p.Revoked) > 0
	mayReplace = mayReplace || p.Enrolling
	isFirst := mayReplace && len(record.Machines) == 0
	return isFirst || record.Unread || damaged != nil || !p.AsOf.IsZero()
}

// JoinsOthers reports whether this machine is new in a vault that other machines may have used.
func (p *Plan) JoinsOthers(v *vault.Session) bool {
	if p.Start == StartKit {
		return true
	}
	return p.isUnusedWithKit(v) && len(v.Replica.History.Devices()) > 1
}

// isUnusedWithKit reports whether the request has a kit, and this machine has stored nothing yet.
func (p *Plan) isUnusedWithKit(v *vault.Session) bool {
	return p.Phrase != "" && v.Replica.History.Height(v.Replica.Device()) == 0
}
