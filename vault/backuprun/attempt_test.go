//go:build slow

package backuprun

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/local"
	"holdfast/vault/replica"
	"holdfast/vault/sessiontest"
	"holdfast/vault/status"
)

// secondEntry is another entry for the same height: the draft of the first is lost.
func (m interrupted) secondEntry(t *testing.T, s *vault.Session, text string) (ident.Signed, []byte) {
	t.Helper()
	if err := s.Replica.DropDraft(s.Replica.Device()); err != nil {
		t.Fatal(err)
	}
	return m.prepareEntry(t, s, text)
}

// TestSplitVotes: two interrupted runs have left the members bound to two entries, and
// neither can find a quorum at the first attempt.
func TestSplitVotes(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	one, body := m.prepareEntry(t, s, "one")
	voteOf(t, s, s.Replica.Charter().Members[:2], one, body)
	two, body := m.secondEntry(t, s, "two")
	voteOf(t, s, s.Replica.Charter().Members[2:], two, body)
	s.Close()
	m.wantHead(t, two.CID())
	s = m.begin(t)
	if head, _ := s.Replica.History.Head(s.Replica.Device()); head.Entry.Height != 2 {
		t.Errorf("height %d", head.Entry.Height)
	}
	// That the device has signed two is known, proved, and told once.
	got := status.Evidence(t.Context(), s.Replica)
	if len(got) != 1 || got[0].Place.Lane != s.Replica.Device() || got[0].Place.Height != 1 || got[0].Device != "x" || got[0].Members != nil {
		t.Errorf("%+v", got)
	}
}

// TestSplitVotesAndNoDraft: the same, and nobody but the members has the entries.
func TestSplitVotesAndNoDraft(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	one, body := m.prepareEntry(t, s, "one")
	voteOf(t, s, s.Replica.Charter().Members[:2], one, body)
	two, body := m.secondEntry(t, s, "two")
	voteOf(t, s, s.Replica.Charter().Members[2:], two, body)
	if err := s.Replica.DropDraft(s.Replica.Device()); err != nil {
		t.Fatal(err)
	}
	s.Close()
	s = m.begin(t)
	head, _ := s.Replica.History.Head(s.Replica.Device())
	if head.CID != one.CID() && head.CID != two.CID() {
		t.Errorf("head %v", head.CID)
	}
}

// TestHiddenCertificate: an entry was certified, and only a member that is away knows.
// The run goes on without it, and brings it over when it is back.
func TestHiddenCertificate(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	one, body := m.prepareEntry(t, s, "one")
	cert, err := ledger.NewCertificate(voteOfSome(t, s, 3, one, body), s.Replica.Charter())
	if err != nil {
		t.Fatal(err)
	}
	hiding := s.Replica.Charter().Members[0]
	if _, err := s.Replica.Member(hiding).Certify(t.Context(), s.Replica.Vault(), cert); err != nil {
		t.Fatal(err)
	}
	elsewhere := local.Home{Dir: m.home.Dir, Cache: t.TempDir()}
	reader, err := vault.Open(t.Context(), elsewhere, "shop", m.opts)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	if err := followFrom(t, reader, hiding); err != nil {
		t.Fatal(err)
	}
	heads := filepath.Join(m.home.VaultDir("shop"), replica.RememberedName)
	old := wire.MustEncode(map[string]any{"v": 1, "lanes": []any{map[string]any{"lane": s.Replica.Device(), "height": 1, "entry": one.CID()}}})
	m.breakNode(t, hiding)
	two, _ := m.secondEntry(t, s, "two")
	s.Close()
	s = m.begin(t)
	if head, _ := s.Replica.History.Head(s.Replica.Device()); head.CID != two.CID() {
		t.Fatalf("head %v", head.CID)
	}
	m.heal(t, hiding)
	s.Close()
	if head, _ := reader.Replica.History.Head(reader.Replica.Device()); head.CID != one.CID() {
		t.Errorf("the reader has seen %v", head.CID)
	}
	if _, err := reader.Replica.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	if head, _ := reader.Replica.History.Head(reader.Replica.Device()); head.CID != two.CID() {
		t.Errorf("the reader stays at %v", head.CID)
	}
	reader.Close()
	// One that remembers the first entry, and has lost its cache, goes over as well.
	if err := os.WriteFile(heads, old, 0o600); err != nil {
		t.Fatal(err)
	}
	elsewhere.Cache = t.TempDir()
	if reader, err = vault.Open(t.Context(), elsewhere, "shop", m.opts); err != nil {
		t.Fatal(err)
	}
	if _, err := reader.Replica.Sync(t.Context()); err != nil {
		t.Error(err)
	}
	reader.Close()
	m.wantHead(t, two.CID())
	s = m.begin(t)
	if h := m.heightAt(t, s, hiding); h != 2 {
		t.Errorf("the member that was away is at height %d", h)
	}
}

