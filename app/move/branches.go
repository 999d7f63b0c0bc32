package move

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/offsite/branch"
	"holdfast/offsite/destination"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/local"
	"holdfast/vault/replica/history"
)

// This file carries the snapshots of a copy's other branches. That is never done unasked: they may be an intruder's.

// Answer is what the owner says of another branch. It is empty if the owner was not asked.
type Answer string

// The answers.
const (
	Keep   Answer = "keep"
	Reject Answer = "reject"
)

// Branches are those of an off-site copy.
type Branches struct {
	*offline.Ledger
	copy *download.Copy
}

// ReadBranches verifies a copy's ledger. First is the vault's first charter, or zero.
func ReadBranches(ctx context.Context, c *download.Copy, first ident.Signed) (Branches, error) {
	l, err := offline.ReadLedger(ctx, c.Disks, c.Vault, first)
	return Branches{l, c}, err
}

// With calls a function with a session that reads one branch. It reads as the device of another session where it can,
// so that carried snapshots continue its series. That session's members and files learn nothing of the branch.
func (b Branches) With(ctx context.Context, index int, like *vault.Session, do func(*vault.Session) error) error {
	scratch := filepath.Join(like.Replica.Home.CacheDir(b.copy.Vault), "branch")
	defer linkguard.RemoveAll(scratch)
	p, chain := like.Replica.Profile, b.Fork.All[index].Chain
	p.Transient = true
	readers := []local.Profile{p}
	if b.copy.Kit.Vault.Defined() { // the branch may have changed the vault's key, or revoked the device
		stranger, err := profileFromKit(p.Name, b.copy.Kit, chain, like.Replica.Options)
		if err != nil {
			return err
		}
		p.Identities = stranger.Identities
		readers = []local.Profile{p, stranger}
	}
	h := local.Home{Dir: scratch, Cache: scratch}
	o := like.Replica.Options
	o.Adds = false
	for _, reader := range readers {
		s, _, err := b.open(ctx, index, h, reader, o)
		if errors.Is(err, ErrMayNotRead) {
			continue
		}
		if err != nil {
			return err
		}
		return errors.Join(do(s), s.Close())
	}
	return ErrMayNotRead
}

// open empties the home's cache, and fills it with a branch.
func (b Branches) open(ctx context.Context, index int, h local.Home, p local.Profile, o local.Options) (*vault.Session, offline.Unused, error) {
	if err := cmp.Or(linkguard.RemoveAll(h.Cache), linkguard.MkdirAll(h.VaultDir(p.Name), 0o700)); err != nil {
		return nil, offline.Unused{}, err
	}
	rep, unused, err := b.Replica(ctx, index, h, p, o)
	if err != nil {
		return nil, unused, err
	}
	if len(b.copy.Orphans()) > 0 { // their entry is not in the folder
		unused.Damaged++
	}
	s := vault.Over(rep)
	if s.Replica.CheckRead() != nil {
		return nil, unused, errors.Join(ErrMayNotRead, s.Close())
	}
	return s, unused, nil
}

// profileFromKit returns a reader that exists only in memory.
func profileFromKit(name string, kit local.Kit, chain ledger.Chain, o local.Options) (p local.Profile, err error) {
	p = local.Profile{Name: name, Vault: chain.ID(), Charter: chain.Charters()[0], Transient: true}
	if p.Device, p.Index, err = local.NewDeviceKeys(); err != nil {
		return p, err
	}
	if p.Grant, err = local.SignGrant(kit.Entropy, chain.Current(), p, "move", ledger.Read, o.WithDefaults().Now(), 0); err != nil {
		return p, err
	}
	err = p.DeriveKeys(kit.Entropy, chain.Since(chain.ID()), ledger.Read)
	return p, err
}

// surveyBranches notes the other branches that are carried, and doubts those that would stay behind unasked.
func (m *Move) surveyBranches(ctx context.Context, s *source) error {
	if len(s.Fork.All) < 2 || m.OtherBranch == Reject {
		return nil
	}
	undecided, err := s.undecidedBranches(ctx)
	if err != nil {
		return err
	}
	for i, b := range s.Fork.All {
		name := b.Newest().CID()
		isMeant := undecided[name] || len(undecided) == 0
		if m.OtherBranch == Keep && isMeant && i != s.Fork.Chosen {
			s.kept = append(s.kept, i)
		}
		switch {
		case !undecided[name]:
		case m.OtherBranch == "":
			s.Undecided = true
			s.Doubts = append(s.Doubts, fmt.Sprintf("the snapshots of branch %.8s stay behind; say --other-branch keep or --other-branch reject", name.Hex()))
		case m.Branch == "" && slices.ContainsFunc(b.Own, isBucketCommit):
			s.Undecided = true
			s.Doubts = append(s.Doubts, fmt.Sprintf("branch %.8s has written to the buckets, and only one branch's are carried; name that with --branch", name.Hex()))
		}
	}
	return nil
}

func isBucketCommit(e *branch.Entry) bool { return history.Link{Entry: e.Entry}.IsBucketCommit() }

// undecidedBranches returns the names of the other branches that are open, or have later data that was never carried.
func (s *source) undecidedBranches(ctx context.Context) (map[ident.CID]bool, error) {
	names, carried := map[ident.CID]bool{}, map[string]bool{}
	for i, b := range s.Fork.All {
		if isInUse := b.Open || i == 0; isInUse && i != s.Fork.Chosen {
			names[b.Newest().CID()] = true
		}
	}
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Objects: true})
	for _, snap := range all {
		carried[snap.Info.CarriedFrom()], carried[snap.Original()] = true, true
	}
	for _, e := range s.Fork.Later() {
		if !carried[e.CID().Hex()] && !(history.Link{Entry: e.Entry}).IsTagRecord() {
			names[s.Fork.Elsewhere(e.CID())] = true
		}
	}
	return names, err
}

var errCutOff = errors.New("the copy has lost an entry before it; holdfast recover --offsite may still restore it")

// carryBranches follows the snapshots of the chosen branch.
func (p *pass) carryBranches(ctx context.Context, to *vault.Session) error {
	for _, i := range p.from.kept {
		own := map[ident.CID]bool{}
		for _, e := range p.from.Fork.All[i].Own {
			own[e.CID()] = !p.from.Fork.Has(e.CID())
		}
		for id := range p.from.Replica.Releases.Forgotten { // that branch may not have deleted it
			own[id] = true
		}
		err := p.from.branches.With(ctx, i, p.from.Session, func(from *vault.Session) error {
			isCutOff := func(e *branch.Entry) bool { return e.Height > from.Replica.History.Height(e.Lane) }
			if b := p.from.Fork.All[i]; slices.ContainsFunc(b.Own, isCutOff) {
				p.lose(Item{datakind.Snapshots, fmt.Sprintf("of branch %.8s", b.Newest().CID().Hex()), errCutOff})
			}
			plan, err := carry.PlanBranch(ctx, from, to, own)
			if err != nil {
				return err
			}
			return p.carryPlan(ctx, plan, to)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// doubtsOfForks keeps a move from the nodes from ending the alarm about a branch that only a copy has.
func (m *Move) doubtsOfForks(s *source) (doubts []string) {
	if m.Copy != nil {
		return nil
	}
	records, _ := destination.Open(m.Home, s.Replica.Profile).List() // status reports a record that cannot be read
	for _, r := range records {
		if r.Fork.IsOpen() {
			doubts = append(doubts, fmt.Sprintf("the off-site copy %.8s has backups that the vault lacks; holdfast offsite list says how to keep or reject them", r.ID))
		}
	}
	return doubts
}
