package pass

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/p2p/network"
)

// Pending is a pass that no list is known to name yet. It is on disk before an inviter sees it,
// so that an interrupted join can be repeated, and a home that cannot be written uses up no invitation.
type Pending struct {
	home    string
	file    passFile
	fresh   bool     // no earlier attempt can have used it
	created []string // folders, the innermost first
}

// Begin returns the pass of an earlier attempt with the same ticket, or makes one.
func Begin(home string, ticket ident.CID) (*Pending, error) {
	p := &Pending{home: home}
	for _, name := range []string{passName, pendingName} {
		if read(home, name, passLimit, &p.file) == nil && p.file.Ticket == ticket {
			return p, nil
		}
	}
	for dir := filepath.Join(home, Folder); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		p.created = append(p.created, dir)
	}
	p.file, p.fresh = passFile{V: fileVersion, Ticket: ticket}, true
	rand.Read(p.file.Seed[:]) // never fails: crypto/rand ends the program instead
	if err := write(home, pendingName, p.file); err != nil {
		p.Discard()
		return nil, err
	}
	return p, nil
}

// Ticket is the one with which Begin returns this machine's pass.
func (n *Network) Ticket() ident.CID { return n.pass.Ticket }

// Key returns the pass.
func (p *Pending) Key() ident.PrivateKey { return ident.NewPrivateKey(p.file.Seed) }

// Discard removes what Begin has made. The pass of an earlier attempt stays: it may be admitted.
func (p *Pending) Discard() {
	if !p.fresh {
		return
	}
	for _, path := range append([]string{filepath.Join(p.home, Folder, pendingName)}, p.created...) {
		_ = linkguard.Remove(path) // a folder that another program has used meanwhile stays
	}
}

// Finish makes the pass this machine's, in place of an earlier one. Claims outlive their pass.
func (p *Pending) Finish(l *network.List, participant ident.PublicKey, addrs []string) (*Network, error) {
	p.file.Network, p.file.Name, p.file.Participant = l.ID(), l.Name(), participant
	n := &Network{ID: l.ID(), Name: l.Name(), Self: participant, List: l, Addrs: addrs, home: p.home, pass: p.file}
	n.Book.Dir = p.home
	if err := n.saveList(); err != nil {
		return nil, err
	}
	if err := write(p.home, passName, p.file); err != nil {
		return nil, err
	}
	_ = linkguard.Remove(filepath.Join(p.home, Folder, pendingName)) // the pass goes before it
	return n, nil
}
