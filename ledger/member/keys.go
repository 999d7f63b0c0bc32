package member

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// A member signs for a vault under a vote key that is for that vault alone. Such a key
// is a file beside the database, <ledger>/keys/<public key in hex>, so that it is lost
// with the locks that it must not outlive. It is made when somebody asks for it, waits
// until a charter names it, and is destroyed when the charter after that is ready.

const (
	keysName = "keys"
	// PendingKey is how long a key waits for a vault that is to be created.
	PendingKey = 24 * time.Hour
	// PendingKeyOfVault is how long a key waits for a charter of a vault that exists:
	// longer than its word is good.
	PendingKeyOfVault = ledger.WordLife + 10*24*time.Hour

	keyFileVersion = 1
	maxKeyFile     = 1 << 10
)

// keyFile is the content of a key's file.
type keyFile struct {
	V     uint64    `cbor:"v"`
	Vault ident.CID `cbor:"vault,omitzero"` // none for one that is to be created
	Nonce [16]byte  `cbor:"nonce"`
	Made  int64     `cbor:"made"` // ms
	Seed  [32]byte  `cbor:"seed"`
	From  string    `cbor:"from,omitempty"` // the network that a stranger asked from
}

// voteKey is a key that waits for a charter, or that one names.
type voteKey struct {
	key     ident.PrivateKey
	vault   ident.CID // for a vault that was to be created, undefined until its first charter is read
	nonce   [16]byte
	made    time.Time
	from    string // see keyshares.go
	pending bool
}

// keyring is the vote keys that are in files.
type keyring struct {
	dir string
	mu  sync.Mutex
	all map[ident.PublicKey]voteKey
}

// openKeys reads the folder. Every key is pending until a charter that names it is
// read: see used. A damaged file is a key that is lost, with the votes under it.
func openKeys(dir string, log *slog.Logger) (*keyring, error) {
	r := &keyring{dir: filepath.Join(dir, keysName), all: map[ident.PublicKey]voteKey{}}
	entries, err := os.ReadDir(r.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = atomicfile.RemoveTemp(r.dir) // keys that were never told to anyone
	}
	if err == nil {
		err = atomicfile.SyncDir(r.dir) // a killed process may have left a key or a mark unflushed
	}
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !isHex(e.Name()) {
			continue
		}
		path := filepath.Join(r.dir, e.Name())
		if gone, err := finishRemoval(path); gone || err != nil {
			if err != nil {
				return nil, fmt.Errorf("destroy vote key %.8s: %w", e.Name(), err)
			}
			continue
		}
		k, err := readKey(path)
		if err == nil && path != r.path(k.key.Public()) {
			err = fmt.Errorf("%w: another key", ErrCorrupt)
		}
		if errors.Is(err, ErrCorrupt) || errors.Is(err, ledger.ErrTooLarge) {
			log.Error("a vote key is lost: its file is damaged", "file", path, "error", err)
			continue
		}
		if err == nil {
			k, err = r.withTerms(k)
		}
		if err != nil {
			return nil, fmt.Errorf("read vote key %.8s: %w", e.Name(), err)
		}
		r.all[k.key.Public()] = k
	}
	return r, nil
}

func readKey(path string) (voteKey, error) {
	p, err := readFile(path, maxKeyFile)
	if err != nil {
		return voteKey{}, err
	}
	var f keyFile
	if err := wire.DecodeVersion(p, keyFileVersion, &f); err != nil {
		return voteKey{}, fmt.Errorf("%w: not a key file", ErrCorrupt)
	}
	return voteKey{ident.NewPrivateKey(f.Seed), f.Vault, f.Nonce, ledger.Time(f.Made), f.From, true}, nil
}

func (r *keyring) path(public ident.PublicKey) string {
	return filepath.Join(r.dir, fmt.Sprintf("%x", public[:]))
}

// serves reports whether a charter may name k. Charters are public, so any vault can name the key
// of another one; it must get no power over that key.
//
// SPEC: A member key belongs to one vault
func (k voteKey) serves(ch ledger.Charter) bool {
	return k.vault == ch.ID() || !k.vault.Defined() && ch.Number == 1
}

// get returns a key that is here and that a charter may name.
func (r *keyring) get(ch ledger.Charter, public ident.PublicKey) (ident.PrivateKey, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k, ok := r.all[public]; ok && k.serves(ch) {
		return k.key, true
	}
	return ident.PrivateKey{}, false
}

// namesForeign reports whether a charter names a key that belongs to another vault.
func (r *keyring) namesForeign(ch ledger.Charter) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(ch.Members, func(m ledger.Member) bool {
		k, ok := r.all[m.Vote]
		return ok && !k.serves(ch)
	})
}

// waiting returns a key that waits for a charter of a vault, the newest of several.
func (r *keyring) waiting(vault ident.CID) (key ident.PrivateKey, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var made time.Time
	for _, k := range r.all {
		if k.pending && k.vault == vault && (!ok || k.made.After(made)) {
			key, made, ok = k.key, k.made, true
		}
	}
	return key, ok
}

// used notes that charters name keys: they wait no longer, and belong to that vault until they
// are destroyed.
func (r *keyring) used(charters ...ledger.Charter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, ch := range charters {
		for _, m := range ch.Members {
			if k, ok := r.all[m.Vote]; ok && k.serves(ch) {
				k.vault, k.pending = ch.ID(), false
				r.all[m.Vote] = k
			}
		}
	}
}

