//go:build slow

package invite

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
	"holdfast/seal"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func want(t *testing.T, what string, err, wanted error) {
	t.Helper()
	if !errors.Is(err, wanted) {
		t.Fatalf("%s: got %v, want %v", what, err, wanted)
	}
}

func second[T any](_ T, err error) error { return err }

func newMachine(t *testing.T) Machine {
	dir := t.TempDir()
	return Machine{Home: local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}}
}

func envelope(line string) invitation.Envelope { return must(invitation.Open([]byte(line))) }

func wantEmpty(t *testing.T, m Machine) {
	t.Helper()
	if left, _ := os.ReadDir(m.Home.Dir); len(left) > 0 {
		t.Errorf("a refusal has left %v", left)
	}
}

// meddle opens a line as a person who has read the mail.
func meddle(t *testing.T, line string) *meeting {
	m := must(Machine{}.join(t.Context(), must(parseLine(line)), nil))
	t.Cleanup(m.close)
	return m
}

// street is a closed network, an owner with a pass, and two guardians.
type street struct {
	net              *testnet.Network
	owner, anna, ben Machine
	kit              local.Kit
}

func TestMeetings(t *testing.T) {
	effort.Slow(t)
	net := must(testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 4, Operators: 4, Closed: true}))
	t.Cleanup(func() { want(t, "down", net.Down(context.Background()), nil) })
	s := &street{net: net, owner: newMachine(t), anna: newMachine(t), ben: newMachine(t)}
	s.owner.Home.Dir = net.Home("node-2")
	t.Run("refusals", s.refusals)
	if t.Run("invitations", s.invitations) {
		t.Run("recovery", s.recovery)
		t.Run("further vaults", s.further)
	}
}

func (s *street) refusals(t *testing.T) {
	ctx, m := t.Context(), newMachine(t)
	want(t, "no network", second(m.Invite(ctx, Terms{Name: "Dora"})), ErrNoNetwork)
	first := must(s.owner.Invite(ctx, Terms{Name: "Dora"}))
	if again := must(s.owner.Invite(ctx, Terms{Name: "dora"})); again.Line != first.Line || again.State != Waiting {
		t.Errorf("a repetition made another line, or is %s", again.State)
	}
	want(t, "no answer", second(s.owner.Verify(ctx, "Dora", "a b c")), ErrNoAnswer)
	late := m
	late.Options.Now = func() time.Time { return first.Expires.Add(time.Second) }
	want(t, "expired", second(late.Accept(ctx, envelope(first.Line), "")), invitation.ErrExpired)
	want(t, "for a recovery", second(m.Request(ctx, envelope(first.Line))), invitation.ErrKind)
	foreign := must(parseLine(first.Line))
	foreign.Secret[0]++
	err := p2p.ErrUnreachable // only the answers of all nodes make a line unknown
	for try := 0; try < 10 && errors.Is(err, p2p.ErrUnreachable); try++ {
		_, err = m.Accept(ctx, envelope(must(foreign.Line())), "")
	}
	want(t, "unknown", err, ErrUnknown)
	want(t, "withdraw", s.owner.Withdraw(ctx, "Dora"), nil)
	want(t, "withdrawn", second(m.Accept(ctx, envelope(first.Line), "")), ErrWithdrawn)
	wantEmpty(t, m)
}

