package paper

import (
	"fmt"
	"path/filepath"
	"strings"
	"unicode"

	"holdfast/vault/local"
)

// PagePath returns where the page of a kit goes by default: beside the kit, whose folder was
// chosen for a secret. It is never the kit's own name.
func PagePath(kit string) string {
	ext := filepath.Ext(kit)
	if !strings.EqualFold(ext, ".txt") {
		ext = ""
	}
	return strings.TrimSuffix(kit, ext) + ".html"
}

// WriteKit writes the page of a kit as the kit is written: for its owner alone, and never
// over another file.
func (l Language) WriteKit(path string, k local.Kit, p People) error {
	page, err := l.KitPage(k, p)
	if err != nil {
		return err
	}
	return local.WriteNew(path, page)
}

// WriteCard writes the card of the guardian with index i beside the page of a kit, and
// returns its path. It replaces no file.
func (l Language) WriteCard(page string, k local.Kit, p People, i int) (string, error) {
	card, err := l.Card(k.Name, placeOf(k), p, i)
	if err != nil {
		return "", err
	}
	path := CardPath(page, k.Name, p, i)
	return path, local.WriteNew(path, card)
}

// CardPath is where WriteCard writes.
func CardPath(page, vault string, p People, i int) string {
	dir, _ := filepath.Split(page) // not cleaned: ".." may follow a link
	return dir + cardName(vault, p.Guardians[i].Name, i)
}

// cardName is a file name that is safe on every system, whatever the two names hold. It does
// not resemble the kit's, so that the wrong file is not handed out.
func cardName(vault, guardian string, i int) string {
	words := strings.FieldsFunc(strings.ToLower(guardian+" "+vault), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return strings.Join(append([]string{"card", fmt.Sprint(i + 1)}, words...), "-") + ".html"
}
