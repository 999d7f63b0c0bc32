package move

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/offsite/destination"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// This file holds what differs in a move whose source is an off-site copy. This machine then needs no profile of the
// old vault, if it has the kit.

// FindOfCopy is Find for the vault of Config.Copy. Name is what the kit calls it, and may be empty.
func FindOfCopy(c Config, name string, again bool) (*Move, error) {
	all, err := notes(c.Home)
	if err != nil {
		return nil, err
	}
	for _, n := range all {
		if n.Old != c.Copy.Vault || n.Stage == Moved && again {
			continue
		}
		if n.Stage == Switching && has(c.Home, n.Name, n.Old) {
			n.Stage = Copying
		}
		return &Move{Config: c, Note: n}, nil
	}
	m := &Move{Config: c, Note: Note{Stage: Copying, Old: c.Copy.Vault}}
	if m.Name, err = m.nameOfCopy(name); err != nil {
		return nil, err
	}
	m.NewName = freeName(c.Home, m.Name, oldvault.NewSuffix)
	return m, nil
}

// nameOfCopy prefers the name under which this machine uses the vault, because its jobs know that one.
func (m *Move) nameOfCopy(inKit string) (string, error) {
	for _, name := range m.profiles() {
		if !m.Home.IsAside(name) {
			return movedName(m.Home, name)
		}
	}
	if local.CheckName(inKit) != nil {
		inKit = "vault"
	}
	if m.Home.Taken(inKit) {
		return freeName(m.Home, inKit, "-restored"), nil
	}
	return inKit, nil
}

// MayRead reports whether this machine has keys that read the old vault.
func (m *Move) MayRead() bool { return len(m.readers()) > 0 }

// HasOld reports whether this machine has a profile of the old vault.
func (m *Move) HasOld() bool { return len(m.profiles()) > 0 }

// openCopy reads as this machine's own device where it can, so that its backups continue their series.
func (m *Move) openCopy(ctx context.Context) (*source, error) {
	var readers []local.Profile
	var first ident.Signed
	for _, name := range m.readers() {
		p, err := m.Home.Load(name)
		if err != nil {
			return nil, err
		}
		readers, first = append(readers, p), p.Charter
	}
	b, err := ReadBranches(ctx, m.Copy, first)
	if err == nil {
		b.Fork, err = b.Fork.Named(m.Branch)
	}
	if err != nil {
		return nil, err
	}
	scratch := filepath.Join(m.Home.CacheDir(m.Old), "copy")
	var ofKit local.Profile
	if m.Copy.Kit.Vault.Defined() {
		if ofKit, err = profileFromKit(m.Name, m.Copy.Kit, b.Fork.All[b.Fork.Chosen].Chain, m.Options); err != nil {
			return nil, err
		}
	}
	for _, p := range readers {
		if len(ofKit.Identities) > len(p.Identities) { // this machine was set back to before a change of the key
			p.Identities, p.Transient = ofKit.Identities, true
		}
		if s, err := m.openCopyAs(ctx, b, local.Home{Dir: m.Home.Dir, Cache: scratch}, p); !errors.Is(err, ErrMayNotRead) {
			return s, err
		}
	}
	if !ofKit.Vault.Defined() {
		return nil, fmt.Errorf("vault %s: %w", m.Name, ErrMayNotRead)
	}
	return m.openCopyAs(ctx, b, local.Home{Dir: scratch, Cache: scratch}, ofKit)
}

func (m *Move) openCopyAs(ctx context.Context, b Branches, h local.Home, p local.Profile) (*source, error) {
	session, unused, err := b.open(ctx, b.Fork.Chosen, h, p, m.Options)
	if err != nil {
		return nil, err
	}
	s := &source{Session: session, scratch: h.Cache, branches: b}
	if s.standing, err = s.Replica.Sync(ctx); err == nil {
		err = m.survey(ctx, s)
	}
	if err == nil {
		s.Fork = b.Fork
		err = m.surveyBranches(ctx, s)
	}
	if err != nil {
		s.close()
		return nil, err
	}
	s.Survey.Deleted = m.deletedInCopy(s)
	if unused.Damaged > 0 {
		s.Doubts = append(s.Doubts, fmt.Sprintf("the copy's ledger is damaged, so %s cannot be carried; holdfast recover --offsite may still restore those",
			prose.Plural(unused.Damaged, "commit")))
	}
	return s, nil
}

// Deleted counts what is not carried because it was deleted, although the copy still has data of it.
type Deleted struct{ Snapshots, States int }

func (m *Move) deletedInCopy(s *source) (d Deleted) {
	inCopy := map[ident.CID]bool{} // requests
	for _, r := range s.Replica.Releases.Certs {
		freesNothingYet := len(r.Content.Segments) == 0 && s.Now.Sub(r.Certified) < destination.Promise
		if freesNothingYet || slices.ContainsFunc(r.Content.Segments, m.Copy.Lists) {
			inCopy[r.Content.Request] = true
		}
	}
	for _, lane := range s.Replica.History.Lanes {
		for _, l := range lane {
			switch {
			case !slices.ContainsFunc(s.Replica.Releases.Forgotten[l.CID], func(request ident.CID) bool { return inCopy[request] }):
			case l.IsSnapshot():
				d.Snapshots++
			case l.IsBucketCommit():
				d.States++
			}
		}
	}
	return d
}
