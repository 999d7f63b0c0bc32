package guardian

import (
	"fmt"
	"strings"

	"holdfast/internal/ident"
	"holdfast/internal/typed"
)

// ShareFile is a share as it is kept on paper: with what one needs besides it in
// order to find the vault.
type ShareFile struct {
	Share     Share
	Vault     ident.CID // zero: the share alone
	Network   string
	Bootstrap []string

	// Retyped is the ID on a page's "Vault ID" line. It has no checksum, so it overrules no other.
	Retyped ident.CID
}

const (
	shareMagic = "holdfast share v1"
	shareLimit = 64 << 10
)

const shareText = shareMagic + `

Share %d of %d of the recovery key of a vault. Any %d of them together read
everything in it; fewer say nothing. Keep this one like a key.

share: %s
`

// Text is the file: lines of the form "key: value", at most so many addresses as a
// reader takes, and prose that it skips. It is a secret.
func (f ShareFile) Text() string {
	s := f.Share
	return fmt.Sprintf(shareText, s.Index, s.Of, s.Threshold, s.Code()) + Place{f.Vault, f.Network, f.Bootstrap}.Text() +
		"\nOn any machine, with enough of them in files:\n\n  holdfast recover --share FILE --share FILE\n"
}

// ParseShareFile reads a share's text as people save and mail it, or a text with the
// share's letters and no line "share:". The error is ErrShare.
func ParseShareFile(text []byte) (ShareFile, error) {
	var f ShareFile
	var place Place
	found := false
	plain := typed.Scanned(typed.Letter(text))
	for _, line := range PlaceFields(plain, append(PlaceKeys(), "share", "phrase")...) {
		err := place.Read(line)
		switch {
		case err != nil:
			return ShareFile{}, fmt.Errorf("%w: %w", ErrShare, err)
		case line.Key == "phrase":
			return ShareFile{}, fmt.Errorf("%w: it is a recovery kit, for recover --phrase-file", ErrShare)
		case line.Key == "share" && found:
			return ShareFile{}, fmt.Errorf("%w: two shares in one file", ErrShare)
		case line.Key == "share":
			found = true
			if f.Share, err = ParseCode(strings.Join(line.Rest, "\n")); err != nil {
				return ShareFile{}, fmt.Errorf("%w (line %d)", err, line.Line)
			}
		}
	}
	var err error
	if !found {
		f.Share, err = ParseCode(plain)
	}
	f.Vault, f.Network, f.Bootstrap = place.Vault, place.Network, place.Bootstrap
	f.Retyped = printedVault(plain)
	return f, err
}
