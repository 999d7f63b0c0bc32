//go:build slow

package web

import (
	"context"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/mailrpc"
	"holdfast/placement/margin"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
	"holdfast/vault/holders"
	"holdfast/vault/visit"
	"holdfast/web/overview"
)

// fakeWard is a guarded vault without a network.
type fakeWard struct {
	ward // nil: mail is tested on real nodes
	mu   sync.Mutex
	d    overview.Docket
	err  error
	acts []string
}

func (f *fakeWard) Look(context.Context) (overview.Docket, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.d, f.err
}

func (f *fakeWard) Do(_ context.Context, act overview.Act, id string) (overview.Acted, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.acts = append(f.acts, string(act)+" "+id)
	return overview.Acted{Next: requests.Next{Step: requests.StepCooling, Soonest: noon.Add(14 * day)}}, nil
}

// guarding is a machine that guards Shop, and has vaults of its own if some are given.
func guarding(t *testing.T, f *fakeWard, own ...*fake) *machine {
	m := newMachine(t, []string{"mine"}[:len(own)], own...)
	m.listWards = func() ([]guardian.Guarded, error) { return []guardian.Guarded{{Name: "Shop"}}, nil }
	m.openWard = func(ident.CID) ward { return f }
	return m
}

func quiet(open ...overview.Matter) *fakeWard {
	return &fakeWard{d: overview.Docket{
		At: noon, Guardians: []string{"Anna", "Bashir", "Chen"}, Threshold: 2, Serves: true, Open: open,
		Mail: visit.MailState{Address: mailrpc.Address{To: "anna@example.org"}, Members: []visit.MemberMail{
			{Name: "bakery", State: mailrpc.StateOn, Writes: true}, {Name: "clinic", State: mailrpc.StateCode}, {Name: "garage", State: mailrpc.StateOff}, {Name: "school", State: mailrpc.StateSilent},
		}},
	}}
}

// inMarch is one backup on each of some days, the newest first.
func inMarch(days ...int) visit.Tally {
	t := visit.Tally{Count: len(days)}
	for _, d := range days {
		t.First = visit.Date{Time: time.Date(2026, 3, d, 3, 30, 0, 0, time.Local)}
		t.Newest = append(t.Newest, visit.Snapshot{Date: t.First, Size: int64(400+d) << 20})
	}
	t.Last = t.Newest[0].Date
	return t
}

func deleteAll() overview.Matter {
	all := visit.Group{Outcome: visit.NoneRemain, Total: 2, Going: inMarch(4, 3)}
	return overview.Matter{
		ID: "ea8ef632aa", Kind: ledger.RequestRelease, State: ledger.StateRequested, Asked: noon.Add(-time.Hour), Asker: "office", Reason: "old test backups",
		Next:  requests.Next{Step: requests.StepApprovals, Missing: 1, Undecided: []string{"Anna", "Bashir"}, Cooling: 14 * day, Trash: 7 * day},
		Facts: visit.Facts{Group: all, Machines: []visit.Machine{{Group: all, Name: "office"}}},
	}
}

// troubled has a request that leaves only doubtful backups, one for new rules, and a deletion in the trash.
func troubled() *fakeWard {
	some, rules, done := deleteAll(), deleteAll(), deleteAll()
	f := &some.Facts
	f.Outcome, f.Total, f.Remaining, f.Unverified, f.Partial, f.Requested, f.Unseen, f.Doubt = visit.SomeRemain, 6, inMarch(9, 8), 1, 1, 1, 1, errDead
	f.Remaining.Newest[0] = visit.Snapshot{Machine: ident.PublicKey{1}, Date: visit.Date{Time: noon, Claimed: true}, Size: visit.Unknown, Added: 900}
	f.Remaining.Newest[1].Machine, f.Remaining.Newest[1].Size, f.Remaining.Newest[1].Added = ident.PublicKey{1}, visit.Unknown, visit.Unknown
	f.Machines = append(f.Machines, visit.Machine{Key: ident.PublicKey{1}, Name: "till", Group: visit.Group{Outcome: visit.SomeRemain, Total: 4, Remaining: f.Remaining}})
	anna, chen := visit.Party{Name: "Anna"}, visit.Party{Name: "Chen", Key: ident.PublicKey{2}}
	rules.ID, rules.Kind, rules.ByOwner, rules.Reason, rules.Overridable, rules.Losses = "41ae506d00", ledger.RequestCharter, true, "", true, 2
	rules.Facts = visit.Facts{Changes: []visit.Change{
		{Rule: visit.RuleTrash, Unit: visit.Seconds, Before: visit.Value{Number: 60 * 3600}, After: visit.Value{Number: 48 * 3600}},
		{Rule: visit.RuleGuardians, Unit: visit.Parties, Before: visit.Value{List: []visit.Party{anna, chen}}, After: visit.Value{List: []visit.Party{{Name: "Chen", Key: ident.PublicKey{3}}, {Name: "Dora", Key: ident.PublicKey{4}}}}},
	}}
	done.ID, done.State, done.Facts.UndoUntil = "77aa01bc00", ledger.StateCertified, noon.Add(5*day)
	w := quiet(some, rules)
	w.d.Trash, w.d.Ended = []overview.Matter{done}, []overview.Matter{{Kind: ledger.RequestRelease, State: ledger.StateVetoed, Asked: noon.Add(-60 * day), Vetoes: []string{"Anna"}}}
	return w
}

