//go:build slow

package mailer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/language"
	"holdfast/internal/notify"
	"holdfast/ledger"
	"holdfast/ledger/member"
	"holdfast/p2p/mailrpc"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/deletion/requeststest"
)

const anna = "anna@example.org"

// office is the first member of a vault with three guardians.
type office struct {
	*requeststest.Chamber
	*Mailer
	t      *testing.T
	number int64

	posting sync.Mutex
	post    map[string][]string // subject and body
	refuse  bool
}

func newOffice(t *testing.T) *office {
	t.Parallel()
	b := requeststest.NewChamberOf(t, 4, 3, func(c *ledger.Charter) { c.Retention, c.Cooling, c.Trash = 0, 6*86400, 6*86400 })
	o := &office{Chamber: b, t: t}
	o.Mailer = Open(Config{
		Dir: t.TempDir(), Node: b.Vault.Members[0].Node.Public(), Operator: "bakery", Now: func() time.Time { return b.Now }, Log: slog.New(slog.DiscardHandler),
		Ledgers: func(_ context.Context, f func(*member.Store) error) error { return f(b.Stores[0]) },
		Source:  func(ident.PublicKey) string { return "loopback" },
		Send: func(_ context.Context, to string, l notify.Letter) error {
			o.posting.Lock()
			defer o.posting.Unlock()
			if o.refuse {
				return errors.New("refused")
			}
			o.post[to] = append(o.post[to], l.Subject+"\n"+l.Body)
			return nil
		},
	})
	return o
}

func (o *office) restart() { o.Mailer = Open(o.Config) }

// after lets time pass, and returns what is then sent to an address.
func (o *office) after(d time.Duration, to string) []string {
	o.t.Helper()
	o.Chamber.Now, o.post = o.Chamber.Now.Add(d), map[string][]string{}
	if err := errors.Join(o.SendCodes(o.t.Context()), o.SendNotices(o.t.Context())); err != nil && !o.refuse {
		o.t.Fatal(err)
	}
	return o.post[to]
}

// wantOne expects one letter to Anna with all texts, and that a restart does not repeat it.
func (o *office) wantOne(d time.Duration, texts ...string) string {
	o.t.Helper()
	got := o.after(d, anna)
	if len(got) != 1 {
		o.t.Fatalf("instead of one letter with %q: %q", texts, got)
	}
	for _, text := range texts {
		if !strings.Contains(got[0], text) {
			o.t.Fatalf("%q is not in:\n%s", text, got[0])
		}
	}
	o.restart()
	o.wantNone(0)
	o.t.Log(got[0])
	return got[0]
}

func (o *office) wantNone(d time.Duration) {
	o.t.Helper()
	if got := o.after(d, anna); len(got) > 0 {
		o.t.Fatalf("unexpected: %q", got)
	}
}

func (o *office) sign(guardian int, to, tag string) mailrpc.Address {
	o.number++
	a, err := mailrpc.SignAddress(o.Guardians[guardian], mailrpc.Address{Number: o.number, To: to, Language: tag})
	o.Must(err)
	return a
}

func (o *office) call(a mailrpc.Address, again bool, proofs ...mailrpc.Proof) mailrpc.Reply {
	o.t.Helper()
	r, err := o.Call(o.t.Context(), mailrpc.Call{Vault: o.Vault.ID(), By: a.By, Name: "Shop.example/x", Proofs: proofs, Again: again}, a)
	o.Must(err)
	return r
}

func codeIn(letter string) mailrpc.Code {
	return mailrpc.Code(regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(letter))
}

func (o *office) confirmed(tag string) mailrpc.Address {
	o.t.Helper()
	a := o.sign(0, anna, tag)
	o.call(a, false)
	if r := o.call(a, false, codeIn(o.wantOne(0, "--code")).ProofBy(a.By)); r.State != mailrpc.StateOn || !r.Writes {
		o.t.Fatalf("%+v", r)
	}
	return a
}

func (o *office) ask(snapshots int) (targets []ident.CID, id string) {
	for range snapshots {
		entry, _ := o.Snapshot(fmt.Sprint("snapshot ", o.Lane.Height), 1)
		targets = append(targets, entry)
	}
	return targets, o.Request(o.Lane.Key, targets).CID().Hex()[:8]
}

