package setup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/paper"
	"holdfast/vault"
	"holdfast/vault/local"
)

// A creation writes a note of where the kit goes, then the kit, then publishes the vault, and saves the
// profile last. So after any cut, a vault that nodes know has a kit which the next run finds.
// A creation never removes or replaces a file that holds words.

const (
	noteName  = keptkit.NoteName
	noteLimit = 64 << 10
)

// ErrSecondVault refuses to create a vault on a machine that has one.
var ErrSecondVault = errors.New("this machine has a vault already, and setup makes no second one")

// KitDir is the default folder of the kit.
func KitDir(h local.Home) string { return keptkit.Dir(h) }

// Lock keeps a second set-up of this machine away. The error may be local.ErrBusy.
func Lock(ctx context.Context, h local.Home) (unlock func(), err error) {
	if err := linkguard.MkdirAll(KitDir(h), 0o700); err != nil {
		return nil, err
	}
	if unlock, err = local.LockFile(ctx, filepath.Join(KitDir(h), ".lock"), "setup", local.Options{}); err != nil {
		return nil, err
	}
	_ = atomicfile.RemoveTemp(KitDir(h)) // half a kit of a killed run; no vault was published for it
	return unlock, nil
}

// Written is the kit that the last creation on this machine has written, or was about to write.
type Written struct {
	Vault ident.CID // undefined if there was no creation
	File  string
	Kit   *local.Kit // nil if the file does not hold it, as after the owner has deleted it
}

// LastKit returns what the last creation has left.
func LastKit(h local.Home) (w Written) {
	note, err := local.ReadLimited(filepath.Join(KitDir(h), noteName), noteLimit)
	if err != nil {
		return w
	}
	id, file, _ := strings.Cut(string(note), "\n")
	if w.Vault, err = ident.ParseCID(id); err != nil {
		return Written{}
	}
	w.File = file
	text, _ := local.ReadLimited(file, noteLimit) // what cannot be read is no kit
	if k, err := local.ReadKit(strings.NewReader(string(text))); err == nil && k.Vault == w.Vault {
		w.Kit = &k
	}
	return w
}

// Files returns the files with the words that are still on this machine: the page, then the text.
func (w Written) Files() (left []string) {
	for _, file := range []string{paper.PagePath(w.File), w.File} {
		if w.File != "" && local.Absent(file) != nil {
			left = append(left, file)
		}
	}
	return left
}

// CheckPlace returns an error unless a new kit and its page can be written at a path, after SetAside.
func (w Written) CheckPlace(h local.Home, file string) error {
	if dir := filepath.Dir(file); dir != KitDir(h) {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			return fmt.Errorf("%s is not a folder", dir)
		}
	}
	if file == w.File && (w.Kit != nil || isBlank(file)) {
		return local.Absent(paper.PagePath(file))
	}
	return errors.Join(local.Absent(file), local.Absent(paper.PagePath(file)))
}

// SetAside frees the place of a kit whose vault no node knows, and returns the kit's new name, if there is a kit.
func (w Written) SetAside() (string, error) {
	if w.Kit == nil {
		return "", removeBlank(w.File)
	}
	aside := fmt.Sprintf("%s.unused-%.8s", w.File, w.Vault.Hex())
	if err := local.Absent(aside); err != nil {
		return "", err
	}
	return aside, linkguard.Rename(w.File, aside)
}

// isBlank reports whether a file is empty, as one whose writer was killed after it had taken the name.
func isBlank(file string) bool {
	info, err := os.Lstat(file)
	return err == nil && info.Mode().IsRegular() && info.Size() == 0
}

func removeBlank(file string) error {
	if !isBlank(file) {
		return nil
	}
	return linkguard.Remove(file)
}

// Create makes this machine's first vault, under Lock. The kit stays after an error: nodes may know its vault.
// The kit names the copies that are about to be added.
func Create(ctx context.Context, h local.Home, c vault.CreateOptions, kitFile string, copies ...string) (local.Profile, error) {
	if names, err := h.Names(); err != nil || len(names) > 0 {
		return local.Profile{}, errors.Join(ErrSecondVault, err)
	}
	if w := LastKit(h); w.Kit != nil {
		return local.Profile{}, fmt.Errorf("%w: another run has begun one, with the kit %s", ErrSecondVault, w.File)
	}
	c.KeepKit = func(k local.Kit) error {
		k.Copies = copies
		return KeepKit(h, k, kitFile)
	}
	p, _, err := vault.Create(ctx, h, c)
	return p, err
}

// KeepKit writes a new vault's kit under Lock, and first notes where, for LastKit.
func KeepKit(h local.Home, k local.Kit, file string) error {
	if err := atomicfile.WriteFile(filepath.Join(KitDir(h), noteName), []byte(k.Vault.String()+"\n"+file), 0o600); err != nil {
		return err
	}
	if err := atomicfile.SyncAbove(KitDir(h)); err != nil {
		return err
	}
	k = keptkit.WithPlaces(h, k)
	_ = keptkit.NotePaper(h, k) // otherwise status asks for the places again
	if err := local.WriteNew(file, []byte(k.Text())); err != nil {
		return err
	}
	_ = keptkit.NoteFiles(h, file) // otherwise backups know its place only until the next vault is made
	return nil
}

// Cards returns the guardians' cards that are still on this machine.
func (w Written) Cards(name string, c ledger.Charter) (left []string) {
	people := paper.PeopleOf(c)
	for i := range people.Guardians {
		if card := paper.CardPath(paper.PagePath(w.File), name, people, i); w.File != "" && local.Absent(card) != nil {
			left = append(left, card)
		}
	}
	return left
}

// WritePapers writes the kit's page and the guardians' cards where they are missing.
func (w Written) WritePapers(l paper.Language, c ledger.Charter) error {
	page, people := paper.PagePath(w.File), paper.PeopleOf(c)
	err := writeMissing(func() (string, error) { return page, l.WriteKit(page, *w.Kit, people) })
	for i := range people.Guardians {
		err = errors.Join(err, writeMissing(func() (string, error) { return l.WriteCard(page, *w.Kit, people, i) }))
	}
	return err
}

func writeMissing(write func() (string, error)) error {
	file, err := write()
	if !errors.Is(err, local.ErrFileExists) {
		return err
	}
	if !isBlank(file) {
		return nil
	}
	if err := linkguard.Remove(file); err != nil {
		return err
	}
	_, err = write()
	return err
}