// readable is the text of a page.
func readable(page string) string {
	return html.UnescapeString(strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, "")), " "))
}

func TestARequestInPlainWords(t *testing.T) {
	for f, sentences := range map[*fakeWard][]string{
		quiet(deleteAll()): {
			"Shop wants to delete 2 of its 2 backups, from 3 and 4 Mar 2026. None would remain. Asked from the machine office", "The requester claims: “old test backups”",
			"Yours is the last approval that is needed. The request then waits 14 days", "brought back for 7 days",
		},
		troubled(): {
			"None would remain of the machine office.", "What these contain is unknown", "(as the machine claims)", "at least 900 B", "size unknown", "No operator has shown 1",
			"1 that may be incomplete", "1 that other requests would delete", "other deletions may be hidden", "could not be checked whether they are complete",
			"60 hours2 days", "Anna (removed)", "Chen (removed)", "Chen (same name, but possibly another", "Dora (new)", "2 of its operators report as lost", "your veto only delays it",
			"None remains.", "Vetoed by Anna", "undone before 2 Dec 2026",
		},
	} {
		m := guarding(t, f).serve()
		text := readable(m.until("", "wants to"))
		for _, want := range sentences {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in: %s", want, text)
			}
		}
		if strings.Contains(text, "ea8ef632") {
			t.Errorf("an ID is shown: %s", text)
		}
		m.until("", "想删除", "Accept-Language", "zh")
	}
}

func TestAGuardianSeesEvictions(t *testing.T) {
	f := quiet()
	f.d.Doubts = []string{"there may be more requests"} // most members of an abandoned vault are gone
	f.d.Evictions = []holders.End{{Name: "bakery", At: noon, Over: true}, {Name: "florist", At: noon.Add(30 * day)}}
	m := guarding(t, f).serve()
	text := readable(m.until("", "has given up"))
	for _, want := range []string{"bakery has given up", "florist takes this vault for abandoned", "Telephone the owner", "Too few operators"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in: %s", want, text)
		}
	}
	m.until("", "已被弃用", "Accept-Language", "zh")
}

func TestQuietOnlyIfThatIsKnown(t *testing.T) {
	doubtful := quiet().d
	doubtful.Doubts = []string{"there may be more requests"}
	for _, c := range []struct {
		k    knownDocket
		want tone
	}{
		{knownDocket{answer[overview.Docket]{Value: quiet().d, Have: true}, true}, good},
		{knownDocket{answer[overview.Docket]{Value: quiet().d, Have: true}, false}, still},
		{knownDocket{answer[overview.Docket]{Value: quiet().d, Have: true, Err: errDead}, false}, watch},
		{knownDocket{answer[overview.Docket]{Value: doubtful, Have: true}, true}, watch},
	} {
		if v := c.k.verdict(guarded{}); v.Tone != c.want || v.Mark.Tone != c.want {
			t.Errorf("%+v is %s", c.k, v.Tone)
		}
	}
}

func TestOnlyWhatWasShownIsSigned(t *testing.T) {
	f := quiet(deleteAll())
	m := guarding(t, f, healthy()).serve()
	if body := m.until("", "1</bdi> waiting"); !strings.Contains(body, "mine") {
		t.Errorf("the owner's vault is missing:\n%s", body)
	}
	press := func(act, id, want string) {
		t.Helper()
		m.ahead.Add(int64(time.Second))
		m.ask("POST", m.url+"guard/Shop/", url.Values{"act": {act}, "request": {id}})
		m.until("guard/Shop/", want)
	}
	press("approve", "ea8ef632", "Nothing was signed")
	press("undo", "ea8ef632aa", "Nothing was signed")
	press("approve", "ea8ef632aa", "can be carried out from <bdi>11 Dec 2026")
	m.ahead.Store(int64(currentFor))
	press("approve", "ea8ef632aa", "Nothing was signed")
	press("veto", "ea8ef632aa", "You have vetoed")
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(f.acts, []string{"approve ea8ef632aa", "veto ea8ef632aa"}) {
		t.Errorf("signed: %q", f.acts)
	}
}