func (o *office) toldCount() int {
	told, err := o.Told(o.t.Context(), o.Vault.ID())
	o.Must(err)
	return len(told)
}

func TestLanguages(t *testing.T) {
	if err := language.Check(languages); err != nil {
		t.Error(err)
	}
	if tag, err := Language("zh_CN"); err != nil || tag != "zh-Hans" {
		t.Error(tag, err)
	}
}

func TestEachStageIsToldOnce(t *testing.T) {
	o := newOffice(t)
	o.confirmed("en")
	_, id := o.ask(2)
	o.wantOne(0, "holdfast: Shop-example-x wants to delete 2 snapshots. None would remain.\n", "0 of the 2 approvals", "6 days", "guardian veto "+id, "guardian approve "+id)
	o.Approve(2)
	deadline := o.Chamber.Now.Add(6 * day).UTC().Format("2006-01-02 15:04")
	o.wantOne(0, "Veto before "+deadline, "Your key has approved it.")
	o.wantNone(3 * day)
	o.wantOne(day, "Last reminder", deadline)
	o.wantNone(2 * day)
	_, err := requests.CarryOut(t.Context(), o.Council, o.WantState(ledger.StatePassed))
	o.Must(err)
	o.wantOne(0, "has deleted 2 snapshots. None would remain unless", "guardian undo "+id)
	o.wantOne(5*day, "Last reminder", "guardian undo "+id)
	o.wantNone(2 * day)
}

func TestSplitRequestsDoNotUnderstate(t *testing.T) {
	o := newOffice(t)
	o.confirmed("zh-Hans")
	kept, _ := o.Snapshot("kept", 1)
	o.ask(1)
	o.wantOne(0, "将剩下 1 个备份", "由模型翻译")
	o.Request(o.Lane.Key, []ident.CID{kept})
	o.wantOne(0, "删除后将不剩任何备份", "其他请求还要删除 1 个备份")
}

func TestChangeOfRulesWithoutTheReason(t *testing.T) {
	o := newOffice(t)
	o.confirmed("fr")
	next := o.Vault.Charter
	next.Number, next.Vault, next.Prev, next.Cooling, next.Keys = 2, o.Vault.ID(), next.CID(), 3600, nil
	next.Guardians = next.Guardians[1:]
	successor, err := ledger.SignCharter(o.Vault.Owner, next)
	o.Must(err)
	request, err := ledger.SignRequest(o.Vault.Owner, ledger.Request{
		Vault: o.Vault.ID(), Charter: next.Prev, Kind: ledger.RequestCharter, Successor: successor.CID(), Reason: "see https://example.org", Clock: ledger.Millis(o.Chamber.Now),
	})
	o.Must(err)
	o.Must(o.Stores[0].Request(o.Vault.ID(), request, successor))
	if got := o.wantOne(0, "change its rules", "no longer be a guardian", "6 days now, 1 hour afterwards", "1 removed, 0 added"); strings.Contains(got, "example.org") {
		t.Error(got)
	}
}

func TestAStrangerGetsOnlyAFewCodes(t *testing.T) {
	o := newOffice(t)
	o.ask(1)
	var letters []string
	for range 10 {
		if r := o.call(o.sign(1, anna, "en"), true, mailrpc.NewCode().ProofBy(o.Guardians[1].Public())); r.Writes {
			t.Fatalf("%+v", r)
		}
		letters = append(letters, o.after(time.Minute, anna)...)
		o.restart()
	}
	if all := strings.Join(letters, ""); len(letters) != 3 || strings.Contains(all, "Shop") || strings.Contains(all, "veto") || o.toldCount() != 0 {
		t.Fatalf("%q", letters)
	}
	// The address's rate is used up, but its owner has the code. Her proof is useless to the other key.
	hers := o.sign(0, anna, "en")
	proof := codeIn(letters[0]).ProofBy(hers.By)
	if his, her := o.call(o.sign(1, anna, "en"), false, proof), o.call(hers, false, proof); his.Writes || !her.Writes || her.Accepted != proof {
		t.Errorf("%+v, %+v", his, her)
	}
	stranger, _ := mailrpc.SignAddress(o.Vault.Owner, mailrpc.Address{Number: 1, To: anna})
	if _, err := o.Call(t.Context(), mailrpc.Call{Vault: o.Vault.ID(), By: stranger.By}, stranger); !errors.Is(err, mailrpc.ErrStranger) {
		t.Error(err)
	}
}

