package identity

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode"
	"unicode/utf8"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/keyfile"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/nodeconfig"
)

// What can be wrong with a key file.
var (
	ErrKeyFile = errkind.New(errkind.Config, "not a key file of this kind")
	ErrKeyMode = errkind.New(errkind.Config, "key file can be read by others")
	ErrName    = errkind.New(errkind.Invalid, "a name must have 1 to 64 bytes of printable text")
)

// KeyKind says what a key file holds; a key of one kind is never taken for another.
type KeyKind string

// The kinds of keys that are kept in files.
const (
	OperatorKey KeyKind = "operator"
	NodeKey     KeyKind = "node"
	VoteKey     KeyKind = "vote"
)

const (
	keyFileLimit  = 4 << 10
	keyFilePrefix = "holdfast-key"
)

// GenerateKeyFile makes a new key and writes it, readable by its owner alone. It
// never overwrites a file. Name is what people call the key's holder; it stands in
// the file as a comment.
func GenerateKeyFile(path string, kind KeyKind, name string) (ident.PrivateKey, error) {
	if !ValidName(name) {
		return ident.PrivateKey{}, fmt.Errorf("write key %s: %w", path, ErrName)
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return ident.PrivateKey{}, fmt.Errorf("write key %s: %w", path, cmp.Or(err, fs.ErrExist))
	}
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return key, err
	}
	if err := writeKeyFile(path, kind, name, key); err != nil {
		return ident.PrivateKey{}, err
	}
	return key, nil
}

func writeKeyFile(path string, kind KeyKind, name string, key ident.PrivateKey) error {
	seed := key.Seed()
	var b bytes.Buffer
	fmt.Fprintf(&b, "# the %s key of %s: keep it secret\n", kind, name)
	fmt.Fprintf(&b, "# public: %s\n", key.Public())
	fmt.Fprintf(&b, "name: %s\n", name)
	fmt.Fprintf(&b, "%s: %s %s\n", keyFilePrefix, kind, base64.RawStdEncoding.EncodeToString(seed[:]))
	write := atomicfile.WriteOwned
	if kind == OperatorKey {
		write = atomicfile.WriteFile // it is a person's, whatever folder it is in
	}
	if err := atomicfile.MkdirOwned(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("write key: %w", err)
	}
	if err := write(path, b.Bytes(), 0o600); err != nil {
		return fmt.Errorf("write key %s: %w", path, err)
	}
	return nil
}

// ValidName keeps a name on its line.
func ValidName(name string) bool {
	return name != "" && len(name) <= ledger.MaxName && Printable(name)
}

// Printable reports whether a text stays on its line and draws nothing.
func Printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

// ReadKeyFile reads a key of one kind and the name that stands beside it. A file
// that others can read is refused, but for one on a disk that knows no modes.
// A node's saved keys serve as the file of its operator's key.
func ReadKeyFile(path string, kind KeyKind) (ident.PrivateKey, string, error) {
	if kind == OperatorKey && IsSavedFile(path) {
		s, err := ReadSaved(path)
		return s.Operator, s.Cert.Name, err
	}
	if err := checkGuard(path); errors.Is(err, ErrKeyMode) {
		return ident.PrivateKey{}, "", fmt.Errorf("read key %s: %w", path, err)
	} else if err != nil {
		return ident.PrivateKey{}, "", fmt.Errorf("read key: %w", err)
	}
	text, err := nodeconfig.ReadFile(path, keyFileLimit)
	if err != nil {
		return ident.PrivateKey{}, "", fmt.Errorf("read key: %w", err)
	}
	key, name, err := parseKeyFile(typed.Letter(text), kind)
	if err != nil {
		return ident.PrivateKey{}, "", fmt.Errorf("read key %s: %w", path, err)
	}
	return key, name, nil
}

func checkGuard(path string) error {
	guard, mode, err := keyfile.Of(path)
	if err == nil && guard == keyfile.Exposed {
		return fmt.Errorf("%w (mode %o; want 600)", ErrKeyMode, mode)
	}
	return err
}

func parseKeyFile(text string, kind KeyKind) (key ident.PrivateKey, name string, err error) {
	for line := range strings.Lines(text) {
		field, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		value = strings.TrimSpace(value)
		switch field {
		case "name":
			name = value
		case keyFilePrefix:
			if !key.IsZero() {
				return key, "", fmt.Errorf("%w: it holds two keys", ErrKeyFile)
			}
			of, secret, _ := strings.Cut(value, " ")
			if KeyKind(of) != kind {
				return key, "", fmt.Errorf("%w: it holds a key of kind %q, not %q", ErrKeyFile, of, kind)
			}
			seed, err := base64.RawStdEncoding.Strict().DecodeString(strings.TrimSpace(secret))
			if err != nil || len(seed) != ident.SeedSize {
				return key, "", ErrKeyFile
			}
			key = ident.NewPrivateKey([ident.SeedSize]byte(seed))
		}
	}
	if key.IsZero() {
		return key, "", ErrKeyFile
	}
	return key, name, nil
}
