package access

import (
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/vault"
)

// OwnerOf reads the owner's key from a file with the words; the zero key without one.
func OwnerOf(a *cli.App, s *vault.Session, phrase string) (ident.PrivateKey, error) {
	if phrase == "" {
		return ident.PrivateKey{}, nil
	}
	kit, err := a.ReadKit(phrase)
	if err != nil {
		return ident.PrivateKey{}, err
	}
	if err := s.Replica.CheckWords(kit.Entropy); err != nil {
		return ident.PrivateKey{}, err
	}
	return kit.Entropy.OwnerKey(), nil
}

// KeyFlags are how somebody says who they are: a guardian with a key file, or the owner
// with the words.
type KeyFlags struct{ key, phrase string }

func (f *KeyFlags) Add(c *cobra.Command) {
	c.Flags().StringVar(&f.key, "key", "", "the guardian's key file")
	c.Flags().StringVar(&f.phrase, "phrase-file", "", "act as the owner: file with the kit or the 24 words; - for standard input")
}

// KeyOf reads the key; the zero key stands for this device.
func KeyOf(a *cli.App, s *vault.Session, f KeyFlags) (ident.PrivateKey, error) {
	if f.key != "" && f.phrase != "" {
		return ident.PrivateKey{}, exit.Usagef("--key cannot be used with --phrase-file")
	}
	if f.key == "" {
		return OwnerOf(a, s, f.phrase)
	}
	g, err := a.GuardianKey(f.key)
	return g.Approval, err
}
