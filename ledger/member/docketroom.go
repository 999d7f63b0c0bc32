package member

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

const (
	// maxCases is how many requests of a vault are remembered that came to nothing, or may
	// yet: for as long as they could come again.
	maxCases = 1024
	// caseUnit is the size that counts as one request. Clients have to fetch them all.
	caseUnit = 64 << 10

	// Of the open requests, and of those that are remembered, all devices together get so
	// many parts: the rest is the owner's. One device may ask while it has fewer than are left
	// for devices, so that a job which asks every night can wait for a month.
	askersParts  = 8
	devicesParts = 5
)

// checkRoom holds how many requests are kept under the charter in force, of all, of
// devices, and of the one that asks.
func (v *vault) checkRoom(x index, by ident.PublicKey, now time.Time) error {
	ids, err := x.pending()
	if err != nil {
		return err
	}
	var all, devices, own asked
	for _, id := range ids {
		c, err := x.gather(id)
		if err != nil {
			return err
		}
		// Old requests are pruned only after a new one is taken, so they must not keep it out.
		old := now.After(ledger.Time(c.First).Add(ledger.RequestKept))
		if old || c.Asked().Charter != v.inForce().CID() {
			continue
		}
		open := len(c.Vetoes) == 0 && now.Before(ledger.Time(c.First).Add(ledger.RequestLife))
		weight := 1 + (len(c.Request.Object)+len(c.Successor.Object))/caseUnit
		all.add(open, weight)
		if asker := c.Asked().By; asker != v.inForce().Owner {
			devices.add(open, weight)
			if asker == by {
				own.add(open, weight)
			}
		}
	}
	switch owner := by == v.inForce().Owner; {
	case all.above(askersParts):
		return fmt.Errorf("%w: %d open requests", ErrFull, all.open)
	case !owner && devices.above(devicesParts):
		return fmt.Errorf("%w: %d open requests by devices; the owner can still make one", ErrFull, devices.open)
	case !owner && own.more(devices):
		return fmt.Errorf("%w: %d open requests by this device", ErrFull, own.open)
	}
	return nil
}

// asked counts requests, a large one as several.
type asked struct{ open, kept int }

func (a *asked) add(open bool, weight int) {
	if a.kept += weight; open {
		a.open += weight
	}
}

// above reports whether so many parts of what there is room for are taken.
func (a asked) above(parts int) bool {
	return a.open >= ledger.MaxOpen*parts/askersParts || a.kept >= maxCases*parts/askersParts
}

// more reports whether these are no fewer than what is left for devices.
func (a asked) more(devices asked) bool {
	return a.open >= ledger.MaxOpen*devicesParts/askersParts-devices.open || a.kept >= maxCases*devicesParts/askersParts-devices.kept
}

// prune removes requests that came to nothing and are too old to come again, and of many
// that are void the oldest, those of devices first, but not the one that has just come: its release
// may follow at once. The caller holds v.releasing.
func (v *vault) prune(now time.Time, come ident.CID) error {
	if v.store.cfg.Doubt() != nil {
		return nil // a request that can come again must not come without its vetoes
	}
	var gone []ledger.Case
	err := v.read(func(x index) error {
		var err error
		gone, err = v.settled(x, now, come)
		return err
	})
	if err != nil || len(gone) == 0 {
		return err
	}
	err = v.upkeep(func(x index) error {
		for _, c := range gone {
			if err := x.dropCase(c); err != nil {
				return err
			}
		}
		return nil
	})
	for i := 0; err == nil && i < len(gone); i++ {
		v.removeCase(gone[i])
	}
	return err
}

// settled returns the requests that may be forgotten, but for one.
func (v *vault) settled(x index, now time.Time, but ident.CID) (gone []ledger.Case, err error) {
	ids, err := x.pending()
	if err != nil {
		return nil, err
	}
	var void []ledger.Case
	for _, id := range ids {
		// A consent may be part of a withheld certificate. Without its request, that release could be
		// neither announced nor undone.
		//
		// SPEC: A request stays while the member holds a consent or a certificate for it
		if id == but || x.hasConsent(id, v.inForce().CID()) {
			continue
		}
		c, err := x.gather(id)
		switch {
		case err != nil:
			return nil, err
		case now.After(ledger.Time(c.First).Add(ledger.RequestKept)):
			gone = append(gone, c)
		case c.Asked().Charter != v.inForce().CID():
			void = append(void, c)
		}
	}
	byDevice := func(c ledger.Case) int {
		if c.Asked().By == v.inForce().Owner {
			return 0
		}
		return 1
	}
	slices.SortFunc(void, func(a, b ledger.Case) int { return cmp.Or(byDevice(a)-byDevice(b), cmp.Compare(b.First, a.First)) })
	return append(gone, void[min(len(void), ledger.MaxVoid):]...), nil
}

func (x index) dropCase(c ledger.Case) error {
	request := c.Asked().CID()
	err := errors.Join(x.bucket(casesBucket).Delete(request.Bytes()), x.bucket(pendingBucket).Delete(request.Bytes()))
	for stance, list := range opinionsOf(c) {
		for _, s := range list {
			o, readErr := ledger.ReadOpinion(s, stance)
			err = errors.Join(err, readErr, x.bucket(opinionsBucket).Delete(opinionKey(request, stance, o.By)))
		}
	}
	return err
}

func opinionsOf(c ledger.Case) map[ledger.Stance][]ident.Signed {
	return map[ledger.Stance][]ident.Signed{ledger.Approve: c.Approvals, ledger.Veto: c.Vetoes}
}
