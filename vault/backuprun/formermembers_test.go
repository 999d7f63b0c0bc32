//go:build slow

package backuprun

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/p2p/rpc/pipenet"
	"holdfast/seal"
	"holdfast/testnet"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// formerMember answers as if the second charter was in force.
type formerMember struct{ falseMember }

func (f formerMember) Successions(ctx context.Context, vault ident.CID, from int64) ([][]byte, error) {
	if from > 2 {
		return nil, nil
	}
	links, err := f.falseMember.Successions(ctx, vault, from)
	return links[:min(len(links), 1)], err
}

func (formerMember) Certify(context.Context, ident.CID, []byte) (ident.Signed, error) {
	return ident.Signed{}, ledgerrpc.ErrNotFound
}

// withoutBodies is a node that proves the next charter, and from which the charter itself never arrives.
type withoutBodies struct{ falseMember }

func (w withoutBodies) Successions(ctx context.Context, vault ident.CID, from int64) ([][]byte, error) {
	links, err := w.falseMember.Successions(ctx, vault, from)
	if err != nil || len(links) == 0 {
		return nil, err
	}
	l, err := ledger.ParseLink(links[0])
	if err != nil {
		return nil, err
	}
	l.Body = nil
	p, err := l.Encode()
	return [][]byte{p}, err
}

