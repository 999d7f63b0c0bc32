package invite

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

const (
	lookAgain = time.Hour        // the pause after a look that failed, or was for an expired line
	shortLook = 10 * time.Second // for all lines together, while other vaults wait for her
	longLook  = time.Minute
)

// Learned is a vault that this machine has just learned to guard.
type Learned struct {
	Name      string // in the guardian's store
	Vault     ident.CID
	Index, Of int // of her share
	Kept      int // members that have her confirmation
	Further   int // other vaults that the same sender has announced
}

// Announced is a vault that the sender of an accepted line asks her to guard.
type Announced struct {
	Name  string // as the sender claims; may be empty
	Vault ident.CID
	After ident.CID // the vault to which the line led first

	from   accepted
	line   invitation.Meeting
	notice statement
}

// Guards reports whether her store has a vault.
func (m Machine) Guards() bool {
	all, _ := guardian.StoreIn(m.Home.Dir).List() // the command that uses the store reports damage
	return len(all) > 0
}

// Learn follows the accepted lines that have led to no vault yet. Of each it takes the first announced vault
// whose charter names her: it notes the vault in her store, verifies her share and confirms. If she guards a
// vault already and insist is not set, it is brief, and leaves out the lines that are paused.
func (m Machine) Learn(ctx context.Context, insist bool) (learned []Learned, failed error) {
	limit, brief := longLook, !insist && m.Guards()
	if brief {
		limit = shortLook
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	records, failed := acceptedShelf(m).all()
	records = slices.DeleteFunc(records, func(r accepted) bool {
		return len(r.Learned) > 0 || brief && m.now().Sub(time.Unix(r.Paused, 0)).Abs() < lookAgain
	})
	type result struct {
		Learned
		err error
	}
	for _, r := range fan.Map(records, fan.All, func(r accepted) result {
		l, err := m.follow(ctx, r)
		return result{l, err}
	}) {
		if failed = errors.Join(failed, r.err); r.err == nil && r.Vault.Defined() {
			learned = append(learned, r.Learned)
		}
	}
	return learned, failed
}

// follow returns the zero value if the line leads to no vault yet.
func (m Machine) follow(ctx context.Context, r accepted) (_ Learned, failed error) {
	line, err := parseLine(r.Line)
	if err != nil {
		return Learned{}, err
	}
	all, withdrawn, failed := m.announced(ctx, r)
	if withdrawn && len(all) == 0 {
		return Learned{}, acceptedShelf(m).destroy(idOf(line).String())
	}
	for _, v := range all {
		l, err := m.Take(ctx, v)
		if l.Vault.Defined() {
			l.Further = len(all) - 1
			return l, err
		}
		if !errors.Is(err, ErrNotYet) {
			failed = errors.Join(failed, err)
		}
	}
	if failed == nil && m.now().Before(line.Expires) {
		return Learned{}, nil
	}
	return Learned{}, errors.Join(failed, m.amend(line, func(r *accepted) { r.Paused = m.now().Unix() }))
}

// amend changes the record of a line as it is now, since another command may have changed it during a look.
func (m Machine) amend(line invitation.Meeting, change func(*accepted)) error {
	r, ok, err := acceptedShelf(m).get(idOf(line).String())
	if !ok {
		return err
	}
	change(&r)
	return acceptedShelf(m).put(idOf(line).String(), r)
}

// Further returns the vaults that were announced on lines which have led to one before. Each needs her consent.
// A line whose nodes are gone is passed over, since its vault may outlive them.
func (m Machine) Further(ctx context.Context) []Announced {
	ctx, cancel := context.WithTimeout(ctx, longLook)
	defer cancel()
	records, _ := acceptedShelf(m).all() // Learn reports damage
	records = slices.DeleteFunc(records, func(r accepted) bool { return len(r.Learned) == 0 })
	return slices.Concat(fan.Map(records, fan.All, func(r accepted) []Announced {
		all, _, _ := m.announced(ctx, r)
		return slices.DeleteFunc(all, func(v Announced) bool {
			_, unlisted := guardian.StoreIn(m.Home.Dir).Find(v.Vault.String())
			return unlisted == nil
		})
	})...)
}

// announced returns the vaults of a line's notices, without those that she has taken from it.
func (m Machine) announced(ctx context.Context, r accepted) (all []Announced, withdrawn bool, _ error) {
	line, err := parseLine(r.Line)
	if err != nil {
		return nil, false, err
	}
	said, err := m.saidTo(ctx, line)
	if err != nil {
		return nil, false, fmt.Errorf("look for the vault of an accepted invitation: %w", err)
	}
	seen := slices.Clone(r.Learned)
	for _, s := range said {
		if s.Says != saysVault || !s.Vault.Defined() || slices.Contains(seen, s.Vault) {
			continue
		}
		v := Announced{Name: vaultName(s.Name), Vault: s.Vault, from: r, line: line, notice: s}
		if len(r.Learned) > 0 {
			v.After = r.Learned[0]
		}
		all, seen = append(all, v), append(seen, s.Vault)
	}
	_, withdrawn = find(said, saysWithdrawn)
	return all, withdrawn, nil
}

func (m Machine) saidTo(ctx context.Context, line invitation.Meeting) ([]statement, error) {
	t, err := m.join(ctx, line, nil)
	if err != nil {
		return nil, err
	}
	defer t.close()
	return t.statements(ctx)
}

// ErrNotYet is the answer for an announced vault whose charter in force does not name her.
var ErrNotYet = errors.New("the vault does not name you as a guardian yet")

// Take starts to guard a vault. The result names the vault if it is in her store, even with an error.
func (m Machine) Take(ctx context.Context, a Announced) (l Learned, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("vault %s: %w", a.shown(), err)
		}
	}()
	keyFile, addrs := string(a.from.KeyFile), slices.Clone(a.notice.Bootstrap)
	key, err := guardian.ReadKey(keyFile)
	if err != nil {
		return l, err
	}
	addrs = slices.DeleteFunc(addrs[:min(len(addrs), noticeAddrs)], func(a string) bool { return p2p.CheckAddress(a) != nil })
	known := slices.Concat(addrs, addrsOf(a.line))
	v, err := visit.Open(ctx, lookup.Lookup{Vault: a.Vault, Network: a.line.Network, Bootstrap: known, Options: m.options()})
	if err != nil {
		return l, err
	}
	defer v.Close()
	if _, serves := v.Charter().Guardian(key.Approval.Public()); !serves {
		return l, ErrNotYet
	}
	// The vault is noted first: she can veto even if her share is wrong, or her clock.
	g, err := m.note(a.Name, keyFile, v.Place())
	if err != nil {
		return l, err
	}
	l = Learned{Name: g.Name, Vault: a.Vault}
	if err := m.amend(a.line, func(r *accepted) { r.Learned = append(r.Learned, a.Vault) }); err != nil {
		return l, err
	}
	share, kept, err := v.Confirm(ctx, key)
	if err != nil {
		return l, fmt.Errorf("you guard it, but your share is not confirmed until holdfast guardian confirm succeeds: %w", err)
	}
	l.Index, l.Of, l.Kept = share.Index, share.Of, kept
	return l, nil
}

// noting lets the lines of one look choose names and write key files in turn.
var noting sync.Mutex

// note adds a vault to the store and to the key file.
func (m Machine) note(name, keyFile string, p guardian.Place) (guardian.Guarded, error) {
	noting.Lock()
	defer noting.Unlock()
	g, err := guardian.StoreIn(m.Home.Dir).Add(m.nameFor(name, p.Vault), keyFile, p)
	if err != nil {
		return g, err
	}
	if err := guardian.Remember(keyFile, p); err != nil {
		m.Options.WithDefaults().Warn("the key file does not name the vault, so a recovery with that file needs the vault's ID: " + err.Error())
	}
	return g, nil
}
