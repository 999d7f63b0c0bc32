package invite

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
	"holdfast/seal"
	"holdfast/vault/guardian"
)

// requesting is the recovering machine's record of a guardian's line, kept by the line's ID. Its seed opens her share.
type requesting struct {
	V        int64    `cbor:"v"`
	ID       string   `cbor:"id"`
	Seed     [32]byte `cbor:"seed"`
	Until    int64    `cbor:"until"` // after this no share can be in the mailbox
	Guardian string   `cbor:"guardian,omitempty"`
	Vault    string   `cbor:"vault,omitempty"`
	Needed   int64    `cbor:"needed"`

	Recovered []ident.CID `cbor:"recovered,omitempty"` // the vault, once the seed is destroyed
}

// ErrRecovered refuses a line that has served this machine.
var ErrRecovered = errors.New("this machine has recovered the vault with this line already")

func requestingShelf(m Machine) shelf[requesting] {
	return shelf[requesting]{m.folder(), ".requesting"}
}

// Requested is a guardian's line as the person who recovers sees it. Names and Needed are her claims.
type Requested struct {
	Guardian, Vault string
	Needed          int
	Words           Words
	Arrived         bool
	Share           guardian.Contribution // if it has arrived; a secret
}

// Request answers a guardian's line with a recipient that is made for it, and returns her share once she has
// given it. A line that is refused leaves nothing on this machine.
func (m Machine) Request(ctx context.Context, e invitation.Envelope) (Requested, error) {
	line, err := e.Meeting(invitation.Recovery)
	if err != nil {
		return Requested{}, err
	}
	m.sweep()
	r, begun, err := requestingShelf(m).get(idOf(line).String())
	if err != nil {
		return Requested{}, err
	}
	if len(r.Recovered) > 0 {
		return Requested{}, ErrRecovered
	}
	if !begun {
		if m.now().After(line.Expires) {
			return Requested{}, invitation.ErrExpired
		}
		r = requesting{V: version, ID: idOf(line).String(), Until: line.Expires.Add(shareLife).Unix()}
		rand.Read(r.Seed[:]) // never fails: crypto/rand ends the program instead
	}
	t, err := m.join(ctx, line, nil)
	if err != nil {
		return Requested{}, err
	}
	defer t.close()
	return m.request(ctx, t, r, begun)
}

func (m Machine) request(ctx context.Context, t *meeting, r requesting, begun bool) (Requested, error) {
	identity, err := seal.NewIdentity(r.Seed)
	if err != nil {
		return Requested{}, err
	}
	a := answer{V: version, Recipient: identity.Recipient().String()}
	said, err := t.statements(ctx)
	if err != nil {
		return Requested{}, err
	}
	if s, given := find(said, saysShare); given {
		text, err := seal.OpenBytes(s.Share, mailbox.MaxLetter, identity)
		if err != nil {
			return Requested{}, invitation.ErrUsed
		}
		out := r.public(a.words(t.line))
		out.Share.From, out.Arrived = "the share of "+r.Guardian, true
		out.Share.File, err = guardian.ParseShareFile(text)
		out.Share.File.Bootstrap = append(out.Share.File.Bootstrap, p2p.Portable(addrsOf(t.line))...)
		return out, err
	}
	if m.now().After(t.line.Expires) {
		return Requested{}, invitation.ErrExpired
	}
	open, err := t.opening(said)
	if err == nil && !begun {
		r.Guardian, r.Vault, r.Needed = cmp.Or(shownName(open.Guardian), "a guardian"), shownName(open.Name), min(max(open.Needed, 2), ledger.MaxGuardians)
		if err = t.checkUnused(ctx, a); err == nil {
			err = requestingShelf(m).put(r.ID, r)
		}
	}
	if err == nil {
		err = t.answer(ctx, a)
	}
	return r.public(a.words(t.line)), err
}

func (r requesting) public(w Words) Requested {
	return Requested{Guardian: r.Guardian, Vault: r.Vault, Needed: int(r.Needed), Words: w}
}

// Forget destroys the keys that open the shares of some lines, and notes which vault they have recovered.
func (m Machine) Forget(vault ident.CID, lines ...invitation.Envelope) (failed error) {
	for _, e := range lines {
		line, err := e.Meeting(invitation.Recovery)
		if err != nil {
			continue
		}
		done := requesting{V: version, ID: idOf(line).String(), Until: line.Expires.Add(shareLife).Unix(), Recovered: []ident.CID{vault}}
		if err = requestingShelf(m).destroy(done.ID); err == nil {
			err = requestingShelf(m).put(done.ID, done)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// Recovered returns the vault that this machine has recovered with all of some lines. It asks no node.
func (m Machine) Recovered(lines ...invitation.Envelope) (vault ident.CID, ok bool) {
	for _, e := range lines {
		line, err := e.Meeting(invitation.Recovery)
		if err != nil {
			return ident.CID{}, false
		}
		r, _, _ := requestingShelf(m).get(idOf(line).String()) // Request reports damage
		if len(r.Recovered) == 0 || vault.Defined() && vault != r.Recovered[0] {
			return ident.CID{}, false
		}
		vault = r.Recovered[0]
	}
	return vault, vault.Defined()
}

// sweep destroys the keys of recoveries that were given up. What stays is tried again.
func (m Machine) sweep() {
	all, _ := requestingShelf(m).all()
	for _, r := range all {
		if m.now().After(time.Unix(r.Until, 0)) {
			_ = requestingShelf(m).destroy(r.ID)
		}
	}
}