// TestOvertaken: the only members that are up have the certificate of an entry that
// this machine did not see when it began. It comes first; the next run goes on.
func TestOvertaken(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	one, body := m.prepareEntry(t, s, "one")
	cert, err := ledger.NewCertificate(voteOfSome(t, s, 3, one, body), s.Replica.Charter())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Replica.Member(s.Replica.Charter().Members[0]).Certify(t.Context(), s.Replica.Vault(), cert); err != nil {
		t.Fatal(err)
	}
	two, body := m.secondEntry(t, s, "two")
	m.breakNode(t, s.Replica.Charter().Members[3])
	_, err = s.Replica.Offer(t.Context(), s.Replica.Profile.Device, two, body)
	if !errors.Is(err, replica.ErrOvertaken) {
		t.Fatalf("%v", err)
	}
	if head, _ := s.Replica.History.Head(s.Replica.Device()); head.CID != one.CID() {
		t.Errorf("head %v", head.CID)
	}
	s.Close()
	m.heal(t, s.Replica.Charter().Members[3])
	m.wantHead(t, one.CID())
}

// TestAcksAreLost: members do not know whether the head is decided, and will not give
// their acks again: they have reported since. The head is decided once more.
func TestAcksAreLost(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	r, err := Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("one"), Program: "test"})
	if err != nil {
		t.Fatal(err)
	}
	link, err := s.Replica.WholeLink(t.Context(), r.Final.Link)
	if err != nil {
		t.Fatal(err)
	}
	at := sessiontest.PlaceOf(s, r.Final.Link.Entry, 1)
	sessiontest.Certify(t, s, s.Replica.Profile.Device, ledger.Proposal{Place: at, Entry: r.Final.Link.CID, Reports: promise(t, s, s.Replica.Profile.Device, at)}, link)
	promise(t, s, s.Replica.Profile.Device, sessiontest.PlaceOf(s, r.Final.Link.Entry, 2))
	s.Close()
	s = m.begin(t)
	defer s.Close()
	r, err = Run(t.Context(), s, Backup{Name: "g", Stream: strings.NewReader("two"), Program: "test"})
	if err != nil || r.Final.Link.Entry.Height != 2 {
		t.Fatalf("height %d, %v", r.Final.Link.Entry.Height, err)
	}
}

// TestLockedAtTheLastAttempt: the members have promised to sign nothing below the last
// attempt that their clocks allow, and an honest run goes on a moment later.
func TestLockedAtTheLastAttempt(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m := newInterrupted(t)
	s := m.begin(t)
	one, _ := m.prepareEntry(t, s, "one")
	e, err := ledger.VerifyEntry(one)
	if err != nil {
		t.Fatal(err)
	}
	promise(t, s, s.Replica.Profile.Device, sessiontest.PlaceOf(s, e, ledger.Millis(s.Replica.Options.Now())))
	s.Close()
	m.wantHead(t, one.CID())
}

// followFrom takes in what one member alone has of this machine's lane, and tells
// nobody.
func followFrom(t *testing.T, s *vault.Session, m ledger.Member) error {
	t.Helper()
	if err := s.Replica.Host.Start(t.Context()); err != nil {
		return err
	}
	claimed := ledger.Heads{Lanes: []ledger.LaneHead{{Lane: s.Replica.Charter().Owner, Height: 1}, {Lane: s.Replica.Device(), Height: 1}}}
	answers := []poll.Answer[ledger.Heads]{{Member: m, Value: claimed}}
	_, err := s.Replica.Pull(t.Context(), answers)
	return errors.Join(err, answers[0].Err)
}

func (m interrupted) breakNode(t *testing.T, member ledger.Member) {
	t.Helper()
	if _, err := m.net.Break(t.Context(), testnet.Kill, "operator="+member.Name); err != nil {
		t.Fatal(err)
	}
}

func (m interrupted) heal(t *testing.T, member ledger.Member) {
	t.Helper()
	if _, err := m.net.Heal(t.Context(), "operator="+member.Name); err != nil {
		t.Fatal(err)
	}
}

// heightAt is what a member says of this machine's lane.
func (m interrupted) heightAt(t *testing.T, s *vault.Session, member ledger.Member) int64 {
	t.Helper()
	answers, _, err := s.Replica.AskHeads(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range answers {
		if a.Member.Node == member.Node && a.Err == nil {
			return a.Value.Lane(s.Replica.Device()).Height
		}
	}
	return -1
}

// promise has all members promise to sign nothing below an attempt, and returns their reports.
func promise(t *testing.T, s *vault.Session, key ident.PrivateKey, at ledger.Place) (reports []ident.Signed) {
	t.Helper()
	question, err := ledger.SignAttempt(key, ledger.Attempt{Place: at})
	must(t, err)
	for _, m := range s.Replica.Charter().Members {
		report, err := s.Replica.Member(m).Report(t.Context(), s.Replica.Vault(), question)
		must(t, err)
		reports = append(reports, report)
	}
	return reports
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
