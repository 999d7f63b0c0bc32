//go:build slow

package backuprun

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
)

// shortLimit stands for the time that entries have to travel in the first round of a change.
const shortLimit = 150 * time.Millisecond

// slowUplink is a line on which one body takes twice shortLimit to send.
type slowUplink struct {
	rpc.Opener
	large []byte
}

func (u slowUplink) Open(ctx context.Context, node ident.PublicKey, protocol string) (rpc.Stream, error) {
	s, err := u.Opener.Open(ctx, node, protocol)
	if err != nil {
		return nil, err
	}
	return slowUpload{s, u.large}, nil
}

type slowUpload struct {
	rpc.Stream
	large []byte
}

func (u slowUpload) Write(p []byte) (int, error) {
	if bytes.Contains(p, u.large) {
		<-time.After(2 * shortLimit)
	}
	return u.Stream.Write(p)
}

func (u slowUplink) connect(s *vault.Session) {
	s.Replica.LedgerClient.Close()
	s.Replica.LedgerClient = ledgerrpc.NewClient(u, ledgerrpc.Limits{})
	s.Charters.TransferLimit = shortLimit
}

// seesRivals is a true member that gets every second rival after a freeze and, if it is the chosen one,
// the others before.
type seesRivals struct {
	*ledgerrpc.Member
	hoard  hoard
	chosen bool
	pinned bool // it would name the later one in its next freeze, so it gets none
	given  *atomic.Int64
}

func (o seesRivals) Freeze(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	n := o.given.Add(2)
	if r := o.hoard.at(n - 1); o.chosen && (!o.pinned || n > 2) {
		_ = o.Adopt(ctx, vault, r.link, r.body) // a refused one is kept
	}
	signed, err := o.Member.Freeze(ctx, vault, successor)
	if r := o.hoard.at(n); !o.pinned {
		_ = o.Adopt(ctx, vault, r.link, r.body)
	}
	return signed, err
}

// abstains is a liar that takes no part in a change.
type abstains struct{ *ledgerrpc.Member }

func (abstains) Freeze(context.Context, ident.CID, ident.Signed) (ident.Signed, error) {
	return ident.Signed{}, ledger.ErrBehind
}

func (abstains) Propose(context.Context, ident.CID, ident.Signed, ident.Signed, []byte) (ident.Signed, error) {
	return ident.Signed{}, ledger.ErrBehind
}

// A stolen device has two entries certified in turn, one of them large. A liar has one honest member name that
// one in each freeze, so only the owner can give it to the others. The vault would stay frozen.
func TestLargeRivalsOnASlowLine(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"change", "rescue"} {
		t.Run(way, func(t *testing.T) {
			effort.Slow(t)
			o := newOwnerMachine(t, 4)
			thief := o.joinAs(t, o.kit.Entropy, "stolen", ledger.Append).begin(t)
			members := thief.Replica.Charter().Members
			var entries [2]ledger.Link
			for i := range entries {
				entries[i].Entry, entries[i].Body = o.secondEntry(t, thief, fmt.Sprint(way, i))
			}
			var h hoard
			for i := range 18 {
				e := entries[i%2]
				h = append(h, rival{link: certifiedLater(t, thief, members[:3], int64(i+1), e.Entry, e.Body), body: e.Body})
			}
			for _, member := range members {
				must(t, thief.Replica.Member(member).Adopt(t.Context(), thief.Replica.Vault(), h[0].link, h[0].body))
			}
			thief.Close()
			s := o.open()
			_, err := s.Registry.RevokeDevice(t.Context(), o.kit.Entropy, "stolen")
			must(t, err)
			s.Close()

			change, voters := charters.Change{Thaw: true}, slices.Clone(members[1:])
			if way == "rescue" {
				o.loseVotes(2)
			}
			s = o.open()
			if way == "rescue" {
				change, voters = charters.Change{Renew: true}, slices.Clone(members)
				if _, err := s.Charters.Change(t.Context(), o.kit.Entropy, change); !errors.Is(err, charters.ErrWaits) {
					t.Fatal(err)
				}
				for _, l := range s.Replica.Voters().Lost {
					voters = slices.DeleteFunc(voters, func(m ledger.Member) bool { return m.Operator == l.Operator })
				}
			}
			line := o.meetsWith(t, s, members, func(i int, truth *ledgerrpc.Member) everythingOf {
				at := slices.IndexFunc(voters, func(m ledger.Member) bool { return m.Node == members[i].Node })
				if at < 0 {
					return abstains{truth}
				}
				return seesRivals{truth, h, at == 0, way == "rescue", new(atomic.Int64)}
			})
			slowUplink{line, entries[1].Body}.connect(s)
			out, err := s.Charters.Change(t.Context(), o.kit.Entropy, change)
			s.Close()
			if !out.Done {
				t.Fatal(err)
			}
			storeText(t, o.begin(t), Backup{Name: "after"}, 1)
		})
	}
}

// The large head of a lane is sent to a new member in every try. No member could be replaced from that line.
func TestNewMemberOnASlowLine(t *testing.T) {
	t.Parallel()
	effort.Slow(t)
	ctx := t.Context()
	m := newMachineWith(t, 5, func(local.Kit) error { return nil })
	all := m.begin(t).Replica.Charter().Members
	var kit local.Kit
	o := vault.CreateOptions{Name: "shop", Bootstrap: m.net.Bootstrap(), Rights: ledger.Full, Device: "x", Options: m.opts}
	o.KeepKit = func(k local.Kit) error { kit = k; return nil }
	for _, member := range all[:4] {
		o.Operators = append(o.Operators, member.Operator)
	}
	m.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	_, _, err := vault.Create(ctx, m.home, o)
	must(t, err)
	s := m.begin(t)
	signed, body := m.prepareEntry(t, s, "large")
	_, err = s.Replica.Offer(ctx, s.Replica.Profile.Device, signed, body)
	must(t, err)
	s.Replica.Flush()

	line := m.meetsWith(t, s, all[4:], func(_ int, truth *ledgerrpc.Member) everythingOf { return truth })
	slowUplink{line, body}.connect(s)
	out, err := s.Charters.Change(ctx, kit.Entropy, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0].Operator: all[4].Operator}})
	if !out.Done {
		t.Fatal(err)
	}
}
