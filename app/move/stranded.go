package move

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"holdfast/app/setup"
	"holdfast/internal/ident"
	"holdfast/vault/local"
	"holdfast/vault/oldvault"
)

// Stranded returns advice for each new vault that a move of a name has made, and has not switched to. Jobs may have
// written to it. It is for a move whose note is damaged, and for the end of the next one.
func Stranded(h local.Home, name string) (advice []string) {
	names, _ := h.Names() // Find reports a folder that cannot be listed
	for _, other := range names {
		p, err := h.Load(other)
		if err != nil || !oldvault.IsNewOf(h, other, name) {
			continue
		}
		advice = append(advice, fmt.Sprintf("vault %s of an earlier move may have backups that no other vault has, so keep its kit%s; "+
			"after the switch, carry them with: holdfast copy --vault %s --to %s", other, kitFileOf(h, p.Vault), other, name))
	}
	return advice
}

// kitFileOf returns a space and the file with a vault's kit, or nothing if this machine knows of none.
func kitFileOf(h local.Home, vault ident.CID) string {
	if w := setup.LastKit(h); w.Vault == vault {
		return " " + w.File
	}
	names, _ := fs.Glob(os.DirFS(setup.KitDir(h)), "*-kit.txt") // the pattern is valid
	for _, name := range names {
		path := filepath.Join(setup.KitDir(h), name)
		text, _ := local.ReadLimited(path, oldvault.NoteLimit) // what cannot be read is no kit
		if k, err := local.ReadKit(strings.NewReader(string(text))); err == nil && k.Vault == vault {
			return " " + path
		}
	}
	return ""
}
