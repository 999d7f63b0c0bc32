package keptkit

import (
	"errors"
	"os"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/ledger"
	"holdfast/recovery/paper"
	"holdfast/vault/local"
)

// Renew gives new addresses to those files that hold the kit of a charter's vault, and returns them. Each is replaced
// in one step, with its own words. It makes no new file, and leaves alone a text that a person has edited or protected.
func Renew(files []string, ch ledger.Charter, addresses []string) (renewed []string, failed error) {
	return rewrite(files, ch, func(kit *local.Kit) bool {
		kit.Bootstrap = addresses
		return true
	})
}

// lastPart begins a kit's instructions.
const lastPart = "\nOn any machine"

// firstInstructions end the kits that have the shortest instructions.
const firstInstructions = ", with this text in a file:\n\n  holdfast recover --phrase-file FILE\n  holdfast restore latest --target DIR\n"

// isUnedited reports whether a text is as this release or an earlier one has written it.
func isUnedited(text string, kit local.Kit) bool {
	fields, _, _ := strings.Cut(kit.Text(), lastPart)
	return text == kit.Text() || text == fields+lastPart+firstInstructions
}

// rewrite replaces the files for which change returns true.
func rewrite(files []string, ch ledger.Charter, change func(*local.Kit) bool) (renewed []string, failed error) {
	slices.Sort(files)
	for _, file := range slices.Compact(files) {
		kit, text, err := read(file)
		if err != nil || kit.Vault != ch.ID() || isProtected(file) || !isPage(file) && !isUnedited(text, kit) || !change(&kit) {
			continue
		}
		content := []byte(kit.Text())
		if isPage(file) {
			content, err = pageLike(text, kit, ch)
		}
		if err == nil {
			err = atomicfile.WriteOwned(file, content, 0o600)
		}
		if err == nil {
			renewed = append(renewed, file)
		}
		failed = errors.Join(failed, err)
	}
	return renewed, failed
}

func isProtected(file string) bool {
	info, err := os.Stat(file)
	return err != nil || info.Mode()&0o200 == 0
}

// pageLike returns a kit's page in the language of an earlier one.
func pageLike(earlier string, kit local.Kit, ch ledger.Charter) ([]byte, error) {
	_, rest, _ := strings.Cut(earlier, `<html lang="`)
	tag, _, _ := strings.Cut(rest, `"`)
	l, err := paper.LoadLanguage(tag)
	if err != nil {
		return nil, err
	}
	return l.KitPage(kit, paper.PeopleOf(ch))
}
