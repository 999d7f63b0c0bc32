package invite

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/typed"
	"holdfast/vault/guardian"
)

// vaultName returns the name that a sender claims for a vault, in the form in which she would type it.
// It drops one that begins like a vault's ID.
func vaultName(name string) string {
	if name = typed.Name(typed.Plain(shownName(name))); strings.HasPrefix(strings.ToLower(name), "bafy") {
		return ""
	}
	return shownName(name)
}

func (a Announced) shown() string { return cmp.Or(a.Name, a.Vault.String()) }

// endsLikeID matches the names that nameFor and the store make, which no sender may take in advance.
var endsLikeID = lazy.Regexp(`(?i)-[0-9a-f]{8}$`)

// nameFor adds the beginning of a vault's ID to a name that could be taken for another vault of this machine.
// It returns none if the store is to keep its name, or to make one.
func (m Machine) nameFor(name string, vault ident.CID) string {
	guarded, _ := guardian.StoreIn(m.Home.Dir).List() // a damaged record has no name
	if name == "" || slices.ContainsFunc(guarded, func(g guardian.Guarded) bool { return g.Vault == vault }) {
		return ""
	}
	taken := endsLikeID().MatchString(name) || slices.ContainsFunc(guarded, func(g guardian.Guarded) bool { return alike(g.Name, name) })
	own, _ := m.Home.Names()
	found, _ := m.Home.Find(name) // also by the beginning of an ID
	for _, other := range own {
		if p, _ := m.Home.Load(other); p.Vault != vault && (other == found || alike(other, name)) {
			taken = true
		}
	}
	if taken {
		return shownName(name + "-" + vault.Hex()[:8])
	}
	return name
}

var lookAlikes = strings.NewReplacer("0", "o", "1", "l", "i", "l", "rn", "m", "vv", "w")

// alike reports whether a reader could confuse two names. Case, accents and punctuation do not count, and a
// letter of another alphabet may stand for any Latin one.
func alike(a, b string) bool {
	letters := func(s string) []rune {
		return slices.DeleteFunc([]rune(lookAlikes.Replace(strings.ToLower(norm.NFKD.String(s)))), func(r rune) bool {
			return !unicode.IsLetter(r) && !unicode.IsDigit(r)
		})
	}
	return strings.EqualFold(a, b) || slices.EqualFunc(letters(a), letters(b), func(x, y rune) bool {
		return x == y || min(x, y) <= unicode.MaxASCII && max(x, y) > unicode.MaxASCII && !unicode.Is(unicode.Han, max(x, y))
	})
}
