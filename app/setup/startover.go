package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"holdfast/bucket/accesskeys"
	"holdfast/health/situation"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/node/ownstore"
	"holdfast/placement/holdings"
	"holdfast/store/seats"
	"holdfast/vault/local"
)

// ErrVaultLives refuses to start over on a machine that has a vault which does not depend on the dead disks.
var ErrVaultLives = errors.New("is kept on other machines too, and may still work")

// SalvageableError refuses to give up a store whose backups a recovery may still read.
type SalvageableError struct{ Store situation.Store }

func (e SalvageableError) Error() string {
	return "nothing was given up, because the backups may still be readable: " + e.Store.Cause()
}

// FindDead finds the store that StartOver gives up. There is none if an earlier run has done that. Paths are those of
// the request's Store, and oldRef chooses among the machine's vaults.
//
// SPEC: Only `--start-over` gives a store up; `--yes` never does.
func (p *Plan) FindDead(paths []string, oldRef string) error {
	l, err := seats.Load(p.Home.Dir)
	switch {
	case errors.Is(err, seats.ErrNone):
		return nil
	case err != nil:
		return err
	case areWorking(l, paths): // as when the command is repeated
		return nil
	}
	if store := situation.OfProfile(p.Home, oldRef); !store.Readable() && store.Salvageable() != nil {
		return SalvageableError{store}
	}
	if err := CheckStartOver(p.Home, l); err != nil {
		return refuse(StoreLives, fmt.Errorf("nothing was given up: %w", err))
	}
	p.Dead = l
	return nil
}

// areWorking reports whether some paths name only working folders of a store.
func areWorking(l seats.Layout, paths []string) bool {
	return !slices.ContainsFunc(paths, func(path string) bool {
		f, known := ownstore.FolderAt(l, path)
		return !known || ownstore.CheckFolder(l, f) != nil
	})
}

// CheckStartOver returns nil if nothing can be read from a home's store, nor from any of its vaults.
func CheckStartOver(h local.Home, l seats.Layout) error {
	if err := ownstore.CheckGone(l); err != nil {
		return err
	}
	names, err := h.Names()
	for _, name := range names {
		p, _ := h.Load(name)         // a damaged profile is set aside with the others
		first, _ := p.FirstCharter() // likewise
		elsewhere := slices.DeleteFunc(first.Members, func(m ledger.Member) bool {
			zone, _ := seats.ParseZone(m.Zone) // another node's names no machine
			return zone.Machine == l.Store
		})
		if (holdings.Seats{Elsewhere: len(elsewhere)}).CanBeRead() {
			return fmt.Errorf("vault %s %w", name, ErrVaultLives)
		}
	}
	return err
}

// StartOver leaves a home without a store and without vaults. Their profiles go to the store's former home, which
// opens them again if the disks return. The jobs and every kit stay where they are. It can be repeated after a crash.
func StartOver(ctx context.Context, h local.Home, s ownstore.Store) error {
	return s.GiveUp(ctx, func(former string) error {
		formerKit := KitDir(local.Home{Dir: former})
		if err := atomicfile.MkdirAll(formerKit, 0o700); err != nil {
			return err
		}
		for _, name := range []string{"vaults", "moves", filepath.Join(filepath.Base(KitDir(h)), noteName)} {
			if err := linkguard.Rename(filepath.Join(h.Dir, name), filepath.Join(former, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		if err := atomicfile.SyncDir(formerKit); err != nil {
			return err
		}
		_ = atomicfile.SyncDir(KitDir(h)) // a machine that has joined its vault has none
		return errors.Join(atomicfile.SyncDir(former), atomicfile.SyncDir(h.Dir))
	})
}

// Predecessor is the vault that a machine used when it last started over.
type Predecessor struct {
	local.Profile
	Home local.Home
}

// LastPredecessor reports false on a machine that has never started over.
func LastPredecessor(h local.Home) (last Predecessor, found bool) {
	var newest int64
	for _, dir := range (ownstore.Store{Home: h.Dir}).FormerHomes() {
		former := local.Home{Dir: dir, Cache: h.Cache}
		name, _ := former.Find("") // with several in use, none has a successor
		p, _ := former.Load(name)
		if first, err := p.FirstCharter(); err == nil && first.Created > newest {
			last, newest = Predecessor{p, former}, first.Created
		}
	}
	return last, newest > 0
}

// HandKeysTo copies the S3 access keys and the IPFS tokens to a vault that has none, so that applications go on working.
func (p Predecessor) HandKeysTo(h local.Home, name string) error {
	for from, to := range map[string]string{
		p.Home.AccessKeyFile(p.Name):                  h.AccessKeyFile(name),
		accesskeys.TokenFile(p.Home.VaultDir(p.Name)): accesskeys.TokenFile(h.VaultDir(name)),
		accesskeys.BookFile(p.Home.VaultDir(p.Name)):  accesskeys.BookFile(h.VaultDir(name)),
	} {
		text, err := linkguard.ReadFile(from)
		if errors.Is(err, fs.ErrNotExist) || local.Absent(to) != nil {
			continue
		}
		if err == nil {
			err = atomicfile.WriteOwned(to, text, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// NewKitFile returns the default place of a vault's kit. An earlier vault's kit keeps its name.
func NewKitFile(h local.Home, name string) string {
	file := filepath.Join(KitDir(h), name+"-kit.txt")
	for n := 2; (Written{}).CheckPlace(h, file) != nil && n < 100; n++ {
		file = filepath.Join(KitDir(h), fmt.Sprintf("%s-%d-kit.txt", name, n))
	}
	return file
}
