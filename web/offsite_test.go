//go:build slow

package web

import (
	"strings"
	"testing"

	"holdfast/health"
	"holdfast/offsite/destination"
	"holdfast/placement/holdings"
	"holdfast/web/overview"
)

func withCopy() overview.Facts {
	f := alarmed().facts
	f.Copies = []holdings.Copy{{ID: "c0", Address: "/media/usb", Complete: noon, AsOf: noon, Remote: true, Keyed: true}}
	return f
}

func TestOnlyACurrentCopyHasATick(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for _, c := range []struct{ isBehind, isCurrent, isGreen bool }{{false, true, true}, {true, true, false}, {false, false, false}} {
		f := healthy().facts
		f.Copies = withCopy().Copies
		f.Copies[0].Behind = c.isBehind
		got := m.verdictOf(m.vault("shop"), knowledge{Facts: f, Have: true, Current: c.isCurrent})
		if isGreen := len(got.panelOf(good, 0).Rows) > 0; isGreen != c.isGreen {
			t.Errorf("%+v: %+v", c, got.Also)
		}
	}
}

func TestTheButtonOfAHarmedCopyFollowsItsRemedy(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy())
	for harm, want := range map[destination.Harm]string{{Missing: 1}: "/offsite-verify?copy=c0", {Damaged: 1}: "/offsite-read?copy=c0"} {
		plan := health.NextForHarm(destination.Record{Copy: destination.Copy{Harm: harm}})
		rows := offsiteRowsOf(m.vault("shop"), withCopy(), overview.Concern{Kind: health.OffsiteHarmed, Key: "c0"}.With(plan...))
		if got := rows[0].Buttons[0].URL; !strings.HasSuffix(got, want) {
			t.Errorf("%+v leads to %s", harm, got)
		}
	}
}

func TestAVerificationThatMendsIsNoFailure(t *testing.T) {
	attention := prints(`{"message_type":"exit_error","error":{"code":"E_ATTENTION"}}`) + "exit 8"
	for commands, want := range map[string]string{prints(`{"message_type":"offsite_run"}`) + attention: "until a further verification", attention: "did not work"} {
		acting(t, commands).step("vault/shop/do/offsite-verify?copy=c0&run=1", nil, want)
	}
}
