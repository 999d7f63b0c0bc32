package keptkit

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/mounts"
	"holdfast/internal/system/stall"
	"holdfast/internal/typed"
	"holdfast/recovery/paper"
	"holdfast/vault/local"
)

const (
	// NoteName is the file in Dir that names the newest vault, and on its second line where its kit was written.
	NoteName  = "last"
	fileLimit = 1 << 20 // the page for printing is the largest
)

// ErrUnproved refuses to remove a kit of which no copy was shown.
var ErrUnproved = errors.New("the kit was not removed, because the words do not match it")

// Dir is the default folder of kits.
func Dir(h local.Home) string { return filepath.Join(h.Dir, "kit") }

// Kept is a vault's kit on this machine.
type Kept struct {
	Kit   local.Kit
	Files []string // pages before their texts; none if the kit is not here

	home  local.Home
	named []string // those of Files that setup has not written
}

// Find returns the files that hold a vault's words where setup has written them. Those on another disk count
// only until the owner has shown a copy.
func Find(h local.Home, id ident.CID) Kept {
	k := Kept{home: h}
	for _, file := range candidates(h) {
		if kit, _, err := read(file); err == nil && kit.Vault == id {
			k.Kit = kit
			k.Files = append(k.Files, file)
		}
	}
	if len(k.Files) > 0 && local.Absent(copiedMark(h, id)) != nil {
		k.Files = k.Removable()
	}
	return k
}

// FindAll is Find with the other files that are Present. Those count only until the owner has shown a copy.
func FindAll(h local.Home, id ident.CID) Kept {
	k := Find(h, id)
	p, err := profileOf(h, id)
	if err != nil || local.Absent(copiedMark(h, id)) != nil {
		return k
	}
	// A kit on a mount that does not answer is not on this machine.
	present, _ := stall.Within("", recordPath(h), stall.Glance, func() ([]string, error) { return Present(h, p), nil })
	for _, file := range present {
		kit, _, err := read(file)
		if err != nil || slices.ContainsFunc(k.Files, func(known string) bool { return isSameFile(known, file) }) {
			continue
		}
		if len(k.Files) == 0 {
			k.Kit = kit
			k.Kit.Vault = id // the words alone do not name it
		}
		k.Files = append(k.Files, file)
		k.named = append(k.named, file)
	}
	return k
}

func isSameFile(one, other string) bool {
	a, errA := os.Stat(one)
	b, errB := os.Stat(other)
	return errA == nil && errB == nil && os.SameFile(a, b)
}

// Named returns the files that only FindAll finds. A person has put them there, and may need them.
func (k Kept) Named() []string { return k.named }

// Removable leaves out the Named files, those with other text, and those on other disks. One on a stick may be the very copy that the owner reads from.
func (k Kept) Removable() []string {
	return slices.DeleteFunc(slices.Clone(k.Files), func(file string) bool {
		return slices.Contains(k.named, file) || !mounts.Shared(filepath.Dir(file), k.home.Dir) || HasOtherText(file)
	})
}

// Remover returns the name of the vault among whose Removable files a file is.
func Remover(h local.Home, file string) (name string, found bool) {
	kit, _, _ := read(file) // no vault has the zero ID
	p, err := profileOf(h, kit.Vault)
	return p.Name, err == nil && slices.Contains(Find(h, kit.Vault).Removable(), file)
}

// Staying returns the files that Remove leaves.
func (k Kept) Staying() []string {
	removable := k.Removable()
	return slices.DeleteFunc(slices.Clone(k.Files), func(file string) bool { return slices.Contains(removable, file) })
}

func copiedMark(h local.Home, id ident.CID) string { return filepath.Join(Dir(h), "copied-"+id.Hex()) }

func candidates(h local.Home) (files []string) {
	dir, _ := filepath.Abs(Dir(h))
	entries, _ := os.ReadDir(dir) // without the folder there is no kit
	for _, e := range entries {
		files = append(files, filepath.Join(dir, e.Name()))
	}
	note, _ := local.ReadLimited(filepath.Join(dir, NoteName), fileLimit)
	if _, noted, ok := strings.Cut(string(note), "\n"); ok {
		files = append(files, noted, paper.PagePath(noted))
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// read opens only a plain file: a pipe could block.
func read(file string) (kit local.Kit, text string, err error) {
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() {
		return kit, "", local.ErrKit
	}
	data, err := local.ReadLimited(file, fileLimit)
	if err != nil {
		return kit, "", err
	}
	kit, err = local.ReadKit(bytes.NewReader(data))
	return kit, string(data), err
}

// Page returns the file to print. The kit must be here.
func (k Kept) Page() string { return k.Files[max(slices.IndexFunc(k.Files, isPage), 0)] }

func isPage(file string) bool { return filepath.Ext(file) == ".html" }

// Asked is how many words of a copy the owner must type.
const Asked = 3

// Remove removes the Removable files if enough words were typed and all of them are right. Words are numbered from 1.
// The proof holds for the vault, so a copy that a command reads later does not count as the only kit.
//
// SPEC: The kit's files are removed only after three words from a copy have been typed.
func (k Kept) Remove(answers map[int]string) error {
	words := strings.Fields(k.Kit.Entropy.Phrase())
	if len(answers) < Asked {
		return ErrUnproved
	}
	for number, answer := range answers {
		if number < 1 || number > len(words) || !strings.EqualFold(typed.Plain(answer), words[number-1]) {
			return ErrUnproved
		}
	}
	for _, file := range k.Removable() {
		if err := linkguard.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove kit: %w", err)
		}
	}
	if err := linkguard.MkdirAll(Dir(k.home), 0o700); err != nil {
		return fmt.Errorf("note the kit's copy: %w", err)
	}
	return atomicfile.WriteOwned(copiedMark(k.home, k.Kit.Vault), nil, 0o600)
}
