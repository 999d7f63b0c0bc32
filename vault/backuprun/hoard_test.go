//go:build slow

package backuprun

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/local"
)

// rival is a certified entry at height 1 that no member has been given.
type rival struct {
	start      ledger.LaneStart
	link, body []byte
}

// hoard is rivals by ascending attempt.
type hoard []rival

func (h hoard) at(i int64) rival { return h[min(i, int64(len(h)-1))] }

// outbid is a true member that gets the next rival after each freeze.
type outbid struct {
	*ledgerrpc.Member
	hoard hoard
	given *atomic.Int64
}

func (o outbid) Freeze(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	signed, err := o.Member.Freeze(ctx, vault, successor)
	r := o.hoard.at(o.given.Add(1))
	_ = o.Adopt(ctx, vault, r.link, r.body) // it may have a later one from another member
	return signed, err
}

// showsRivals is a liar that has the next rival each time it is asked for its heads.
type showsRivals struct {
	falseMember
	hoard hoard
	shown *atomic.Int64
}

func (s showsRivals) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	r := s.hoard.at(s.shown.Add(1)).start
	s.heads = func(h *ledger.Heads) {
		for i := range h.Lanes {
			if h.Lanes[i].Lane == r.Lane {
				h.Lanes[i].Entry = r.Entry
			}
		}
	}
	return s.falseMember.Heads(ctx, vault, nonce)
}

func (s showsRivals) Links(ctx context.Context, vault ident.CID, lane ident.PublicKey, from int64, limit int) ([][]byte, error) {
	if r := s.hoard.at(s.shown.Load()); lane == r.start.Lane && from == 1 {
		return [][]byte{r.link}, nil
	}
	return s.Member.Links(ctx, vault, lane, from, limit)
}

// namesRival is a liar whose freeze names a start of its choice, and that votes for nothing.
type namesRival struct {
	outbid
	key   ident.PrivateKey
	rival rival
}

func (n namesRival) Freeze(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	signed, err := n.outbid.Freeze(ctx, vault, successor)
	var f ledger.Freeze
	if err != nil || wire.Decode(signed.Object, &f) != nil {
		return signed, err
	}
	for i := range f.Lanes {
		if f.Lanes[i].Lane == n.rival.start.Lane {
			f.Lanes[i] = n.rival.start
		}
	}
	return ledger.SignFreeze(n.key, f)
}

func (n namesRival) Entry(context.Context, ident.CID, ident.CID) ([]byte, error) {
	return n.rival.link, nil
}

func (n namesRival) Propose(context.Context, ident.CID, ident.Signed, ident.Signed, []byte) (ident.Signed, error) {
	return ident.Signed{}, ledger.ErrBehind
}

// evicted is a member that has dropped the bodies of the rivals that it never got certified.
type evicted struct {
	everythingOf
	hoard hoard
}

func (e evicted) Body(ctx context.Context, vault, body ident.CID) ([]byte, error) {
	if slices.ContainsFunc(e.hoard[1:], func(r rival) bool { return ident.SumDagCBOR(r.body) == body }) {
		return nil, ledger.ErrBody
	}
	return e.everythingOf.Body(ctx, vault, body)
}

// showsAndNames is a liar that shows one rival to Sync, and names it in its freeze.
type showsAndNames struct {
	showsRivals
	names namesRival
}

func (s showsAndNames) Freeze(ctx context.Context, vault ident.CID, successor ident.Signed) (ident.Signed, error) {
	return s.names.Freeze(ctx, vault, successor)
}

