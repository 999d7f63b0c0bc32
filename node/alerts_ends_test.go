package node

import (
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/node/policy"
)

// The log hears of a certificate when notice begins, in its last week, and when it has ended.
func TestEndOfCertificateIsLoggedThreeTimes(t *testing.T) {
	t.Parallel()
	var a alarms
	s := Status{Expires: ledgertest.Start().AddDate(0, 0, 100)}
	var daysLeft []int
	for left := 100; left > -10; left-- {
		now := s.Expires.Add(time.Hour).AddDate(0, 0, -left)
		if len(a.fresh(a.date(ofCertificate(s, now), now))) > 0 {
			daysLeft = append(daysLeft, left)
		}
	}
	if len(daysLeft) != 3 || daysLeft[0] != 60 || daysLeft[1] != 7 || daysLeft[2] != 0 {
		t.Errorf("logged with %v days left", daysLeft)
	}
}

func TestEndOfRosterEntry(t *testing.T) {
	t.Parallel()
	now := ledgertest.Start()
	for end, want := range map[time.Time]Severity{{}: "", now.Add(ledger.Notice): "", now.Add(expiresSoon): Warning, now.Add(time.Hour): Critical} {
		if got := append(ofRosterEnd(end, now), Alert{})[0]; got.Severity != want {
			t.Errorf("%v: %+v", end, got)
		}
	}
}

// Allowances that have ended do not crowd out one that is about to, and its hint keeps the quota.
func TestEndsOfAllowances(t *testing.T) {
	t.Parallel()
	now := ledgertest.Start()
	var ending []policy.Allowance
	for i := range 20 {
		ending = append(ending, policy.Allowance{Vault: ident.SumRaw([]byte{byte(i)}), Until: now.Add(-time.Hour)})
	}
	got := ofAllowances(append(ending, policy.Allowance{Vault: ident.SumRaw(nil), Quota: 5 << 30, Until: now.Add(time.Hour)}), now)
	if len(got) != mostAllowanceAlerts+1 || got[0].Severity != Warning || !strings.Contains(got[0].Remedy.String(), "--quota 5368709120B") || len(examineAllowances(got)) != 1 {
		t.Errorf("%+v", got)
	}
}
