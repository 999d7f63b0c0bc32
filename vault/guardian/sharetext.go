package guardian

import (
	"encoding/base32"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/lazy"
	"holdfast/internal/typed"
)

const (
	codeVersion = 1
	codeContext = "holdfast v1 share code"
	codeSize    = 4 + len(mark{}) + 32 + checksumSize // 50 bytes are 80 letters, with no bits left over
	codeGroup   = 5
)

const alphabet = "abcdefghijklmnopqrstuvwxyz234567"

// letters is RFC 4648's base32 in lower case: what can be read aloud and typed.
var letters = base32.NewEncoding(alphabet).WithPadding(base32.NoPadding)

// Code returns the share as people keep it: 16 groups of 5 letters and digits, with
// a checksum. It is a secret.
//
//	base32 of version || index || threshold || of || mark || share || checksum
func (s Share) Code() string {
	p := slices.Concat([]byte{codeVersion, byte(s.Index), byte(s.Threshold), byte(s.Of)}, s.vault[:], s.value[:])
	text := letters.EncodeToString(append(p, checksum(codeContext, p)...))
	groups := make([]string, 0, len(text)/codeGroup)
	for g := range slices.Chunk([]byte(text), codeGroup) {
		groups = append(groups, string(g))
	}
	return strings.Join(groups, "-")
}

// misread turns the digits that people take for letters into those: no 0, 1 or 8 is in the
// alphabet.
var misread = strings.NewReplacer("0", "o", "1", "l", "8", "b")

// listed is the number before a row of groups: "2. aeaqe-a7ad6".
var listed = lazy.Regexp(`(?m)(^|\s)[0-9]{1,2}[.)](\s|$)`)

// ParseCode finds what Code writes in a text, whatever the case, the grouping, and the
// prose around it. It is taken only if its checksum fits. The error is ErrShare; of the
// text it repeats nothing, and says which group is wrong where that is certain.
func ParseCode(text string) (Share, error) {
	if len(text) > shareLimit {
		return Share{}, fmt.Errorf("%w: longer than %d bytes", ErrShare, shareLimit)
	}
	text = strings.ToLower(typed.Plain(listed().ReplaceAllString(text, " ")))
	groups := strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	found := codes(groups)
	if len(found) == 0 { // only now: a wrapped code may leave its own digits alone on a line
		found = codes(slices.DeleteFunc(slices.Clone(groups), isListNumber))
	}
	switch len(found) {
	case 0:
		return Share{}, fmt.Errorf("%w: %s", ErrShare, fault(groups))
	case 1:
		return parseBytes(found[0])
	}
	return Share{}, fmt.Errorf("%w: two shares in one text", ErrShare)
}

func isListNumber(s string) bool { return len(s) <= 2 && strings.Trim(s, "0123456789") == "" }

var shareStart = lazy.Regexp(`(?i)share: |(^|\s)ae[a-z2-7]{3}[\s-]+[a-z0-9]{5}\b`)

// LooksLikeShare reports whether a text that cannot be read was probably meant as a share.
func LooksLikeShare(text string) bool { return shareStart().MatchString(text) }

// codeLetters is how long a code is without dashes.
const codeLetters = codeSize * 8 / 5

// codes returns the bytes of each code that groups in a row make up.
func codes(groups []string) (found [][]byte) {
	for i := range groups {
		var b strings.Builder
		for _, g := range groups[i:] {
			if b.WriteString(misread.Replace(g)); b.Len() >= codeLetters {
				break
			}
		}
		p, ok := decode(b.String())
		if ok && !slices.ContainsFunc(found, func(q []byte) bool { return string(q) == string(p) }) {
			found = append(found, p)
		}
	}
	return found
}

// decode returns the bytes behind the letters of a code, without their checksum, and
// whether it fits.
func decode(text string) ([]byte, bool) {
	if len(text) != codeLetters {
		return nil, false
	}
	p, err := letters.DecodeString(text)
	if err != nil {
		return nil, false
	}
	p, sum := p[:codeSize-checksumSize], p[codeSize-checksumSize:]
	return p, string(checksum(codeContext, p)) == string(sum)
}

// fault says what is wrong with a code that cannot be read. Every code begins with "ae".
func fault(groups []string) string {
	all := strings.Join(groups, "")
	from := slices.IndexFunc(groups, func(g string) bool { return len(g) == codeGroup && strings.HasPrefix(g, "ae") })
	if from >= 0 && len(groups)-from >= codeLetters/codeGroup {
		groups = groups[from : from+codeLetters/codeGroup]
		for i, g := range groups {
			if len(g) != codeGroup {
				return fmt.Sprintf("group %d has %d letters instead of %d", i+1, len(g), codeGroup)
			}
		}
		all = strings.Join(groups, "")
	}
	if len(all) != codeLetters {
		return fmt.Sprintf("%d letters instead of %d", len(all), codeLetters)
	}
	return "wrong checksum: " + wrongLetter(misread.Replace(all))
}

// wrongLetter names the one letter that would have to be another for the checksum to fit;
// if there is none, more is wrong.
func wrongLetter(text string) string {
	p := []byte(text)
	for i, was := range p {
		for _, c := range []byte(alphabet) {
			p[i] = c
			if _, ok := decode(string(p)); ok {
				return fmt.Sprintf("letter %d of group %d is wrong", i%codeGroup+1, i/codeGroup+1)
			}
		}
		p[i] = was
	}
	return "letters are wrong, or have changed places"
}

func parseBytes(p []byte) (Share, error) {
	if p[0] != codeVersion {
		return Share{}, fmt.Errorf("%w: version %d is not known", ErrShare, p[0])
	}
	s := Share{Index: int(p[1]), Threshold: int(p[2]), Of: int(p[3])}
	p = p[4:]
	s.value = [32]byte(p[copy(s.vault[:], p):])
	return s, s.check()
}