// A stolen device has collected certificates of rival entries, and is revoked. A lying member hands them
// out during a change of charter, to members or to the owner. The vault would stay frozen.
func TestHoardOfRivalsBlocksNoChange(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, way := range []string{"adopt", "heads", "freeze", "false attempt", "no body"} {
		t.Run(way, func(t *testing.T) {
			if way != "freeze" {
				effort.Slow(t)
			}
			var kit local.Kit
			m := newMachine(t, func(k local.Kit) error { kit = k; return nil })
			thief := m.joinAs(t, kit.Entropy, "stolen", ledger.Append).begin(t)
			members := thief.Replica.Charter().Members
			var h hoard
			for attempt := int64(1); attempt <= 7; attempt++ {
				signed, body := m.secondEntry(t, thief, fmt.Sprint(way, attempt))
				start := ledger.LaneStart{Lane: thief.Replica.Device(), Height: 1, Entry: signed.CID(), Attempt: attempt}
				h = append(h, rival{start, certifiedLater(t, thief, members[:3], attempt, signed, body), body})
			}
			for _, member := range members {
				must(t, thief.Replica.Member(member).Adopt(t.Context(), thief.Replica.Vault(), h[0].link, h[0].body))
			}
			thief.Close()
			s := m.begin(t)
			_, err := s.Registry.RevokeDevice(t.Context(), kit.Entropy, "stolen")
			must(t, err)
			s.Close()

			s, err = vault.Open(t.Context(), m.home, "shop", m.opts)
			must(t, err)
			m.meetsAll(t, s, members, func(i int, truth *ledgerrpc.Member, key ident.PrivateKey) everythingOf {
				o := outbid{truth, h, new(atomic.Int64)}
				switch {
				case way == "no body" && i == 0:
					o.hoard = h[:1]
					return evicted{showsAndNames{showsRivals{falseMember{Member: truth, key: key}, h[1:2], new(atomic.Int64)}, namesRival{o, key, h[1]}}, h}
				case way == "no body":
					return evicted{truth, h}
				case way == "heads" && i == 0:
					return showsRivals{falseMember{Member: truth, key: key}, h, new(atomic.Int64)}
				case way == "heads":
					return truth
				case way == "freeze" && i == 0: // the last member has never seen it, and the others get a later one
					return namesRival{o, key, h[1]}
				case way == "freeze":
					o.given.Store(1)
				case way == "false attempt" && i == 0:
					r := h[0]
					r.start.Attempt = 99
					return namesRival{o, key, r}
				}
				return o
			})
			_, err = s.Charters.Change(t.Context(), kit.Entropy, charters.Change{Thaw: true})
			s.Close()
			must(t, err)
			storeText(t, m.begin(t), Backup{Name: "after"}, 1)
		})
	}
}

// A stolen device plants the ledger at a node that is no member yet, with a rival that nobody else has.
// Members do not fetch from that node, and the lane of a revoked device never goes on.
func TestPlantedRivalKeepsNoNewMemberOut(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	ctx := t.Context()
	m := newMachineWith(t, 5, func(local.Kit) error { return nil })
	all := m.begin(t).Replica.Charter().Members
	newcomer := all[4]
	var kit local.Kit
	o := vault.CreateOptions{Name: "shop", Bootstrap: m.net.Bootstrap(), Rights: ledger.Full, Device: "x", Options: m.opts}
	o.KeepKit = func(k local.Kit) error { kit = k; return nil }
	for _, member := range all[:4] {
		o.Operators = append(o.Operators, member.Operator)
	}
	m.home = local.Home{Dir: t.TempDir(), Cache: t.TempDir()}
	_, _, err := vault.Create(ctx, m.home, o)
	must(t, err)

	thief := m.joinAs(t, kit.Entropy, "stolen", ledger.Append).begin(t)
	members := thief.Replica.Charter().Members
	var h hoard
	for attempt := int64(1); attempt <= 2; attempt++ {
		signed, body := m.secondEntry(t, thief, fmt.Sprint(attempt))
		h = append(h, rival{link: certifiedLater(t, thief, members[:3], attempt, signed, body), body: body})
	}
	for _, member := range members {
		must(t, thief.Replica.Member(member).Adopt(ctx, thief.Replica.Vault(), h[0].link, h[0].body))
	}
	_, err = thief.Replica.Member(newcomer).Key(ctx, thief.Replica.Vault(), [16]byte{1})
	must(t, err)
	_, err = thief.Replica.Member(newcomer).Accept(ctx, thief.Replica.Profile.Charter)
	must(t, err)
	must(t, thief.Replica.Member(newcomer).Adopt(ctx, thief.Replica.Vault(), h[1].link, h[1].body))
	thief.Close()

	s := m.begin(t)
	_, err = s.Registry.RevokeDevice(ctx, kit.Entropy, "stolen")
	must(t, err)
	_, err = s.Charters.Change(ctx, kit.Entropy, charters.Change{Replace: map[ident.PublicKey]ident.PublicKey{all[0].Operator: newcomer.Operator}})
	must(t, err)
	_, err = s.Replica.Member(newcomer).Heads(ctx, s.Replica.Vault(), [16]byte{})
	must(t, err)
}