func (k voteKey) expired(now time.Time) bool {
	limit := PendingKey
	if k.vault.Defined() {
		limit = PendingKeyOfVault
	}
	return now.Sub(k.made) > limit
}

// create writes the file of a new key: see keyterms.go.
func (r *keyring) create(k voteKey) error {
	p, err := wire.Encode(keyFile{keyFileVersion, k.vault, k.nonce, ledger.Millis(k.made), k.key.Seed(), k.from})
	if err != nil {
		return err
	}
	if err := makeDir(r.dir); err != nil {
		return err
	}
	return atomicfile.WriteOwned(r.path(k.key.Public()), p, 0o600)
}

// destroy makes a key of a vault unusable for ever, also one whose file is damaged. A key that is
// not here, or is another vault's, is left alone without an error.
func (r *keyring) destroy(vault ident.CID, public ident.PublicKey) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if k, ok := r.all[public]; ok && k.vault != vault {
		return nil
	}
	return r.remove(public)
}

// destroyOf makes all keys of a vault unusable.
func (r *keyring) destroyOf(vault ident.CID) error {
	return r.destroyIf(func(k voteKey) bool { return k.vault == vault })
}

// destroyAll makes all keys unusable.
func (r *keyring) destroyAll() error { return r.destroyIf(func(voteKey) bool { return true }) }

func (r *keyring) destroyIf(match func(voteKey) bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	for public, k := range r.all {
		if !match(k) {
			continue
		}
		if err := r.remove(public); err != nil {
			return err
		}
	}
	return nil
}

// finishRemoval removes the file of a key that was being destroyed when the program ended:
// it begins with a zero, as no key's file does.
func finishRemoval(path string) (gone bool, err error) {
	p, err := readFile(path, maxKeyFile)
	if errors.Is(err, ledger.ErrTooLarge) {
		return false, nil // it is damaged, which openKeys reports
	}
	if err != nil || len(p) > 0 && p[0] != 0 {
		return false, err
	}
	return true, errors.Join(linkguard.Remove(path), atomicfile.SyncDir(filepath.Dir(path)))
}

// remove destroys a key's file. The caller holds the lock.
func (r *keyring) remove(public ident.PublicKey) error {
	if err := atomicfile.Destroy(r.path(public)); err != nil {
		return fmt.Errorf("destroy vote key: %w", err)
	}
	delete(r.all, public)
	return removeBeside(r.path(public))
}

// Key returns this node's word for a vote key of its own for a vault, signed with its
// certificate's vote key. The key is on the disk. The same nonce and network get the same key
// while it waits; a key that no charter names in time is destroyed. From is the network
// that a stranger asks from, and "" for a vault that the caller knows. See checkOtherNonce
// for who gets ledger.ErrBehind.
func (s *Store) Key(vault ident.CID, nonce [16]byte, from string) (ident.Signed, error) {
	if v, err := s.vault(vault); err == nil && nonce == ledger.KeyNonce(v.inForce().CID()) {
		from = "" // there is one for each charter
	} else if err == nil && from != "" {
		if err := v.checkOtherNonce(); err != nil {
			return ident.Signed{}, err
		}
	}
	now := s.cfg.Now()
	if s.cfg.Doubt() == nil {
		if err := s.expireKeys(now); err != nil {
			return ident.Signed{}, err
		}
	}
	key, err := s.askKey(voteKey{vault: vault, nonce: nonce, made: now, from: from})
	if err != nil {
		return ident.Signed{}, err
	}
	return ledger.SignMemberKey(s.cfg.Vote, ledger.MemberKey{
		Vault: vault, Nonce: nonce, Operator: s.cfg.Operator, Node: s.cfg.Node, Vote: key.Public(), Clock: ledger.Millis(now),
		Reads: ledger.NewestCharter,
	})
}

// askKey is keyring.ask if the disk has room for the vault's keys.
func (s *Store) askKey(k voteKey) (ident.PrivateKey, error) {
	if s.cfg.Barred != nil && s.cfg.Barred(k.vault) {
		return ident.PrivateKey{}, fmt.Errorf("%w: no space for vote keys: its disk is nearly full; its operator can list the vault", ErrFull)
	}
	return s.keys.ask(k)
}

// keepOwnKey refuses a successor in which this node would vote with a key that it does
// not have: who has the owner's key could vote in the name of all members. A key that it
// has can no longer be evicted: the successor may come into force at any time.
//
// SPEC: A member neither freezes nor votes for a successor that names a key for it which it
// does not hold.
func (s *Store) keepOwnKey(next ledger.Charter) error {
	m, ok := next.Member(s.cfg.Operator)
	if !ok || m.Node != s.cfg.Node {
		return nil
	}
	if err := s.keys.exempt(next, m.Vote); err != nil {
		return err
	}
	if _, ok := s.keyOf(next); !ok {
		return fmt.Errorf("%w: rule set %d names vote key %s for this node, which does not have it", ledger.ErrForbidden, next.Number, m.Vote.Short())
	}
	return nil
}

// keyOf returns the key with which this node signs under a charter: false if it is
// no member of it, or its key is not here.
func (s *Store) keyOf(ch ledger.Charter) (ident.PrivateKey, bool) {
	m, ok := ch.Member(s.cfg.Operator)
	if !ok || m.Node != s.cfg.Node {
		return ident.PrivateKey{}, false
	}
	if m.Vote == s.cfg.Vote.Public() {
		return s.cfg.Vote, true
	}
	return s.keys.get(ch, m.Vote)
}
