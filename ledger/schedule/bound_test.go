package schedule

import (
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
)

// allowed says whether reports of a quorum exist that let an entry be proposed at a
// place, and to what they bind it. The liars report what suits, as far as there is a
// certificate that they can put in.
func (f *facts) allowed(s subject) (bound int, ok bool) {
	if s.attempt == 0 {
		return 0, true
	}
	var free set
	for _, r := range f.reports[s.place] {
		if r.highest.entry == 0 {
			free = free.with(r.member)
		}
	}
	if f.enough(free) {
		return 0, true
	}
	for _, c := range f.certs {
		isEarlier := c.at(s.attempt) == s.place && c.attempt < s.attempt
		if isEarlier && c.entry == s.entry && f.canBind(s.place, c) {
			return s.entry, true
		}
	}
	return 0, false
}

// canBind says whether some quorum of the reports at a place holds a certificate, and binds a
// proposal to its entry. ledger.Bound decides which reports the writer must leave out.
func (f *facts) canBind(p place, c subject) bool {
	chosen := append(make([]ledger.Report, 0, 8), f.signedReport(c, c.entry))
	var fit set
	shown := f.liars > 0
	for _, r := range f.reports[p] {
		shown = shown || r.highest == c
		if fit.has(r.member) {
			continue
		}
		chosen = append(chosen, f.signedReport(r.highest, c.entry))
		if bound, _ := ledger.Bound(chosen); bound == specimens().wantedName {
			fit = fit.with(r.member)
		} else {
			chosen = chosen[:len(chosen)-1]
		}
	}
	return shown && f.enough(fit)
}

// signedReport returns a verified report that stands for one with this certificate, or with none.
func (f *facts) signedReport(c subject, wanted int) ledger.Report {
	if c.entry == 0 {
		return ledger.Report{}
	}
	if f.weak == lowestBinds {
		c.attempt = ledger.FreeAttempts - c.attempt
	}
	return specimens().report(specimen{c.entry == wanted, c.attempt})
}

// specimen is all that tells reports apart for ledger.Bound: the attempt of the certificate,
// and whether that is for the entry that the writer wants.
type specimen struct {
	isWanted bool
	attempt  int64
}

// reportCache signs each specimen once, since ledger.Bound reads only verified reports.
type reportCache struct {
	vault         *ledgertest.Vault
	wanted, rival ledgertest.Step
	wantedName    ident.CID
	reports       sync.Map // specimen -> *ledger.Report
}

var specimens = sync.OnceValue(func() *reportCache {
	v := ledgertest.NewVault("specimens", 4)
	lane := v.Lane(ledgertest.Key("writer"))
	wanted := lane.Snapshot("wanted", 1)
	return &reportCache{vault: v, wanted: wanted, rival: lane.Snapshot("rival", 1), wantedName: wanted.Entry.CID()}
})

func (c *reportCache) report(s specimen) ledger.Report {
	if r, ok := c.reports.Load(s); ok {
		return *r.(*ledger.Report)
	}
	step, member := c.rival, c.vault.Members[0]
	if s.isWanted {
		step = c.wanted
	}
	r := ledger.Report{Place: step.Propose().Place, Operator: member.Operator.Public()}
	r.Attempt, r.Highest = s.attempt+1, c.vault.CertificateOf(step, s.attempt, 0, 1, 2)
	r = must(ledger.VerifyReport(must(ledger.SignReport(member.Vote, r)), c.vault.Charter))
	c.reports.Store(s, &r)
	return r
}