func (s *street) invitations(t *testing.T) {
	ctx := t.Context()
	line := must(s.owner.Invite(ctx, Terms{Name: "Anna", Vault: "shop"})).Line
	anna := must(s.anna.Accept(ctx, envelope(line), ""))
	if again := must(s.anna.Accept(ctx, envelope(line), "")); !anna.NewKey || again.NewKey || again.Words != anna.Words || anna.Vault != "shop" {
		t.Errorf("accepted %+v, then %+v", anna, again)
	}
	want(t, "used", second(s.ben.Accept(ctx, envelope(line), "")), invitation.ErrUsed)
	wantEmpty(t, s.ben)
	want(t, "other words", second(s.owner.Verify(ctx, "Anna", "wrong words")), ErrWords)

	thief := meddle(t, line)
	want(t, "second key", thief.answer(ctx, answerOf(thief.line, must(guardian.Generate("Anna")))), nil)
	if i := must(s.owner.Invitation(ctx, "Anna")); i.State != Contested || len(i.Answers) != 2 {
		t.Errorf("with two keys: %+v", i)
	}
	want(t, "by default", second(s.owner.Guardian("Anna")), ErrUnverified)
	must(s.owner.Verify(ctx, "anna", Words("1. "+strings.ToUpper(string(anna.Words)))))
	ben := must(s.ben.Accept(ctx, envelope(must(s.owner.Invite(ctx, Terms{Name: "Ben"})).Line), ""))
	must(s.owner.Verify(ctx, "Ben", ben.Words))
	people := []guardian.Public{must(s.owner.Guardian("Anna")), must(s.owner.Guardian("Ben"))}
	if people[0] != must(guardian.ReadKey(anna.KeyFile)).Public() {
		t.Fatal("the owner has another key than Anna's")
	}

	p, _, err := vault.Create(ctx, s.owner.Home, vault.CreateOptions{
		Name: "shop", Bootstrap: s.net.Bootstrap(), Rights: ledger.Full, Device: "office", Trash: time.Hour, Guardians: people,
		KeepKit: func(k local.Kit) error { s.kit = k; return nil },
	})
	want(t, "create", err, nil)
	forged := wire.MustEncode(statement{V: version, Says: saysVault, Name: "forged", Vault: p.Vault})
	want(t, "forged notice", thief.post(ctx, answerKey(thief.line), forged, time.Now().Add(day)), nil)
	if learned := must(s.anna.Learn(ctx, false)); len(learned) != 0 || len(s.anna.Pending()) != 1 {
		t.Fatalf("before the owner's notice: %+v", learned)
	}
	if others := must(s.owner.Appointed(ctx, p, people[:1])); len(others) != 0 {
		t.Errorf("not told: %v", others)
	}
	for _, i := range must(s.owner.Invitations(ctx)) { // this tells Ben, as after a crash
		want(t, i.Name, i.Err, nil)
	}
	for _, m := range []Machine{s.anna, s.ben} {
		if l := must(m.Learn(ctx, false)); len(l) != 1 || l[0].Name != "shop" || l[0].Vault != p.Vault || l[0].Kept == 0 || len(m.Pending()) != 0 {
			t.Fatalf("learned %+v", l)
		}
	}
}

