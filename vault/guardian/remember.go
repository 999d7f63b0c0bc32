package guardian

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/typed"
)

// ErrCrowded says that a key file has no room for the place of one more vault.
var ErrCrowded = errors.New("the key file cannot list any more vaults")

// Places returns the vaults that a guardian's key file names, with addresses: lines that
// Remember has written. What is damaged is left out, since the key is good without it.
func Places(text []byte) []Place {
	var out []Place
	for _, f := range typed.Fields(typed.Letter(text), append(PlaceKeys(), "name", "secret")...) {
		if f.Key == "vault" {
			out = append(out, Place{})
		}
		if len(out) > 0 {
			_ = out[len(out)-1].Read(f)
		}
	}
	return slices.DeleteFunc(out, func(p Place) bool { return !p.Vault.Defined() })
}

// Remember has a guardian's key file name a vault and addresses, in place of what it says
// of that vault, so that the file alone is enough to help with a recovery. Everything else
// in the file stays. It returns when that survives a crash; if it fails, the file is as it
// was.
func Remember(path string, place Place) error {
	path, err := linkguard.EvalSymlinks(path)
	if err != nil {
		return fmt.Errorf("write guardian's key: %w", err)
	}
	old, err := typed.ReadFile(path, shareLimit)
	if err != nil {
		return fmt.Errorf("write guardian's key: %w", err)
	}
	text, err := remembering(old, place)
	if err == nil && text != string(old) {
		err = atomicfile.WriteFile(path, []byte(text), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write guardian's key %s: %w", path, err)
	}
	return nil
}

// remembering returns the text of a key file that names a place, too. A reader may take
// at most keyLimit bytes: each vault keeps as many addresses as there is room for.
func remembering(old []byte, place Place) (string, error) {
	key, err := ParseKey(old)
	if err != nil {
		return "", err
	}
	places := slices.DeleteFunc(Places(old), func(p Place) bool { return p.Vault == place.Vault })
	places = append(places, place)
	head := withoutPlaces(typed.Letter(old))
	for most := 8; most > 0; most-- {
		var b strings.Builder
		b.WriteString(head)
		for _, p := range places {
			p.Bootstrap = p.Bootstrap[:min(len(p.Bootstrap), most)]
			b.WriteString("\n" + p.Text())
		}
		if b.Len() > keyLimit {
			continue
		}
		if again, err := ParseKey([]byte(b.String())); err != nil || again.Public() != key.Public() {
			return "", fmt.Errorf("%w: its text cannot be completed", ErrKeyFile)
		}
		return b.String(), nil
	}
	return "", ErrCrowded
}

// withoutPlaces returns the text of a key file without the lines of places.
func withoutPlaces(text string) string {
	drop := map[int]bool{}
	for _, f := range typed.Fields(text, PlaceKeys()...) {
		drop[f.Line] = true
	}
	var b strings.Builder
	for n, line := range typed.Lines(text) {
		if !drop[n] {
			b.WriteString(line + "\n")
		}
	}
	return strings.TrimRight(b.String(), "\n") + "\n"
}
