package local

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/typed"
	"holdfast/seal"
	"holdfast/vault/guardian"
)

// Kit is what a person needs to get everything back on an empty machine: the
// words, and, so that nobody can present another vault, the vault's ID.
type Kit struct {
	Entropy   seal.Entropy
	Vault     ident.CID // zero: the words alone
	Network   string
	Bootstrap []string
	Name      string // what its owner calls the vault
	Pointer   string // the DNS name or URL of the owner's pointer, as written; may be empty

	Disks  []string // the folders of the owner's store, as they were mounted
	Copies []string // the addresses of the off-site copies
}

// ErrKit says that a file is neither a kit nor words.
var ErrKit = errkind.New(errkind.WrongPhrase, "neither a recovery kit nor 24 words")

// maxKit limits what is read of a kit: 24 words and a few addresses.
const maxKit = 64 << 10

const kitHead = `holdfast recovery kit

Anyone who has the words on the next line can read everything in this vault.
Keep this on paper, in a different building from the servers.

`

const kitText = `phrase: %s
vault: %s
network: %s
name: %s
`

// Text is the kit as it is kept: lines of the form "key: value", and prose that a
// reader skips.
func (k Kit) Text() string {
	var b strings.Builder
	b.WriteString(kitHead + k.placeLines())
	if k.Pointer != "" { // above all fields: a reader that does not know the key cannot take it for a part of one
		fmt.Fprintf(&b, "pointer: %s\n\n", k.Pointer)
	}
	fmt.Fprintf(&b, kitText, k.Entropy.Phrase(), k.Vault, k.Network, k.Name)
	for _, a := range k.Bootstrap[:min(len(k.Bootstrap), guardian.MaxAddrs)] {
		fmt.Fprintf(&b, "bootstrap: %s\n", a)
	}
	b.WriteString(k.instructions())
	return b.String()
}

// maxPointer is how long a pointer's place may be, so that the page and its QR code have room for it.
const maxPointer = 120

// CheckPointer returns an error unless a kit can hold the place of a pointer, and is read back with it.
func CheckPointer(place string) error {
	back, err := readKit(strings.NewReader(Kit{Vault: ident.Signed{}.CID(), Pointer: place}.Text()))
	if err != nil || back.Pointer != place || len(place) > maxPointer {
		return fmt.Errorf("a kit holds only a plain DNS name or URL of at most %d bytes, without spaces", maxPointer)
	}
	return nil
}

// ReadKit reads a kit's text as people save, mail and type it, or a text in which the 24
// words stand. Addresses come as they stand there: one may be damaged.
func ReadKit(r io.Reader) (Kit, error) {
	k, err := readKit(r)
	if err != nil {
		return Kit{}, fmt.Errorf("read kit: %w", err)
	}
	return k, nil
}

func readKit(r io.Reader) (k Kit, err error) {
	text, err := typed.ReadOrPage(r, maxKit)
	if typed.Unfit(err) {
		err = fmt.Errorf("%w: %w", ErrKit, err)
	}
	if err != nil {
		return k, err
	}
	plain, found := typed.Scanned(typed.Letter(text)), false
	if wordsAlone(plain) {
		k.Entropy, err = seal.ParsePhrase(plain)
		if err == nil {
			return k, nil
		}
	}
	var place guardian.Place
	for _, f := range guardian.PlaceFields(plain, kitKeys(plain)...) {
		if err := place.Read(f); err != nil {
			return k, err
		}
		switch {
		case f.Key == "name":
			k.Name = typed.Plain(f.Value())
		case f.Key == "pointer" && k.Pointer == "":
			k.Pointer, _, _ = strings.Cut(typed.Plain(f.Value()), " ")
		case f.Key == "phrase" && found:
			return k, fmt.Errorf("%w: line %d: a second set of 24 words", ErrKit, f.Line)
		case f.Key == "phrase":
			found = true
			if k.Entropy, err = seal.ParsePhrase(strings.Join(f.Rest, "\n")); err != nil {
				return k, fmt.Errorf("phrase: %w (line %d)", err, f.Line)
			}
		}
	}
	k.Vault, k.Network, k.Bootstrap = place.Vault, place.Network, place.Bootstrap
	k.readPlaces(plain)
	if found {
		return k, nil
	}
	if k.Entropy, err = seal.ParsePhrase(plain); err == nil {
		return k, nil
	}
	if _, err := guardian.ParseShareFile(text); err == nil {
		return k, fmt.Errorf("%w: it is a guardian's share, for recover --share", ErrKit)
	}
	return k, err
}

// kitKeys returns the keys to look for. In a text without a vault's ID, a key that is one of the 24
// words needs a colon or an equals sign: a row of a table of words may begin with it.
func kitKeys(text string) []string {
	keys := append(guardian.PlaceKeys(), "phrase", "name", "pointer")
	if text = strings.ToLower(text); strings.Contains(text, "baf") {
		return keys
	}
	e, err := seal.ParsePhrase(text)
	if err != nil {
		return keys
	}
	words, dense := strings.Fields(e.Phrase()), strings.ReplaceAll(text, " ", "")
	return slices.DeleteFunc(keys, func(key string) bool {
		return slices.Contains(words, key) && !strings.Contains(dense, key+":") && !strings.Contains(dense, key+"=")
	})
}

// token is a word or an ID, without the number before it.
var token = lazy.Regexp(`\pL[\pL\d]*`)

// wordsAlone reports whether a text is too short for more than 24 words and a label. It has no fields
// then, though a line may look like one: vault, phrase, name and network are in the word list.
func wordsAlone(text string) bool { return len(token().FindAllString(text, 26)) <= 25 }
