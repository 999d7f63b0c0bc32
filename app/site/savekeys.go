package site

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/wire"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/participants"
	"holdfast/p2p/network"
	"holdfast/p2p/network/addressbook"
	"holdfast/store/seats"
)

// This file holds how a node's keys are saved, and when they need saving again.

// KeysState says whether a node's keys need saving.
type KeysState string

// The states of saved keys. A node that needs no reminder has none.
const (
	KeysMissing  KeysState = "missing"
	KeysOutdated KeysState = "outdated"
	KeysCurrent  KeysState = "current"
)

const (
	savedNoteName    = "keys-saved"
	savedNoteVersion = 1
	savedNoteLimit   = 1 << 20
)

// savedNote stays in the node's folder. It holds no secret, and only the reminder depends on it.
type savedNote struct {
	V        int64             `cbor:"v"`
	Settings ident.CID         `cbor:"settings"`
	Others   []ident.PublicKey `cbor:"others,omitempty"` // the other nodes in the saved list
}

// SaveKeys gives write all that a rebuild of the site's node needs, and then notes that it is saved.
func (s Site) SaveKeys(ctx context.Context, operator ident.PrivateKey, write func(identity.Saved) error) (identity.Saved, error) {
	saved, err := identity.Gather(s.Dir, operator)
	if err != nil {
		return saved, err
	}
	_ = s.ProveNeighbours(ctx) // a node that does not run has the addresses that it last knew
	nodes := []ident.PublicKey{saved.Cert.Node}
	var l *network.List
	if participants.Closed(s.Dir) {
		if l, err = participants.Read(s.Dir); err != nil {
			return saved, err
		}
		saved.List, nodes = l.Encode(), l.Nodes()
	}
	saved.Neighbours = addressbook.Book{Dir: s.Dir, Shared: s.Home}.Read(saved.Cert.Network, nodes)
	if saved.Pass, err = s.operatorsPass(); err != nil {
		return saved, err
	}
	if err := write(saved); err != nil {
		return saved, err
	}
	return saved, s.noteSaved(saved, l)
}

// noteSaved takes the list that was saved, which is nil in an open network.
func (s Site) noteSaved(saved identity.Saved, l *network.List) error {
	note := savedNote{savedNoteVersion, identity.SumOfSettings(saved.Files), otherNodes(l, saved.Cert.Node)}
	return atomicfile.WriteOwned(filepath.Join(s.Dir, savedNoteName), wire.MustEncode(note), 0o600)
}

func otherNodes(l *network.List, own ident.PublicKey) []ident.PublicKey {
	if l == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(l.Nodes()), func(node ident.PublicKey) bool { return node == own })
}

// KeysState says whether the keys of the site's node need saving. The seats of a store need no reminder, and nor
// does a node of an open network that has never saved them: its operator's key may be kept offline.
//
// SPEC: Saved keys are outdated once the node's settings have changed, or if they name none of the network's other nodes.
func (s Site) KeysState() KeysState {
	cert, _, uncertified := identity.ReadCertificate(s.Dir)
	if _, isSeat := seats.ParseZone(cert.Zone); isSeat || uncertified != nil {
		return ""
	}
	text, unread := nodeconfig.ReadFile(filepath.Join(s.Dir, savedNoteName), savedNoteLimit)
	if errors.Is(unread, fs.ErrNotExist) {
		if participants.Closed(s.Dir) {
			return KeysMissing
		}
		return ""
	}
	var note savedNote
	config, unset := nodeconfig.ReadConfig(s.Dir)
	files, ungathered := identity.ReadSavedFiles(s.Dir, config)
	err := errors.Join(unread, unset, ungathered, wire.DecodeVersion(text, savedNoteVersion, &note))
	if err != nil || note.Settings != identity.SumOfSettings(files) {
		return KeysOutdated
	}
	l, _ := participants.Read(s.Dir) // without a list, no other node is known
	others := otherNodes(l, cert.Node)
	isSaved := func(node ident.PublicKey) bool { return slices.Contains(note.Others, node) }
	if len(others) > 0 && !slices.ContainsFunc(others, isSaved) {
		return KeysOutdated
	}
	return KeysCurrent
}