func TestOnlyANewerAddressCounts(t *testing.T) {
	o := newOffice(t)
	removal := o.sign(0, "", "en")
	first := o.confirmed("en")
	if r := o.call(removal, false); !r.Writes || string(r.Newer) != string(first.Bytes()) {
		t.Fatalf("after an old removal: %+v", r)
	}
	if r := o.call(o.sign(0, "typo@example.org", "en"), false); r.State != mailrpc.StateCode || !r.Writes {
		t.Fatalf("after an unconfirmed change: %+v", r)
	}
	o.ask(1)
	o.wantOne(0, "None would remain")
	o.call(o.sign(0, "", "en"), false)
	o.restart()
	o.ask(1)
	if r := o.call(first, false); r.State != mailrpc.StateNone || o.toldCount() != 0 {
		t.Fatalf("after a removal: %+v", r)
	}
	o.wantNone(0)
}

func TestAFailedLetterIsRepeated(t *testing.T) {
	o := newOffice(t)
	o.confirmed("en")
	o.ask(1)
	o.refuse = true
	o.wantNone(0)
	o.restart()
	if o.refuse = false; o.toldCount() != 0 {
		t.Error("a member whose mail fails counts as telling her")
	}
	o.wantNone(0)
	if o.wantOne(time.Minute, "None would remain"); o.toldCount() != 1 {
		t.Error("the member does not count again")
	}
}

func TestAFloodCannotSuppressTheDigest(t *testing.T) {
	o := newOffice(t)
	o.confirmed("en")
	last, _ := o.Snapshot("the last", 1)
	sent := 0
	for range 14 {
		o.ask(1)
		sent += len(o.after(0, anna))
	}
	if sent != 11 {
		t.Errorf("%d letters", sent)
	}
	id := o.Request(o.Lane.Key, []ident.CID{last}).CID().Hex()[:8]
	o.Chamber.Now = o.Chamber.Now.Add(reserveEvery)
	for _, l := range noticeLimits(anna, o.Vault.ID(), "loopback") { // as other vaults' mail would
		for o.shared.Budget.take(o.Chamber.Now, l) {
		}
	}
	o.wantOne(0, "None would remain. (and 3 more requests)", "guardian veto "+id)
}

func TestAFormerMemberSaysSo(t *testing.T) {
	o := newOffice(t)
	o.confirmed("en")
	o.Node = o.Guardians[2].Public() // no member's
	o.restart()
	if o.wantOne(0, "bakery can no longer tell you"); o.toldCount() != 0 {
		t.Error("it still counts")
	}
}

func TestADamagedRecordCountsAsUntold(t *testing.T) {
	o := newOffice(t)
	a := o.confirmed("en")
	o.Must(os.WriteFile(o.path(a.By), []byte(`{"vaults":`), 0o600))
	if o.restart(); o.toldCount() != 0 || o.call(a, false).State != mailrpc.StateCode {
		t.Error("it does not start again")
	}
	o.wantOne(0, "--code")
}

func TestBudgetAndAJumpingClock(t *testing.T) {
	b, l, now := budget{}, limit{"key", 2, time.Hour}, time.Unix(1<<30, 0)
	if !b.take(now.Add(1000*day), l) || b.take(now, l) || !b.take(now.Add(time.Hour), l) || b.take(now.Add(time.Hour), l) {
		t.Errorf("%v", b)
	}
}

// A vote needs the ledgers, and a guardian's command the accounts. Neither is held while a server is asked.
func TestNothingWaitsForTheMailServer(t *testing.T) {
	o := newOffice(t)
	a := o.confirmed("en")
	o.ask(1)
	ledgers, send, inUse := o.Ledgers, o.Send, false
	o.Ledgers = func(ctx context.Context, f func(*member.Store) error) error {
		inUse = true
		defer func() { inUse = false }()
		return ledgers(ctx, f)
	}
	o.Send = func(ctx context.Context, to string, l notify.Letter) error {
		if inUse || !o.call(a, false).Writes {
			t.Error("the ledgers are held while a mail is sent")
		}
		return send(ctx, to, l)
	}
	o.wantOne(0, "None would remain")
}