// Law: those who were a quorum once do not pass an old state of the vault off as the newest, to a
// machine that has nothing but the first charter, after a recovery or without its cache, nor to one
// that was away for long.
func TestFormerQuorumHidesNothing(t *testing.T) {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	t.Parallel()
	n, err := testnet.InProcess(t.Context(), testnet.Config{Dir: t.TempDir(), Nodes: 5})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Down(context.Background()) })
	dir := t.TempDir()
	m := interrupted{n, local.Home{Dir: filepath.Join(dir, "home"), Cache: filepath.Join(dir, "cache")}, local.Options{}}
	var entropy seal.Entropy
	create := func(name string, operators ...ident.PublicKey) ledger.Charter {
		_, _, err := vault.Create(t.Context(), m.home, vault.CreateOptions{
			Name: name, Bootstrap: n.Bootstrap(), Rights: ledger.Full, Device: "x", Operators: operators,
			KeepKit: func(k local.Kit) error { entropy = k.Entropy; return nil },
		})
		if err != nil {
			t.Fatal(err)
		}
		s, err := vault.Open(t.Context(), m.home, name, m.opts)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		return s.Replica.Charter()
	}
	var all []ident.PublicKey
	for _, x := range create("other").Members {
		all = append(all, x.Operator)
	}
	create("shop", all[:4]...)
	s := m.begin(t)
	if out, err := s.Charters.Change(t.Context(), entropy, charters.Change{Renew: true}); err != nil || !out.Done {
		t.Fatalf("%+v, %v", out, err)
	}
	former := s.Replica.Charter()
	s.Close()
	keys := map[ident.PublicKey]ident.PrivateKey{}
	for _, x := range former.Members {
		keys[x.Node] = m.voteKey(t, x)
	}
	s = m.begin(t)
	old := s.Replica.History.Heads()
	s.Close()
	before := filepath.Join(dir, "before")
	if err := os.CopyFS(before, os.DirFS(m.home.Cache)); err != nil {
		t.Fatal(err)
	}
	s = m.begin(t)
	out, err := s.Charters.Change(t.Context(), entropy, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0]: all[4]}})
	if err != nil || !out.Done {
		t.Fatalf("%+v, %v", out, err)
	}
	changed := s.Replica.History.Heads()
	s.Close()
	for _, c := range []struct{ away, broken, begun bool }{{}, {broken: true}, {broken: true, begun: true}, {away: true}} {
		old := old
		if c.begun { // they show the change as one that was never completed
			old = changed
		}
		if err := os.RemoveAll(m.home.Cache); err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(filepath.Join(m.home.VaultDir("shop"), replica.RememberedName)); err != nil {
			t.Fatal(err)
		}
		if c.away {
			m.home.Cache = before
		}
		s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		if c.away {
			s.Replica.Contacts.At = 1 // it has looked around long ago
		}
		over, inside := rpc.Over[p2p.Stream](s.Replica.Host), pipenet.New()
		client := ledgerrpc.NewClient(over, ledgerrpc.Limits{})
		defer client.Close()
		b := between{over, map[ident.PublicKey]bool{}, inside.Host(s.Replica.Device())}
		for _, x := range former.Members {
			b.false[x.Node] = true
			truth := client.Member(x.Node, s.Replica.Profile.Grant)
			l := formerMember{falseMember{Member: truth, key: keys[x.Node], heads: func(h *ledger.Heads) {
				h.Charter, h.Lanes = former.CID(), nil
				for lane, l := range old {
					h.Lanes = append(h.Lanes, ledger.LaneHead{Lane: lane, Height: l.Entry.Height, Entry: l.CID})
				}
				slices.SortFunc(h.Lanes, func(a, b ledger.LaneHead) int { return a.Lane.Compare(b.Lane) })
			}, links: func(links [][]byte) [][]byte {
				for i, p := range links {
					if link, err := ledger.ParseLink(p); err == nil {
						link.Acks = nil
						links[i], _ = link.Encode()
					}
				}
				return slices.DeleteFunc(links, func(p []byte) bool {
					link, err := ledger.ParseLink(p)
					if err != nil {
						t.Error(err)
					}
					e, err := ledger.ReadEntry(link.Entry)
					return err != nil || e.Height > old[e.Lane].Entry.Height
				})
			}}}
			at := inside.Host(x.Node)
			defer at.Close()
			ledgerrpc.Serve(at, ledgerrpc.Config{
				Reader: l, Voter: l, Witness: l, Placer: l, Auditor: l, Counter: l,
				Successor: l, Docket: l, Releaser: l, Undoer: l, Unread: unreadBy{truth},
				Admit: func(context.Context, ledgerrpc.Request) error { return nil },
			})
		}
		for _, x := range out.Charter.Members {
			if c.broken && !b.false[x.Node] {
				b.false[x.Node] = true
				at, l := inside.Host(x.Node), withoutBodies{falseMember{Member: client.Member(x.Node, s.Replica.Profile.Grant)}}
				defer at.Close()
				ledgerrpc.Serve(at, ledgerrpc.Config{Reader: l, Successor: l, Admit: func(context.Context, ledgerrpc.Request) error { return nil }})
			}
		}
		s.Replica.LedgerClient.Close()
		s.Replica.LedgerClient = ledgerrpc.NewClient(b, ledgerrpc.Limits{})
		st, err := s.Replica.Sync(t.Context())
		if err != nil || (s.Replica.Charter().CID() != out.Charter.CID()) != c.broken || c.broken && st.Enough() == nil {
			t.Errorf("%+v: charter %d counts, %+v, %v", c, s.Replica.Charter().Number, st, err)
		}
		if c.broken { // the next command knows it too, and asks again
			if _, err := s.Replica.Sign(s.Replica.Profile.Device, ledger.Entry{Kind: ledger.KindSnapshot}, nil); !errors.Is(err, poll.ErrNetwork) || s.Charters.CheckView() == nil {
				t.Errorf("%+v: it acts under the former charter: %v", c, err)
			}
			s.Replica.Flush()
			next, err := vault.Open(t.Context(), m.home, "shop", m.opts)
			if err != nil {
				t.Fatal(err)
			}
			defer next.Close()
			next.Replica.LedgerClient.Close()
			next.Replica.LedgerClient = ledgerrpc.NewClient(b, ledgerrpc.Limits{})
			for _, x := range out.Charter.Members {
				if _, was := former.MemberByNode(x.Node); !was {
					delete(b.false, x.Node)
				}
			}
			if _, err := next.Replica.Sync(t.Context()); err != nil || next.Replica.Charter().CID() != out.Charter.CID() {
				t.Errorf("%+v: the next command stays with charter %d: %v", c, next.Replica.Charter().Number, err)
			}
		}
	}
}