func (s *street) recovery(t *testing.T) {
	ctx, empty := t.Context(), newMachine(t)
	var shares []guardian.Contribution
	for i, m := range []Machine{s.anna, s.ben} {
		store := guardian.StoreIn(m.Home.Dir)
		g := must(store.Find(""))
		line := must(m.Assist(ctx, g, store.KeyPath(), false)).Line
		asked := must(empty.Request(ctx, envelope(line)))
		want(t, "wrong words", second(m.Give(ctx, g.Vault, "wrong words")), ErrWords)
		if again := must(empty.Request(ctx, envelope(line))); again.Arrived || again.Words != asked.Words || again.Needed != 2 {
			t.Fatalf("before she confirms: %+v", again)
		}
		thief, thiefs := meddle(t, line), must(seal.NewIdentity([32]byte{byte(i)}))
		theft := answer{V: version, Recipient: thiefs.Recipient().String()}
		want(t, "second recipient", thief.answer(ctx, theft), nil)
		if a := must(m.Assist(ctx, g, store.KeyPath(), false)); a.State != Contested || a.Line != line {
			t.Errorf("with two recipients: %s", a.State)
		}
		must(m.Give(ctx, g.Vault, asked.Words))
		must(m.Give(ctx, g.Vault, asked.Words))
		want(t, "second person", second(m.Give(ctx, g.Vault, theft.words(thief.line))), invitation.ErrUsed)
		got := must(empty.Request(ctx, envelope(line)))
		said := must(thief.statements(ctx))
		given, _ := find(said, saysShare)
		if _, err := seal.OpenBytes(given.Share, mailbox.MaxLetter, thiefs); err == nil || len(said) != 2 || !got.Arrived || bytes.Contains(given.Share, []byte(got.Share.File.Share.Code())) {
			t.Fatalf("the share is readable by the wrong person, or is not there once: %d statements", len(said))
		}
		shares = append(shares, got.Share)
		want(t, "forget", empty.Forget(g.Vault, envelope(line)), nil)
		want(t, "forgotten", second(empty.Request(ctx, envelope(line))), ErrRecovered)
		want(t, "elsewhere", second(newMachine(t).Request(ctx, envelope(line))), invitation.ErrUsed)
		if r, _, _ := requestingShelf(empty).get(idOf(thief.line).String()); r.Seed != [32]byte{} {
			t.Error("the key of the share is kept")
		}
	}
	if kit := must(devices.Recovery{Contributions: shares}.Kit(ctx)); kit.Entropy != s.kit.Entropy {
		t.Error("the shares open another secret")
	}
	for _, path := range must(filepath.Glob(filepath.Join(s.net.NodeDir("node-1"), mailbox.Folder, "*"))) {
		if p := must(os.ReadFile(path)); bytes.Contains(p, []byte("withdrawn")) || bytes.Contains(p, []byte("bootstrap")) || bytes.Contains(p, []byte("guardian")) {
			t.Errorf("a node can read %s", path)
		}
	}
}

func (s *street) further(t *testing.T) {
	ctx, people := t.Context(), []guardian.Public{must(s.owner.Guardian("Anna")), must(s.owner.Guardian("Ben"))}
	p, _, err := vault.Create(ctx, s.owner.Home, vault.CreateOptions{
		Name: "sh0p", Bootstrap: s.net.Bootstrap(), Rights: ledger.Full, Device: "office", Trash: time.Hour, Guardians: people,
		KeepKit: func(local.Kit) error { return nil },
	})
	want(t, "create", err, nil)
	must(s.owner.Appointed(ctx, p, people))
	if l := must(s.anna.Learn(ctx, true)); len(l) != 0 {
		t.Fatalf("taken unasked: %+v", l)
	}
	first, further := must(guardian.StoreIn(s.anna.Home.Dir).Find("")), s.anna.Further(ctx)
	if len(further) != 1 || further[0].Vault != p.Vault || further[0].After != first.Vault {
		t.Fatalf("offered %+v", further)
	}
	if l := must(s.anna.Take(ctx, further[0])); l.Name != "sh0p-"+p.Vault.Hex()[:8] || len(s.anna.Further(ctx)) != 0 {
		t.Errorf("took %+v", l)
	}

	must(s.anna.Accept(ctx, envelope(must(s.owner.Invite(ctx, Terms{Name: "Eva"})).Line), ""))
	ended, cancel := context.WithCancel(ctx)
	cancel()
	fails := func(m Machine, insist bool) bool { return second(m.Learn(ended, insist)) != nil }
	later := s.anna
	later.Options.Now = func() time.Time { return time.Now().Add(2 * lookAgain) }
	if !fails(s.anna, false) || fails(s.anna, false) || !fails(s.anna, true) || !fails(later, false) {
		t.Error("a failed look must pause the line for an hour, unless she insists")
	}
}

