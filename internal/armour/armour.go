package armour

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/lazy"
	"holdfast/internal/typed"
	"holdfast/internal/wire"
)

// ErrArmour says that a file is not the text that was asked for.
var ErrArmour = errkind.New(errkind.Config, "not a file of this kind")

// MaxText limits what is read of a text.
const MaxText = 4 << 20

// Encode encodes a structure as text under a label such as "HOLDFAST JOIN REQUEST".
func Encode(label string, v any) ([]byte, error) {
	p, err := wire.Encode(v)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: label, Bytes: p}), nil
}

// block is a structure in its text. Mail may have wrapped or joined the lines, and a word
// processor the dashes: "–" is one of them, "—" two.
var block = lazy.Regexp(`-{2,}\s*BEGIN\s+([A-Z\s]+?)\s*-{2,}([^-]*)-{2,}\s*END\s+([A-Z\s]+?)\s*-{2,}`)

// Decode reads the one structure in a text, as people save and mail it. What stands around
// it is skipped.
func Decode(label string, text []byte, v any) error {
	found := block().FindAllStringSubmatch(strings.NewReplacer("—", "--", "–", "-", "‐", "-", "‑", "-", "−", "-").Replace(typed.Letter(text)), 2)
	switch {
	case len(found) == 0 && strings.Contains(string(text), label):
		return fmt.Errorf("%w: the %s is cut short: copy all from BEGIN to END, with both lines", ErrArmour, strings.ToLower(label))
	case len(found) == 0:
		return fmt.Errorf("%w: it has no %q", ErrArmour, strings.ToLower(label))
	case len(found) > 1:
		return fmt.Errorf("%w: it holds more than one", ErrArmour)
	}
	begin, end := strings.Join(strings.Fields(found[0][1]), " "), strings.Join(strings.Fields(found[0][3]), " ")
	if begin != label || end != label {
		return fmt.Errorf("%w: it holds %.40q, not %q", ErrArmour, strings.ToLower(begin), strings.ToLower(label))
	}
	p, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(found[0][2]), ""), "="))
	if err != nil {
		return fmt.Errorf("%w: the %s is damaged", ErrArmour, strings.ToLower(label))
	}
	if err := wire.Decode(p, v); err != nil {
		return fmt.Errorf("%w: %w", ErrArmour, err)
	}
	return nil
}

// ReadFile reads a text of at most MaxText bytes.
func ReadFile(path string) ([]byte, error) {
	text, err := typed.ReadFile(path, MaxText)
	if typed.Unfit(err) {
		err = fmt.Errorf("%w: %w", ErrArmour, err)
	}
	return text, err
}
