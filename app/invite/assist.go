package invite

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/p2p/network/invitation"
	"holdfast/seal"
	"holdfast/vault/devices"
	"holdfast/vault/guardian"
	"holdfast/vault/replica/lookup"
)

const (
	// AssistanceLife is how long a guardian's line can be answered, and her share be given.
	AssistanceLife = 3 * day
	// shareLife is how long a recovery can be repeated with a share that was given.
	shareLife = 14 * day
)

// assisting is the guardian's record of a recovery, kept by the vault's ID.
type assisting struct {
	V       int64  `cbor:"v"`
	Name    string `cbor:"name"`
	Needed  int64  `cbor:"needed"`
	KeyFile []byte `cbor:"key_file"`
	Offer   offer  `cbor:"offer"`
	Words   Words  `cbor:"words,omitempty"` // that she has confirmed
	Share   []byte `cbor:"share,omitempty"` // sealed to their recipient; Offer.Verified is set once it is posted
}

func assistingShelf(m Machine) shelf[assisting] { return shelf[assisting]{m.folder(), ".assisting"} }

// Assistance is a recovery as the guardian sees it.
type Assistance struct {
	Progress
	Vault  string // its name in her store
	Needed int    // so many shares open all of the vault's data
}

// Assisting reports whether this machine has a line for a vault that has not expired. It asks no node.
func (m Machine) Assisting(vault ident.CID) bool {
	r, ok, _ := assistingShelf(m).get(vault.String())
	return ok && m.now().Before(r.Offer.expires())
}

// Assist returns the state of her line for a vault. It makes one if there is none, or with again. It gives no share away.
func (m Machine) Assist(ctx context.Context, g guardian.Guarded, keyFile string, again bool) (Assistance, error) {
	r, _, _ := assistingShelf(m).get(g.Vault.String()) // a damaged record is replaced
	if !again && m.Assisting(g.Vault) && string(r.KeyFile) == keyFile {
		p, err := m.look(ctx, r.Offer)
		return Assistance{p, r.Name, int(r.Needed)}, err
	}
	key, share, err := m.shareOf(ctx, g.Place, keyFile)
	if err != nil {
		return Assistance{}, err
	}
	needed := int64(share.Share.Threshold)
	o, old, err := m.begin(ctx, invitation.Recovery, AssistanceLife, share.Bootstrap, statement{Guardian: key.Name, Name: g.Name, Needed: needed})
	if err == nil {
		err = assistingShelf(m).put(g.Vault.String(), assisting{V: version, Name: g.Name, Needed: needed, KeyFile: []byte(keyFile), Offer: o})
	}
	if err != nil {
		return Assistance{}, err
	}
	m.withdraw(ctx, r.Offer)
	a := Assistance{m.progress(o), g.Name, int(needed)}
	a.Old = old
	return a, nil
}

func (m Machine) shareOf(ctx context.Context, p guardian.Place, keyFile string) (guardian.Key, guardian.ShareFile, error) {
	key, err := guardian.ReadKey(keyFile)
	if err != nil {
		return key, guardian.ShareFile{}, err
	}
	own, err := devices.ShareOf(ctx, lookup.Lookup{Vault: p.Vault, Network: p.Network, Bootstrap: p.Bootstrap, Options: m.options()}, key)
	return key, own.File, err
}

// Give sends her share to the person whose words she has confirmed. A line serves one person.
//
// SPEC: Her key never leaves her machine, and her share leaves it only sealed to the recipient whose words she has confirmed.
func (m Machine) Give(ctx context.Context, vault ident.CID, words Words) (Assistance, error) {
	r, ok, err := assistingShelf(m).get(vault.String())
	switch {
	case err != nil:
		return Assistance{}, err
	case !ok:
		return Assistance{}, ErrNoAnswer
	case m.now().After(r.Offer.expires()):
		return Assistance{}, invitation.ErrExpired
	case r.Words == "":
		if r.Share, err = m.sealShare(ctx, r, vault, words); err != nil {
			return Assistance{}, err
		}
		r.Words = words.plain()
		if err := assistingShelf(m).put(vault.String(), r); err != nil {
			return Assistance{}, err
		}
	case r.Words != words.plain():
		return Assistance{}, fmt.Errorf("%w: the share went to the person with other words", invitation.ErrUsed)
	}
	if err := m.say(ctx, r.Offer, statement{Says: saysShare, Share: r.Share}, shareLife); err != nil {
		return Assistance{}, err
	}
	r.Offer.Verified = r.Words
	return Assistance{m.progress(r.Offer, r.Words), r.Name, int(r.Needed)}, assistingShelf(m).put(vault.String(), r)
}

func (m Machine) sealShare(ctx context.Context, r assisting, vault ident.CID, words Words) ([]byte, error) {
	a, err := m.compared(ctx, r.Offer, words)
	if err != nil {
		return nil, err
	}
	recipient, err := seal.ParseRecipient(a.Recipient)
	if err != nil {
		return nil, err
	}
	_, share, err := m.shareOf(ctx, guardian.Place{Vault: vault, Bootstrap: slices.Clone(r.Offer.Bootstrap)}, string(r.KeyFile))
	if err != nil {
		return nil, err
	}
	share.Bootstrap = forLetter(share.Bootstrap)
	return seal.SealBytes([]byte(share.Text()), recipient)
}
