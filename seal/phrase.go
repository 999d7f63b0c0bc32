package seal

import (
	"crypto/sha256"
	_ "embed"
	"fmt"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/lazy"
)

// phraseWords is how many words write 256 bits of entropy and 8 of checksum, 11
// bits each.
const phraseWords = 24

// english is BIP-39's English list: 2,048 words in order, one a line.
//
//go:embed english.txt
var english string

// ErrPhrase says that words are not a recovery phrase. The message around it tells
// what is wrong and where.
var ErrPhrase = errkind.New(errkind.WrongPhrase, "not a recovery phrase")

// Phrase returns the entropy as 24 words with a space between.
func (e Entropy) Phrase() string {
	list := strings.Fields(english)
	sum := sha256.Sum256(e[:])
	bits := append(e[:], sum[0])
	words := make([]string, phraseWords)
	for i := range words {
		words[i] = list[take11(bits, i)]
	}
	return strings.Join(words, " ")
}

// maxPhrase is how long a text may be in which 24 words are looked for.
const maxPhrase = 64 << 10

// hyphens are those that part a word at the end of a line.
var hyphens = lazy.Regexp(`-[ \t]*\r?\n[ \t]*`)

// ParsePhrase reads 24 words as people write them down: with numbers, commas or line ends
// between them, in columns, below a title, in capital letters, or of each word its first
// four letters. They are taken only if their checksum fits. The error is ErrPhrase, also if
// the text can be read in two ways; of the words it repeats at most those that are wrong,
// and it proposes none but near ones that make the checksum fit.
func ParsePhrase(text string) (Entropy, error) {
	if len(text) > maxPhrase {
		return Entropy{}, fmt.Errorf("%w: longer than %d bytes", ErrPhrase, maxPhrase)
	}
	words := wordsOf(text)
	found := map[Entropy]bool{}
	for _, r := range append(readings(words), readings(wordsOf(hyphens().ReplaceAllString(text, "")))...) {
		if e, ok := r.entropy(); ok {
			found[e] = true
		}
	}
	switch len(found) {
	case 0:
		return Entropy{}, fmt.Errorf("%w: %s", ErrPhrase, words.fault())
	case 1:
		for e := range found {
			return e, nil
		}
	}
	return Entropy{}, fmt.Errorf("%w: the text can be read in %d ways; leave nothing in the file but the 24 words", ErrPhrase, len(found))
}

// reading is the place of each of 24 words in the list.
type reading [phraseWords]int

// entropy returns what 24 words say, if their checksum fits.
func (r reading) entropy() (Entropy, bool) {
	var bits [33]byte
	for i, n := range r {
		put11(bits[:], i, n)
	}
	e := Entropy(bits[:32])
	return e, sha256.Sum256(e[:])[0] == bits[32]
}

// take11 returns the i-th group of 11 bits, most significant bit first.
func take11(p []byte, i int) (n int) {
	for b := 11 * i; b < 11*i+11; b++ {
		n = n<<1 | int(p[b/8]>>(7-b%8)&1)
	}
	return n
}

// put11 sets the i-th group of 11 bits of p, which are zero.
func put11(p []byte, i, n int) {
	for j := range 11 {
		b := 11*i + j
		p[b/8] |= byte(n>>(10-j)&1) << (7 - b%8)
	}
}
