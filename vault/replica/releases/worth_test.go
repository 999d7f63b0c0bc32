//go:build slow

package releases

import (
	"slices"
	"testing"

	"holdfast/ledger"
)

// Members that were cut off hold a release for good, until they hear that the others have taken it
// back; then the snapshot is listed by a client that has hidden it.
func TestWorthChangesWithTheMembers(t *testing.T) {
	const members = 4
	said := func(states ...ledger.ReleaseState) (all []ledger.Standing) {
		for _, state := range states {
			all = append(all, ledger.Standing{Clock: 2, States: []ledger.ReleaseStanding{{State: state, Until: 1}}})
		}
		return all
	}
	unknown, certified, undone := ledger.ReleaseUnknown, ledger.ReleaseCertified, ledger.ReleaseUndone
	hidden := Release{Undo: []byte{1}, Worth: worth{}.judge(said(certified, certified, certified, undone), 0, members, 0)}
	listed := Release{Worth: worth{}.judge(said(unknown, unknown, certified, certified), 0, members, 0)}
	if !hidden.Forgets() || listed.Forgets() {
		t.Fatalf("%+v, %+v", hidden.Worth, listed.Worth)
	}
	hidden.Worth, listed.Worth = hidden.Worth.heard(0, 3, members), listed.Worth.heard(3, 0, members)
	if hidden.Forgets() || !listed.Forgets() {
		t.Errorf("%+v, %+v", hidden.Worth, listed.Worth)
	}
}

// A quorum with liars in it takes a release back while another member is cut off, and the charter
// gets a successor. Whatever the liars say then, the snapshot stays in the list.
func TestUndoOutlivesLiars(t *testing.T) {
	for members := 1; members <= 40; members++ {
		honest := ledger.Quorum(members) - ledger.Faults(members) // of those who took it back
		st := func(state ledger.ReleaseState) ledger.Standing {
			return ledger.Standing{Clock: 2, States: []ledger.ReleaseStanding{{State: state, Until: 1}}}
		}
		said := append(slices.Repeat([]ledger.Standing{st(ledger.ReleaseUndone)}, honest),
			slices.Repeat([]ledger.Standing{st(ledger.ReleaseCertified)}, members-honest)...)
		if one := (Release{Undo: []byte{1}, Worth: worth{}.judge(said, 0, members, 0)}); one.Forgets() {
			t.Errorf("%d members: it is hidden", members)
		}
	}
}

// A member that does not answer may hold a release and confirm it to holders.
func TestSilenceMakesNoReleaseHarmless(t *testing.T) {
	var said []ledger.Standing
	for _, state := range []ledger.ReleaseState{ledger.ReleaseUnknown, ledger.ReleaseUnknown, ledger.ReleaseCertified} {
		said = append(said, ledger.Standing{States: []ledger.ReleaseStanding{{State: state}}})
	}
	if one := (Release{Worth: worth{}.judge(said, 0, 4, 0)}); one.Harmless() {
		t.Errorf("%+v", one.Worth)
	}
}

// A stranger and a liar deny a release to devices, and confirm it to holders with the one honest member that has it.
func TestReleaseThatAStrangerDeniesIsAnnounced(t *testing.T) {
	for last, harmless := range map[ledger.ReleaseState]bool{ledger.ReleaseCertified: false, ledger.ReleaseUnknown: true} {
		var said []ledger.Standing
		for _, state := range []ledger.ReleaseState{ledger.ReleaseUnknown, ledger.ReleaseUnknown, ledger.ReleaseUnknown, last} {
			said = append(said, ledger.Standing{States: []ledger.ReleaseStanding{{State: state}}})
		}
		if one := (Release{Worth: worth{}.judge(said, 0, 4, 1)}); one.Harmless() != harmless {
			t.Errorf("the fourth member reports state %d: harmless is %v", last, !harmless)
		}
	}
}
