//go:build slow

package catalog

import (
	"errors"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger/ledgertest"
	"holdfast/snapshot"
)

func TestLatestNeverChoosesBetweenMachinesByACopysTime(t *testing.T) {
	cat, till, other := newReader(t), ledgertest.Key("till").Public(), ledgertest.Key("other").Public()
	cat.Options.Warn = func(string) {}
	copied := func(by, of ident.PublicKey, second int64) Snapshot {
		original := certifiedAt(of, second, second, snapshot.Snapshot{})
		original.own = by == of
		return certifiedAt(by, 100+second, 100, original.CarriedAs(snapshot.Copied))
	}
	me, backup := cat.Device(), certifiedAt(other, 1, 20, snapshot.Snapshot{})
	cat.History.Revoked[till] = true
	for name, row := range map[string]struct {
		all  []Snapshot // the first is the latest
		want error
	}{
		"a backup after this machine's copy":    {[]Snapshot{backup, copied(me, me, 10)}, ErrManyDevicesMatch},
		"a third machine's copy is newest":      {[]Snapshot{copied(me, till, 30), backup}, ErrManyDevicesMatch},
		"another carrier's own is newest":       {[]Snapshot{copied(other, other, 30), copied(other, till, 10)}, ErrManyCarriedMatch},
		"its own backup is newest":              {[]Snapshot{backup, copied(other, till, 10)}, ErrManyCarriedMatch},
		"a revoked device's after an import":    {[]Snapshot{certifiedAt(till, 1, 20, snapshot.Snapshot{}), certifiedAt(me, 1, 30, importedAt(10))}, ErrManyDevicesMatch},
		"this machine's own is newest":          {[]Snapshot{copied(me, me, 30), copied(me, till, 10), backup}, nil},
		"all copies come from a single machine": {[]Snapshot{copied(other, till, 30), copied(other, till, 10)}, nil},
	} {
		if got, err := cat.latest(row.all, nil, Filter{}); !errors.Is(err, row.want) || err == nil && got.ID() != row.all[0].ID() {
			t.Errorf("%s: height %d, %v", name, got.Link.Entry.Height, err)
		}
	}
}

func TestAnotherDevicesClaimHidesNoLaterCopy(t *testing.T) {
	carrier := ledgertest.Key("carrier").Public()
	original := certifiedAt(ledgertest.Key("web").Public(), 1, 10, snapshot.Snapshot{})
	claim := certifiedAt(ledgertest.Key("thief").Public(), 1, 20, original.CarriedAs(snapshot.Compacted))
	all := []Snapshot{certifiedAt(carrier, 1, 30, claim.CarriedAs(snapshot.Copied)), certifiedAt(carrier, 2, 50, original.CarriedAs(snapshot.Copied))}
	if len(asOf(all, time.Unix(40, 0))) != 2 {
		t.Error("the true copy is left out")
	}
}

func TestReplacementDoesNotHideItsClosedOriginal(t *testing.T) {
	cat := newReader(t)
	cat.Options.Warn = func(string) {}
	original := certifiedAt(cat.Device(), 1, 10, snapshot.Snapshot{})
	rewrite := certifiedAt(cat.Device(), 2, 20, original.CarriedAs(snapshot.Rewritten))
	closed, later := Snapshot{Link: original.Link, Closed: ErrIllSealed}, certifiedAt(cat.Device(), 3, 30, snapshot.Snapshot{})
	deleted := closed
	deleted.Forgotten = true
	for name, row := range map[string]struct {
		all      []Snapshot // the first is closed
		want     error
		reported int
	}{
		"the original is listed":  {[]Snapshot{closed, rewrite}, ErrOriginalClosed, 1},
		"the original is deleted": {[]Snapshot{deleted, rewrite}, nil, 0},
		"a backup follows":        {[]Snapshot{closed, rewrite, later}, nil, 0},
	} {
		_, err := cat.latest(row.all, row.all[:1], Filter{})
		if got := HostsOf(row.all).Closed; !errors.Is(err, row.want) || len(got) != row.reported {
			t.Errorf("%s: %d reported, latest: %v", name, len(got), err)
		}
	}
}
