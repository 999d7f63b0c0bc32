package invite

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/p2p/network/invitation"
	"holdfast/vault/guardian"
)

// accepted is the guardian's record of an invitation, kept by the line's ID.
type accepted struct {
	V       int64       `cbor:"v"`
	Line    string      `cbor:"line"`
	Name    string      `cbor:"name"`
	Vault   string      `cbor:"vault,omitempty"`
	Words   Words       `cbor:"words"`
	KeyFile []byte      `cbor:"key_file"` // a path need not be UTF-8
	Learned []ident.CID `cbor:"learned,omitempty"`
	Paused  int64       `cbor:"paused,omitempty"` // when a pause of lookAgain began
}

func acceptedShelf(m Machine) shelf[accepted] { return shelf[accepted]{m.folder(), ".accepted"} }

// Accepted is an invitation as the guardian sees it.
type Accepted struct {
	Name    string // hers, as the owner wrote it
	Vault   string // its name; may be empty
	Words   Words
	KeyFile string
	NewKey  bool // Accept has just made it
}

func (r accepted) public() Accepted {
	return Accepted{Name: r.Name, Vault: r.Vault, Words: r.Words, KeyFile: string(r.KeyFile)}
}

// Accept answers an invitation with the public part of her key. An empty keyFile is this machine's default
// key. A key that does not exist is made. A line that is refused leaves nothing on this machine.
func (m Machine) Accept(ctx context.Context, e invitation.Envelope, keyFile string) (Accepted, error) {
	line, err := e.Meeting(invitation.Guardian)
	if err != nil {
		return Accepted{}, err
	}
	r, _, _ := acceptedShelf(m).get(idOf(line).String()) // a damaged record is replaced
	if m.now().After(line.Expires) {
		return Accepted{}, invitation.ErrExpired
	}
	key, keyFile, err := m.ownKey(cmp.Or(keyFile, string(r.KeyFile)))
	if err != nil {
		return Accepted{}, err
	}
	t, err := m.join(ctx, line, nil)
	if err != nil {
		return Accepted{}, err
	}
	defer t.close()
	said, err := t.statements(ctx)
	if err != nil {
		return Accepted{}, err
	}
	open, err := t.opening(said)
	if err == nil {
		err = cmp.Or(guardian.CheckName(open.Guardian), t.checkUnused(ctx, answerOf(line, key)))
	}
	isNew := key.Approval.IsZero()
	if err == nil && isNew {
		key, err = guardian.Init(keyFile, open.Guardian)
	}
	if err != nil {
		return Accepted{}, err
	}
	a := answerOf(line, key)
	r.V, r.Name, r.Vault, r.Words, r.KeyFile = version, open.Guardian, vaultName(open.Name), a.words(line), []byte(keyFile)
	r.Paused = 0
	if r.Line, err = e.Line(); err == nil {
		err = acceptedShelf(m).put(idOf(line).String(), r)
	}
	if err == nil {
		err = t.answer(ctx, a)
	}
	out := r.public()
	out.NewKey = isNew
	return out, err
}

// shownName drops a foreign name that is none.
func shownName(name string) string {
	if guardian.CheckName(name) != nil {
		return ""
	}
	return name
}

// ownKey returns the zero key if its file is still to be made.
func (m Machine) ownKey(file string) (key guardian.Key, path string, err error) {
	if store := guardian.StoreIn(m.Home.Dir); file == "" {
		if file, err = store.KeyFor(ident.CID{}); errors.Is(err, guardian.ErrNoKey) {
			file = store.KeyPath()
		} else if err != nil {
			return key, "", err
		} else if key, err = guardian.ReadKey(file); err != nil { // a noted key may be on a drive that is not plugged in
			return key, "", err
		}
	}
	if path, err = filepath.Abs(file); err != nil {
		return key, "", err
	}
	if key, err = guardian.ReadKey(path); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return key, path, err
}

// answerOf is the same for every repetition. It is zero for the zero key.
func answerOf(line invitation.Meeting, key guardian.Key) answer {
	if key.Approval.IsZero() {
		return answer{}
	}
	recipient := key.Identity.Recipient().String()
	return answer{version, recipient, key.Approval.Public(), key.Approval.Sign(labelAnswer, idOf(line), []byte(recipient)).Signature}
}

// Pending returns the accepted invitations that have led to no vault yet. It asks no node.
func (m Machine) Pending() (all []Accepted) {
	records, _ := acceptedShelf(m).all() // Learn reports damage
	for _, r := range records {
		if len(r.Learned) == 0 {
			all = append(all, r.public())
		}
	}
	return all
}