// losesHeads is a liar that claims to have lost its votes until the owner has begun the rescue.
type losesHeads struct {
	showsRivals
	asked *atomic.Bool
}

func (l losesHeads) Heads(ctx context.Context, vault ident.CID, nonce [16]byte) (ident.Signed, error) {
	if !l.asked.Swap(true) {
		return ident.Signed{}, ledgerrpc.ErrForgotten
	}
	return l.showsRivals.Heads(ctx, vault, nonce)
}

// The same in a rescue, where the liar has no vote. The vault would never take a backup again.
func TestHoardOfRivalsBlocksNoRescue(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	for _, way := range []string{"adopt", "two entries in turn", "heads"} {
		t.Run(way, func(t *testing.T) {
			if way != "two entries in turn" {
				effort.Slow(t)
			}
			o := newOwnerMachine(t, 4)
			thief := o.joinAs(t, o.kit.Entropy, "stolen", ledger.Append).begin(t)
			members := thief.Replica.Charter().Members
			var h hoard
			var entries []ledger.Link
			for i := range 14 {
				if way == "two entries in turn" && i >= 2 {
					entries = append(entries, entries[i-2])
				} else {
					signed, body := o.secondEntry(t, thief, fmt.Sprint(way, i))
					entries = append(entries, ledger.Link{Entry: signed, Body: body})
				}
				e := entries[i]
				start := ledger.LaneStart{Lane: thief.Replica.Device(), Height: 1, Entry: e.Entry.CID(), Attempt: int64(i + 1)}
				h = append(h, rival{start, certifiedLater(t, thief, members[:3], start.Attempt, e.Entry, e.Body), e.Body})
			}
			for _, member := range members {
				must(t, thief.Replica.Member(member).Adopt(t.Context(), thief.Replica.Vault(), h[0].link, h[0].body))
			}
			thief.Close()
			var keys []ident.PrivateKey
			for _, member := range members {
				keys = append(keys, o.voteKey(t, member))
			}
			o.loseVotes(2)
			s := o.open()
			if _, err := s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Renew: true}); !errors.Is(err, charters.ErrWaits) {
				t.Fatal(err)
			}
			lost := s.Replica.Voters().Lost
			o.meetsWith(t, s, members, func(i int, truth *ledgerrpc.Member) everythingOf {
				switch operator := members[i].Operator; {
				case way == "heads" && operator == lost[0].Operator:
					return evicted{losesHeads{showsRivals{falseMember{Member: truth, key: keys[i]}, h, new(atomic.Int64)}, new(atomic.Bool)}, h}
				case way == "heads" || operator == lost[0].Operator || operator == lost[1].Operator:
					return evicted{truth, h}
				}
				return outbid{truth, h, new(atomic.Int64)}
			})
			out, err := s.Charters.Change(t.Context(), o.kit.Entropy, charters.Change{Renew: true})
			s.Close()
			if !out.Done || err != nil && !errors.Is(err, charters.ErrNotRenewed) { // the liar signs with its old key
				t.Fatalf("done: %v, %v", out.Done, err)
			}
			storeText(t, o.begin(t), Backup{Name: "after"}, 1)
		})
	}
}