func TestAnnouncedNames(t *testing.T) {
	m, shop, other := newMachine(t), ident.SumDagCBOR([]byte("shop")), ident.SumDagCBOR([]byte("other"))
	keyFile, mark := filepath.Join(t.TempDir(), "anna.key"), "-"+other.Hex()[:8]
	must(guardian.Init(keyFile, "Anna"))
	must(m.note("shop", keyFile, guardian.Place{Vault: shop, Network: "test"}))
	for claimed, name := range map[string]string{
		"farm": "farm", "面包商店": "面包商店", strings.ToUpper(shop.String()): "", shop.String()[:20]: "",
		"Shop": "Shop" + mark, "ｓｈｏｐ ": "shop" + mark, "shöp.": "shöp." + mark, "sh\u043ep": "sh\u043ep" + mark, "vault-1a2b3c4d": "vault-1a2b3c4d" + mark,
	} {
		if got := m.nameFor(vaultName(claimed), other); got != name {
			t.Errorf("%q is noted as %q, want %q", claimed, got, name)
		}
	}
}

func fixture() (invitation.Meeting, guardian.Key) {
	line := invitation.Meeting{Kind: invitation.Guardian, Secret: [16]byte{1}, Sender: ident.NewPrivateKey([32]byte{2}).Public()}
	return line, guardian.Key{Approval: ident.NewPrivateKey([32]byte{3}), Identity: must(seal.NewIdentity([32]byte{4}))}
}

func TestWordsBindKeyAndLine(t *testing.T) {
	line, key := fixture()
	words := answerOf(line, key).words(line)
	if words != "claim scene word model today oil broken demise burden crouch" {
		t.Errorf("the words of docs/spec/mailbox.md are now %q", words)
	}
	otherLine, otherKey, otherRecipient := line, key, key
	otherLine.Sender = key.Approval.Public()
	otherKey.Approval, otherRecipient.Identity = ident.NewPrivateKey([32]byte{5}), must(seal.NewIdentity([32]byte{5}))
	for _, other := range []Words{answerOf(otherLine, key).words(otherLine), answerOf(line, otherKey).words(line), answerOf(line, otherRecipient).words(line)} {
		if other == words {
			t.Error("a change leaves the words as they are")
		}
	}
	if _, ok := parseAnswer(otherLine, wire.MustEncode(answerOf(line, key))); ok {
		t.Error("an answer counts for another line")
	}
}

// A line names the one open node first, whatever the order of keys, in both families; the others by circuit.
func TestLineNamesTheOpenNode(t *testing.T) {
	const four, six = "/ip4/192.0.2.1/tcp/4710", "/ip6/2001:db8::1/tcp/4710"
	var nodes []p2p.Node
	for i := range byte(5) {
		key := ident.NewPrivateKey([32]byte{i}).Public()
		nodes = append(nodes, p2p.Node{Certificate: ledger.NodeCertificate{Node: key, Operator: key}})
	}
	open := &nodes[4]
	open.Addrs, open.Proved = []string{six, four}, four
	for i := range nodes[:4] {
		nodes[i].Addrs = []string{"/ip4/203.0.113.9/tcp/4710"}
		nodes[i].Via = []string{p2p.JoinAddr(four, open.Certificate.Node) + "/p2p-circuit"}
	}
	var got []string
	for _, n := range forLine(inOrder(nodes[:4], nodes, []string{p2p.JoinAddr(four, nodes[0].Certificate.Node)})[:holders]) {
		got = append(got, n.Addr)
	}
	if via := nodes[0].Via[0]; !slices.Equal(got, []string{four, via, via, via, six}) {
		t.Errorf("the line has %q", got)
	}
}

func FuzzAnswer(f *testing.F) {
	line, key := fixture()
	own := answerOf(line, key)
	f.Add(wire.MustEncode(own))
	f.Add(wire.MustEncode(statement{V: version, Says: saysOpen, Guardian: "Anna"}))
	f.Fuzz(func(t *testing.T, p []byte) {
		if a, ok := parseAnswer(line, p); ok && a.words(line) != own.words(line) {
			t.Errorf("took an answer that her key has not signed: %+v", a)
		}
		var s statement
		if wire.DecodeVersion(p, version, &s) == nil && strings.ContainsAny(shownName(s.Name), "\n\x1b") {
			t.Errorf("shows the name %q", s.Name)
		}
	})
}
