package guardian

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
	"holdfast/p2p/mailrpc"
)

func (s Store) mailPath(guardian ident.PublicKey) string {
	return filepath.Join(s.dir, ident.SumRaw(guardian.Bytes()).Hex()+".mail")
}

// Mail returns the address that a guardian has signed; the zero value if this machine has none.
func (s Store) Mail(key Key) (a mailrpc.Address, err error) {
	path := s.mailPath(key.Approval.Public())
	p, err := typed.ReadFile(path, mailrpc.MaxAddress)
	if err == nil {
		a, err = mailrpc.VerifyAddress(p, key.Approval.Public())
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return a, fmt.Errorf("read mail address %s: %w", path, err)
	}
	return a, nil
}

// SetMail signs and notes her address for all vaults that she guards, now or later. An empty one asks for no
// more mail. It needs no network: members get it at her next visit.
func (s Store) SetMail(key Key, to, language string, now time.Time) (mailrpc.Address, error) {
	old, _ := s.Mail(key) // a damaged record is replaced
	if old.Number > 0 && old.To == to && old.Language == language {
		return old, nil
	}
	a, err := mailrpc.SignAddress(key.Approval, mailrpc.Address{Number: max(old.Number+1, now.UnixMilli()), To: to, Language: language})
	if err != nil {
		return a, err
	}
	return a, s.KeepMail(a)
}

// KeepMail replaces her record with a verified one, as from another of her machines.
func (s Store) KeepMail(a mailrpc.Address) error {
	err := atomicfile.MkdirAll(s.dir, 0o700)
	if err == nil {
		err = atomicfile.WriteFile(s.mailPath(a.By), a.Bytes(), 0o600)
	}
	if err != nil {
		return fmt.Errorf("note mail address: %w", err)
	}
	return nil
}