func TestAGuardianSeesForeignTextAsText(t *testing.T) {
	const evil = "<i>\"'{n}`\u202e\x1b"
	f := troubled()
	d := &f.d
	d.Open[0].Asker, d.Open[0].Reason, d.Open[0].Facts.Machines[0].Name, d.Open[0].Next.Undecided = evil, evil, evil, []string{evil}
	d.Open[1].Unapproved, d.Open[1].Facts.Changes[1].After.List[1].Name, d.Ended[0].Vetoes, d.Doubts = []string{evil}, evil, []string{evil}, []string{evil}
	d.Mail.Members[0].Name = evil
	m := guarding(t, f).serve()
	for _, path := range []string{"", "mail"} {
		if body := m.until("guard/Shop/"+path, "&lt;i&gt;"); strings.Contains(body, "<i>") || strings.ContainsAny(body, "\u202e\x1b") {
			t.Errorf("%q lets foreign text act:\n%s", path, body)
		}
	}
}

func TestNoLastApprovalIsGivenUnawares(t *testing.T) {
	early := deleteAll()
	early.Next.Missing = 2
	f := quiet(early)
	m := guarding(t, f).serve()
	m.until("guard/Shop/", `name="not_last"`)
	f.mu.Lock()
	f.d.Open = []overview.Matter{deleteAll()}
	f.mu.Unlock()
	m.ask("POST", m.url+"guard/Shop/", url.Values{"act": {"approve"}, "request": {early.ID}, "not_last": {"yes"}})
	m.until("guard/Shop/", "another guardian has approved meanwhile")
	m.until("guard/Shop/", "Yours is the last approval")
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.acts) > 0 {
		t.Errorf("signed: %q", f.acts)
	}
}

func TestCommitsAreCountedApart(t *testing.T) {
	commits := deleteAll()
	commits.Facts = visit.Facts{
		Group:   visit.Group{Outcome: visit.SomeRemain, Total: 1, Remaining: inMarch(9)},
		Buckets: visit.Group{Total: 5, Going: inMarch(4, 3), Remaining: inMarch(7, 6, 5)},
	}
	got := meaningOf("Shop", commits)
	if !strings.Contains(fmt.Sprint(got.Text), fmt.Sprint(say("of_commits", "going", 2, "n", 5))) {
		t.Errorf("the headline: %v", got.Text)
	}
	if fmt.Sprint(got.Remain) != fmt.Sprint(say("would_remain", "n", 3)) {
		t.Errorf("what remains: %v", got.Remain)
	}
}

func TestAGuardiansPageBeginsWithTheVault(t *testing.T) {
	stopped := margin.Margin{DataGoneAfter: 1}
	for _, c := range []struct {
		margin     margin.Report
		tone, step string
	}{
		{margin.Report{Margin: margin.Margin{BackupsStopAfter: 2, DataGoneAfter: 3}, Level: margin.Whole}, "good", "Shop can make backups"},
		{margin.Report{Margin: stopped, Level: margin.Whole, Mend: margin.Await}, "bad", "started again."},
		{margin.Report{Margin: stopped, Level: margin.Critical, Mend: margin.Move}, "bad", "Only if they are gone for good"},
	} {
		f := quiet()
		f.d.Margin = c.margin
		text := readable(guarding(t, f).serve().until("guard/Shop/", "hero "+c.tone))
		before, _, _ := strings.Cut(text, "Nothing waits")
		if !strings.Contains(before, c.step) || strings.Contains(before, "have stopped") != (c.tone == "bad") {
			t.Errorf("%+v: %s", c.margin, text)
		}
	}
}

func TestAGuardiansDateCountsTheRetention(t *testing.T) {
	asked := deleteAll()
	asked.RetainedUntil = noon.Add(40 * day)
	m := guarding(t, quiet(asked)).serve()
	m.until("guard/Shop/", "cannot be deleted before <bdi>6 Jan 2027")
	m.ask("POST", m.url+"guard/Shop/", url.Values{"act": {"approve"}, "request": {asked.ID}})
	m.until("guard/Shop/", "can be carried out from <bdi>6 Jan 2027")
}

func TestAVetoDoesNotStandAboveAnotherRequest(t *testing.T) {
	first, second := deleteAll(), deleteAll()
	second.ID = "5ec0d00000"
	f := quiet(first)
	m := guarding(t, f).serve()
	m.until("guard/Shop/", "wants to")
	m.ask("POST", m.url+"guard/Shop/", url.Values{"act": {"veto"}, "request": {first.ID}})
	m.until("guard/Shop/", "You have vetoed")
	f.mu.Lock()
	f.d.Open, f.d.Ended = []overview.Matter{second}, []overview.Matter{first}
	f.mu.Unlock()
	m.ask("POST", m.url+"guard/Shop/check", nil)
	if above, below, _ := strings.Cut(m.until("guard/Shop/", second.ID), "Earlier requests"); strings.Contains(above, "You have vetoed") || !strings.Contains(below, "You have vetoed") {
		t.Error(above, below)
	}
}
