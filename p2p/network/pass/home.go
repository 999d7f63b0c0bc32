package pass

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/p2p/network"
	"holdfast/p2p/network/addressbook"
)

// Folder is where HOLDFAST_HOME keeps its one network.
const Folder = "network"

const (
	passName    = "pass"
	pendingName = "pending"
	listName    = "list"
	fileVersion = 1
	passLimit   = 4 << 10
	listLimit   = network.MaxList + 1<<20
)

// What can be wrong with a machine's network.
var (
	ErrNone    = errkind.New(errkind.Config, "this machine has not joined a closed network")
	ErrNoPass  = errkind.New(errkind.Outsider, "this machine has no pass for the network; ask an operator for an invitation")
	ErrDamaged = errkind.New(errkind.Config, "the network's pass is damaged; remove the file, and ask an operator for a new invitation")
)

// Network is the closed network of this machine. It is not safe for concurrent use.
type Network struct {
	ID    ident.CID
	Name  string
	Self  ident.PublicKey // the participant whose pass is here; zero without one
	List  *network.List   // as of the last Refresh; nil if its file is lost, until the next one
	Addrs []string        // that the invitation and the inviter gave, with /p2p/
	Book  addressbook.Book

	home string // "" for a network that is not saved
	pass passFile
}

type passFile struct {
	V           int64                `cbor:"v"`
	Seed        [ident.SeedSize]byte `cbor:"seed"`
	Ticket      ident.CID            `cbor:"ticket"` // names the join or founding that it was made for
	Network     ident.CID            `cbor:"network,omitzero"`
	Name        string               `cbor:"name,omitempty"`
	Participant ident.PublicKey      `cbor:"participant,omitzero"`
}

type listFile struct {
	V     int64    `cbor:"v"`
	List  []byte   `cbor:"list"`
	Addrs []string `cbor:"addrs,omitempty"`
}

// Open reads the network of a HOLDFAST_HOME. It asks no node.
func Open(home string) (*Network, error) {
	n := &Network{home: home, Book: addressbook.Book{Dir: home}}
	if err := read(home, passName, passLimit, &n.pass); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	n.ID, n.Name, n.Self = n.pass.Network, n.pass.Name, n.pass.Participant
	var f listFile
	if read(home, listName, listLimit, &f) == nil {
		if l, err := network.Parse(f.List); err == nil && (n.ID.IsZero() || n.ID == l.ID()) {
			n.ID, n.Name, n.List, n.Addrs = l.ID(), l.Name(), l, f.Addrs
		}
	}
	if n.ID.IsZero() {
		return nil, ErrNone
	}
	return n, nil
}

func (n *Network) saveList() error {
	if n.home == "" {
		return nil
	}
	return write(n.home, listName, listFile{fileVersion, n.List.Encode(), n.Addrs})
}

// read reads a file that begins with the CID of its rest.
func read[T passFile | listFile](home, name string, limit int64, f *T) error {
	path := filepath.Join(home, Folder, name)
	p, err := typed.ReadFile(path, limit)
	if err != nil {
		return fmt.Errorf("read the network's %s: %w", name, err)
	}
	sum, err := ident.CIDFromBytes(p[:min(len(p), ident.CIDSize)])
	if err != nil || sum != ident.SumRaw(p[ident.CIDSize:]) {
		return fmt.Errorf("%s: %w", path, ErrDamaged)
	}
	if err := wire.DecodeVersion(p[ident.CIDSize:], fileVersion, f); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

func write[T passFile | listFile](home, name string, f T) error {
	p, err := wire.Encode(f)
	if err == nil {
		err = atomicfile.MkdirAll(filepath.Join(home, Folder), 0o700)
	}
	if err == nil {
		err = atomicfile.WriteFile(filepath.Join(home, Folder, name), append(ident.SumRaw(p).Bytes(), p...), 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the network's %s: %w", name, err)
	}
	return nil
}
