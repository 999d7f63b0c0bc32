package ledger

import (
	"fmt"
	"time"
)

// The longest times that a charter may bring in. What an older charter says beyond them
// counts as these: see Terms.
const (
	// MostCooling leaves a request 30 days of its life: for the approvals before the
	// cooling-off, and to be carried out after it.
	MostCooling   = RequestLife - 30*24*time.Hour
	MostTrash     = RequestLife
	MostRetention = 30 * 366 * 24 * time.Hour
	// MostStrictHolds is the highest limit of strict holds.
	MostStrictHolds = MostRetention
)

// mostIdentityStep lets a rotation skip one identity number. A larger step could take the last
// number, and no rotation would be possible after it.
const mostIdentityStep = 2

// CheckSettings decides whether a charter may bring in its times and its identity number:
// ErrSetting if a request could never pass under it. A successor may keep what prev has; of a
// first charter prev is the zero value.
//
// SPEC: cooling is at most 60 days, trash 90 days and retention and strict 30 years of 366 days,
// unless unchanged from the predecessor.
func CheckSettings(prev, next Charter) error {
	for _, t := range []struct {
		name      string
		was, will int64
		most      time.Duration
	}{
		{"cooling-off", prev.Cooling, next.Cooling, MostCooling},
		{"time in the trash", prev.Trash, next.Trash, MostTrash},
		{"retention", prev.Retention, next.Retention, MostRetention},
		{"limit of strict holds", prev.StrictHolds, next.StrictHolds, MostStrictHolds},
	} {
		if t.will > t.was && seconds(t.will) > t.most {
			return fmt.Errorf("%w: a %s of %d days, at most %d are possible", ErrSetting, t.name, t.will/(24*3600), int64(t.most/(24*time.Hour)))
		}
	}
	// SPEC: Members that freeze or vote refuse an `identity` that rises by more than 2.
	if prev.Number > 0 && next.Identity-prev.Identity > mostIdentityStep {
		return invalid(LabelCharter, "identity %d after %d", next.Identity, prev.Identity)
	}
	return nil
}
