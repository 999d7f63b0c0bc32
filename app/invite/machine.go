package invite

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
	"holdfast/vault/local"
)

// Refusals, besides those of the packages invitation and mailbox.
var (
	ErrUnknown    = errors.New("the nodes do not know this line")
	ErrWithdrawn  = errors.New("the sender has withdrawn this line")
	ErrNoAnswer   = errors.New("the line has not been answered yet")
	ErrWords      = errors.New("these are not the words of any answer")
	ErrNotInvited = errors.New("no guardian of that name was invited on this machine")
	ErrUnverified = errors.New("the words have not been compared with this guardian")
	ErrUnnoted    = errors.New("this machine does not have the guardian's public key")
	ErrNoNetwork  = errors.New("this machine knows no network")
	ErrDamaged    = errors.New("the file is damaged")
)

// Machine is one person's side. Every method can be interrupted and repeated.
type Machine struct {
	Home    local.Home
	Options local.Options
}

func (m Machine) now() time.Time { return m.Options.WithDefaults().Now() }

// Folder is where HOLDFAST_HOME keeps the records of this package.
const Folder = "invitations"

const (
	version     = 1 // of records, statements and answers
	recordLimit = 256 << 10
)

// shelf is the records of one type. Each is a file that begins with the CID of its rest.
type shelf[T sent | known | accepted | assisting | requesting] struct{ dir, suffix string }

func (m Machine) folder() string { return filepath.Join(m.Home.Dir, Folder) }

func (s shelf[T]) path(name string) string {
	return filepath.Join(s.dir, ident.SumRaw([]byte(name)).Hex()[:32]+s.suffix)
}

// get returns false, and no error, if there is no such record.
func (s shelf[T]) get(name string) (r T, ok bool, err error) {
	if r, err = s.read(s.path(name)); errors.Is(err, fs.ErrNotExist) {
		return r, false, nil
	}
	return r, err == nil, err
}

func (s shelf[T]) read(path string) (r T, err error) {
	p, err := typed.ReadFile(path, recordLimit)
	if err != nil {
		return r, err
	}
	sum, err := ident.CIDFromBytes(p[:min(len(p), ident.CIDSize)])
	if err != nil || sum != ident.SumRaw(p[ident.CIDSize:]) {
		return r, fmt.Errorf("%s: %w", path, ErrDamaged)
	}
	if err := wire.DecodeVersion(p[ident.CIDSize:], version, &r); err != nil {
		return r, fmt.Errorf("read %s: %w", path, err)
	}
	return r, nil
}

// all returns the other records together with an error about those that cannot be read.
func (s shelf[T]) all() (records []T, failed error) {
	files, failed := os.ReadDir(s.dir)
	if errors.Is(failed, fs.ErrNotExist) {
		return nil, nil
	}
	for _, f := range files {
		if !strings.HasSuffix(f.Name(), s.suffix) {
			continue
		}
		r, err := s.read(filepath.Join(s.dir, f.Name()))
		if failed = errors.Join(failed, err); err == nil {
			records = append(records, r)
		}
	}
	return records, failed
}

// put returns when the record survives a crash.
func (s shelf[T]) put(name string, r T) error {
	p, err := wire.Encode(r)
	if err == nil {
		err = atomicfile.MkdirAll(s.dir, 0o700)
	}
	if err == nil {
		err = atomicfile.WriteFile(s.path(name), append(ident.SumRaw(p).Bytes(), p...), 0o600)
	}
	if err != nil {
		return fmt.Errorf("save the invitation: %w", err)
	}
	return nil
}

// destroy overwrites and removes a record, if it is there.
func (s shelf[T]) destroy(name string) error { return atomicfile.Destroy(s.path(name)) }
