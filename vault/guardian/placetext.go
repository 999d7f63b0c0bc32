package guardian

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/typed"
)

// PlaceFields returns the fields of a kit or a share that have one of the keys, without the lines
// of a mail that only look like its network or name. If no field names an address,
// it adds those that stand as on the printed page.
func PlaceFields(text string, keys ...string) []typed.Field {
	all := typed.Fields(text, keys...)
	all = onlyOne(onlyOne(all, "network"), "name")
	if indexOfKey(all, "bootstrap") >= 0 {
		return all
	}
	return append(all, printedAddresses(text)...)
}

func indexOfKey(all []typed.Field, key string) int {
	return slices.IndexFunc(all, func(f typed.Field) bool { return f.Key == key })
}

// onlyOne keeps, of the fields with a key, the first one below the vault's ID, if there is one: a
// signature may stand above or below a quoted text.
func onlyOne(all []typed.Field, key string) []typed.Field {
	below := all[indexOfKey(all, "vault")+1:]
	i := indexOfKey(below, key)
	if i < 0 {
		return all
	}
	line := below[i].Line
	return slices.DeleteFunc(all, func(f typed.Field) bool { return f.Key == key && f.Line != line })
}

var (
	// printedID is the page's label and the beginning of an ID that is not shortened with dots.
	printedID    = regexp.MustCompile(`(?i)\bvault[ -]id:? ?(` + idPrefix + `\w*)\.?$`)
	addressStart = lazy.Regexp(`^/(ip[46]|dns[46]?)/`)
)

// printedVault returns the ID after "Vault ID"; zero if there is none, a damaged one, or two.
func printedVault(text string) ident.CID {
	var p Place
	words, _ := wordsAndLines(text)
	for i := range words {
		if id := printedID.FindStringSubmatch(strings.Join(words[max(i-2, 0):i+1], " ")); id != nil {
			words[i] = id[1]
			if p.Read(typed.Field{Key: "vault", Rest: words[i:]}) != nil {
				return ident.CID{}
			}
		}
	}
	return p.Vault
}

// printedAddresses finds addresses without a label.
func printedAddresses(text string) (out []typed.Field) {
	words, lines := wordsAndLines(text)
	for i, word := range words {
		if addressStart().MatchString(word) && len(out) < MaxAddrs {
			out = append(out, typed.Field{Key: "bootstrap", Line: lines[i], Rest: words[i:]})
		}
	}
	return out
}

// wordsAndLines splits a text at spaces and at the marks of lists and tables, and returns each part's line.
func wordsAndLines(text string) (words []string, lines []int) {
	between := func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`,;|*='"`, r) }
	for n, line := range typed.Lines(text) {
		for word := range strings.FieldsFuncSeq(typed.Plain(line), between) {
			if word != ":" && word != "-" {
				words, lines = append(words, word), append(lines, n)
			}
		}
	}
	return words, lines
}
