package invite

import (
	"slices"
	"strings"
	"unicode"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p/network/invitation"
	"holdfast/seal"
)

// derive returns a value that follows from a line's kind, secret and sender.
func derive(line invitation.Meeting, purpose string) ident.CID {
	return ident.SumRaw(slices.Concat([]byte("holdfast v1 meeting "+purpose), []byte{0, byte(line.Kind)}, line.Secret[:], line.Sender[:]))
}

func idOf(line invitation.Meeting) ident.CID { return derive(line, "id") }

// answerKey names and signs the slot of answers.
func answerKey(line invitation.Meeting) ident.PrivateKey {
	return ident.NewPrivateKey(derive(line, "answers").Hash())
}

// What the sender of a line can say.
const (
	saysOpen      = "open"
	saysWithdrawn = "withdrawn"
	saysVault     = "vault"
	saysShare     = "share"
)

// statement is a letter of the line's sender.
type statement struct {
	V         int64     `cbor:"v"`
	Says      string    `cbor:"says"`
	Guardian  string    `cbor:"guardian,omitempty"`  // open
	Needed    int64     `cbor:"needed,omitempty"`    // open: the threshold
	Name      string    `cbor:"name,omitempty"`      // open, vault: the vault's
	Vault     ident.CID `cbor:"vault,omitzero"`      // vault
	Bootstrap []string  `cbor:"bootstrap,omitempty"` // vault
	Share     []byte    `cbor:"share,omitempty"`     // share: its text, sealed to the answer's recipient
}

// answer is a letter of the line's reader. Only a guardian's has a key and a proof.
type answer struct {
	V         int64           `cbor:"v"`
	Recipient string          `cbor:"recipient"`
	Key       ident.PublicKey `cbor:"key,omitzero"`
	Proof     ident.Signature `cbor:"proof,omitzero"`
}

const labelAnswer ident.Label = "guardian-answer"

// parseAnswer reads an answer that fits the line.
func parseAnswer(line invitation.Meeting, p []byte) (a answer, ok bool) {
	if wire.DecodeVersion(p, version, &a) != nil {
		return answer{}, false
	}
	if _, err := seal.ParseRecipient(a.Recipient); err != nil {
		return answer{}, false
	}
	if line.Kind == invitation.Recovery {
		return answer{V: version, Recipient: a.Recipient}, true
	}
	proof := ident.Signed{Object: []byte(a.Recipient), Signature: a.Proof}
	return a, !a.Key.IsZero() && proof.Verify(a.Key, labelAnswer, idOf(line)) == nil
}

// Words are what two people compare by telephone, with single spaces between. They are not secret.
type Words string

// WordCount words of 11 bits each are 110 bits.
const WordCount = 10

// words binds an answer to a line. An answer holds a value that cannot be known before the line is
// chosen, a signature or a fresh recipient, so that a search for two matching pairs gains nothing.
func (a answer) words(line invitation.Meeting) Words {
	sum := ident.SumRaw(slices.Concat([]byte("holdfast v1 meeting words\x00"), idOf(line).Bytes(), wire.MustEncode(a)))
	return Words(strings.Join(strings.Fields(seal.Entropy(sum.Hash()).Phrase())[:WordCount], " "))
}

// plain drops capitals, numbers and punctuation from words that were typed.
func (w Words) plain() Words {
	return Words(strings.Join(strings.FieldsFunc(strings.ToLower(string(w)), func(r rune) bool { return !unicode.IsLetter(r) }), " "))
}
