package participants

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/owner"
	"holdfast/internal/wire"
	"holdfast/node/nodeconfig"
	"holdfast/p2p/network"
	"holdfast/p2p/networkrpc"
)

// SPEC: The node writes both copies before it acknowledges an invitation, a redemption, a vote or a claim.

// Folder stands in the folder of every node of a closed network.
const Folder = "network"

const (
	fileVersion = 1
	fileLimit   = network.MaxList + 1<<20
)

// ErrOpen says that a node is not of a closed network.
var ErrOpen = errkind.New(errkind.Invalid, "this node does not belong to a closed network")

func copies(dir string) []string {
	return []string{filepath.Join(dir, Folder, "list"), filepath.Join(dir, Folder, "list.copy")}
}

// state is what the node keeps. It is replaced, never changed.
type state struct {
	list        *network.List // nil while it is lost
	invitations []issued
}

type file struct {
	V           int64    `cbor:"v"`
	Generation  int64    `cbor:"generation"`
	List        []byte   `cbor:"list"`
	Invitations []issued `cbor:"invitations,omitempty"`
}

// Closed reports whether the node in dir belongs to a closed network. A folder that cannot be
// examined counts as closed.
func Closed(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, Folder))
	return !errors.Is(err, fs.ErrNotExist)
}

// Install makes the node in dir, which does not run, one of a closed network. It replaces any
// list that is there.
func Install(dir string, l *network.List) error {
	if err := owner.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("save the list of participants: %w: %w", networkrpc.ErrStorage, err)
	}
	_, generation, _ := load(dir)
	return save(dir, state{list: l}, generation+1)
}

// Read returns the list that the node in dir last wrote. The node need not run.
func Read(dir string) (*network.List, error) {
	if !Closed(dir) {
		return nil, ErrOpen
	}
	s, _, _ := load(dir)
	if s.list == nil {
		return nil, networkrpc.ErrNoList
	}
	return s.list, nil
}

func save(dir string, s state, generation int64) error {
	p, err := wire.Encode(file{fileVersion, generation, s.list.Encode(), s.invitations})
	if err == nil && !Closed(dir) {
		err = owner.Mkdir(filepath.Join(dir, Folder), 0o700) // and not the node's folder, whose disk may be gone
	}
	p = append(ident.SumRaw(p).Bytes(), p...)
	for _, path := range copies(dir) {
		if err == nil {
			err = atomicfile.WriteOwned(path, p, 0o600)
		}
	}
	if err == nil {
		err = atomicfile.SyncDir(dir)
	}
	if err != nil {
		return fmt.Errorf("save the list of participants: %w: %w", networkrpc.ErrStorage, err)
	}
	return nil
}

// load returns the newest copy that is intact, and whether both are the same.
func load(dir string) (s state, generation int64, whole bool) {
	same := 0
	for _, path := range copies(dir) {
		f, ok := readFile(path)
		if ok && f.Generation == generation {
			same++
		}
		if !ok || f.Generation <= generation {
			continue
		}
		if l, err := network.Parse(f.List); err == nil {
			s, generation, same = state{l, f.Invitations}, f.Generation, 1
		}
	}
	return s, generation, same == len(copies(dir))
}

func readFile(path string) (f file, ok bool) {
	p, err := nodeconfig.ReadFile(path, fileLimit)
	if err != nil || len(p) < ident.CIDSize || !bytes.Equal(p[:ident.CIDSize], ident.SumRaw(p[ident.CIDSize:]).Bytes()) {
		return f, false
	}
	err = wire.DecodeVersion(p[ident.CIDSize:], fileVersion, &f)
	return f, err == nil
}
