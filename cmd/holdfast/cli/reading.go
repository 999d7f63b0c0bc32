package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"
	"time"
	"unicode"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/lazy"
	"holdfast/internal/remedy"
	"holdfast/internal/system/keyfile"
	"holdfast/internal/typed"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/recovery/keptkit"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// maxList limits what is read of a list of addresses or keys.
const maxList = 1 << 20

const addressForm = "/ip4/192.0.2.1/tcp/4710/p2p/12D3Koo..."

// addressLike is what a warning may repeat of a file. Any other text may be the words, a share or a key.
var addressLike = lazy.Regexp(`/(ip[46]|dns[46]?|tcp|p2p)/|^[\w-]+\.[\w.-]+:\d+$`)

// Addresses reads --bootstrap: multiaddrs, the line of holdfast node address, or files with these.
func (a *App) Addresses(given []string) ([]string, error) {
	var out []string
	for _, g := range given {
		plain := typed.Plain(g)
		if plain == "" {
			continue // behind a comma at the end
		}
		if line, is, err := addressLine([]byte(plain)); is {
			if out = append(out, line...); err != nil {
				return nil, err
			}
			continue
		}
		if !strings.HasPrefix(plain, "/ip") && !strings.HasPrefix(plain, "/dns") {
			more, err := a.ReadAddresses(g)
			if err != nil {
				return nil, err
			}
			out = append(out, more...)
			continue
		}
		for _, addr := range strings.Fields(plain) {
			if p2p.CheckAddress(addr) != nil {
				incomplete := fmt.Errorf("%w: %q is not a complete node address, such as %s", p2p.ErrConfig, addr, addressForm)
				return nil, exit.InFlag("bootstrap", incomplete)
			}
			out = append(out, addr)
		}
	}
	return p2p.Portable(out), nil // they may end in a profile or a kit
}

// addressLine reads the line of holdfast node address, and reports whether a text holds or begins with a line of any kind.
func addressLine(text []byte) (addrs []string, is bool, err error) {
	e, err := invitation.Open(text)
	if err != nil && !strings.HasPrefix(strings.ToLower(string(text)), "hfinv1") {
		return nil, false, nil
	}
	if err == nil {
		addrs, err = e.Address()
	}
	if err != nil {
		return nil, true, exit.BadValue("bootstrap", err)
	}
	return addrs, true, nil
}

// hostPort matches HOST:PORT, which names no node key.
var hostPort = lazy.Regexp(`^([\pL\d.-]+|\[[\da-fA-F:.]+\]):\d{1,5}$`)

// ReadAddresses reads a file with an address a line, or a kit. A damaged one is named, and
// the others are taken.
func (a *App) ReadAddresses(path string) ([]string, error) {
	p, err := typed.ReadFile(path, maxList)
	if err != nil && hostPort().MatchString(path) {
		return nil, exit.BadValue("bootstrap", fmt.Errorf("%q lacks the node's key, without which any machine could answer in its place; give a whole address, such as %s, which holdfast node status prints on that node", path, addressForm))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, exit.BadValue("bootstrap", fmt.Errorf("%q is neither an address, such as %s, nor a file", path, addressForm))
	}
	if err != nil {
		return nil, exit.BadValue("bootstrap", err)
	}
	if line, is, err := addressLine(p); is {
		return line, err
	}
	var out []string
	named := 0 // the last line whose text was withheld
	for n, addr := range listedAddresses(typed.Scanned(typed.Letter(p))) {
		switch {
		case p2p.CheckAddress(addr) == nil:
			out = append(out, addr)
		case addressLike().MatchString(addr):
			a.Warn("--bootstrap: %s: line %d: %.120q is not a complete node address, such as %s", path, n, addr, addressForm)
		case n != named:
			named = n
			a.Warn("--bootstrap: %s: line %d has text that is not a complete node address, such as %s", path, n, addressForm)
		}
	}
	if len(out) == 0 {
		return nil, exit.BadValue("bootstrap", fmt.Errorf("%s contains no node address, such as %s", path, addressForm))
	}
	return out, nil
}

// listedAddresses returns what stands for an address, with its line.
func listedAddresses(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		if kit := typed.Fields(text, "bootstrap"); len(kit) > 0 {
			for _, f := range kit {
				if addr, _ := f.Unwrap(typed.IsAddress); !yield(f.Line, addr) {
					return
				}
			}
			return
		}
		for n, line := range typed.Lines(text) {
			for _, addr := range words(line) {
				if !yield(n, addr) {
					return
				}
			}
		}
	}
}

// words are the parts of a line before a comment, with spaces or commas between.
func words(line string) []string {
	line, _, _ = strings.Cut(line, "#")
	return strings.FieldsFunc(typed.Plain(line), func(r rune) bool { return strings.ContainsRune(" \t,;", r) })
}

// ReadOperators reads public keys, one a line or more; what stands beside them is a comment.
// A list that names nobody would limit nothing, and is refused.
func ReadOperators(path string) ([]ident.PublicKey, error) {
	p, err := typed.ReadFile(path, maxList)
	if err != nil {
		return nil, exit.BadValue("operators", err)
	}
	var out []ident.PublicKey
	for n, line := range typed.Lines(typed.Letter(p)) {
		for i, word := range words(line) {
			key, err := ident.ParsePublicKey(word)
			if err != nil && (i == 0 || strings.HasPrefix(word, "z6Mk")) {
				shown := 80
				if !strings.HasPrefix(word, "z6Mk") {
					shown = 16 // it may be a share
				}
				return nil, exit.BadValue("operators", fmt.Errorf("%s: line %d: %.*q is not an operator's public key, such as z6Mk... (holdfast vault show and node status print them)", path, n, shown, word))
			}
			if err == nil && !slices.Contains(out, key) {
				out = append(out, key)
			}
		}
	}
	if len(out) == 0 {
		return nil, exit.BadValue("operators", fmt.Errorf("%s names no operator: write one public key per line, or leave the flag out", path))
	}
	return out, nil
}

// ParseUntil reads an end in time, and not one that is past. Nothing is no end.
func ParseUntil(s string, now time.Time) (time.Time, error) {
	if s == "" {
		return time.Time{}, nil
	}
	until, err := typed.ParseMoment(s, now)
	if err != nil {
		return until, exit.BadValue("until", err)
	}
	if !until.After(now) {
		return until, exit.BadValue("until", fmt.Errorf("%s is in the past", s))
	}
	return until, nil
}

// ParseLife reads --expires: a duration, or an end in time, which is as long from now.
func ParseLife(s string, now time.Time) (time.Duration, error) {
	end, err := typed.ParseMoment(s, now)
	switch {
	case err != nil:
		return 0, exit.BadValue("expires", err)
	case end.Before(now):
		return 0, exit.BadValue("expires", fmt.Errorf("%s is in the past", s))
	}
	return end.Sub(now), nil
}

// ParseQuota reads how much a vault or a device may store. A number without a unit that is
// less than any node has is one whose unit was forgotten.
func ParseQuota(s string) (int64, error) {
	n, err := ParseSize(s)
	if err != nil {
		return 0, exit.BadValue("quota", err)
	}
	if n > 0 && n < nodeconfig.MinCapacity && !strings.ContainsFunc(s, unicode.IsLetter) {
		return 0, exit.BadValue("quota", fmt.Errorf("%s is in bytes, and less than a node can use: write a unit, such as %sGB", s, strings.TrimSpace(s)))
	}
	return n, nil
}

var errNoKit = errors.New("--phrase-file is needed: a file with the kit or the 24 words, or - for standard input")

func hintKitLost() remedy.Remedy {
	return remedy.Stepf("give the file of the kit; if the kit is lost, %v carries everything into a new vault with a new kit", remedy.Command{"vault", "move"})
}

// ReadKit reads a kit or words from a file; - is standard input.
func (a *App) ReadKit(path string) (kit local.Kit, _ error) {
	defer func() { a.Hints.NoteKit(kit) }()
	if path == "" {
		return local.Kit{}, exit.WithRemedy(errNoKit, exit.Usage, hintKitLost())
	}
	if path == "-" && a.CanAsk() {
		return a.askKit()
	}
	if path == "-" {
		return local.ReadKit(a.In)
	}
	f, err := os.Open(path)
	if errors.Is(err, os.ErrPermission) { // as in a container, whose user does not own a mounted file
		return local.Kit{}, exit.WithHint(err, exit.Usage, "let this user read the file, or give it on standard input: --phrase-file - < KIT")
	}
	if err != nil {
		return local.Kit{}, exit.WithRemedy(err, exit.Usage, hintKitLost())
	}
	defer f.Close()
	kit, err = local.ReadKit(f)
	if err == nil {
		a.NoteKitFiles(path)
	}
	return kit, err
}

// WarnModeless says that others who use this machine could read a key.
func (a *App) WarnModeless(path string) {
	if guard, _, err := keyfile.Of(path); err == nil && guard == keyfile.Modeless {
		a.Warn("%s is on a disk without file permissions, such as a USB stick: while it is mounted, other users of this machine may read the key", path)
	}
}

// OperatorKey reads the key of an operator, and his name.
func (a *App) OperatorKey(path string) (ident.PrivateKey, string, error) {
	key, name, err := identity.ReadKeyFile(path, identity.OperatorKey)
	if err == nil {
		a.WarnModeless(path)
	}
	return key, name, err
}

// GuardianKey reads the key that --key names.
func (a *App) GuardianKey(path string) (guardian.Key, error) {
	if path == "" {
		return guardian.Key{}, exit.Usagef("--key is needed: the file that holdfast guardian init has written")
	}
	key, err := guardian.ReadKey(path)
	if err == nil {
		a.WarnModeless(path)
	}
	return key, exit.Unreadable(err)
}

// ParseSize reads a size as people write it: see typed.Size.
func ParseSize(s string) (int64, error) {
	n, err := typed.ParseSize(s)
	return int64(n), TypedError(err)
}

// TypedError makes a refusal of what was typed one of usage.
func TypedError(err error) error {
	if err == nil {
		return nil
	}
	return exit.Usagef("%v", err)
}

// ParseSpan reads a duration as people write it: see typed.ParseDuration. A lone "m" is
// refused.
func ParseSpan(s string) (time.Duration, error) {
	d, err := typed.ParseDuration(s, typed.Refused)
	return d, TypedError(err)
}

// NoteKitFiles records that the command has written or read a kit in some files, so that backups leave them out.
// Execute calls it again without files, for a command that has only now put a vault on this machine. A machine without
// a vault keeps no trace.
func (a *App) NoteKitFiles(files ...string) {
	if a.outer != nil {
		a.outer.NoteKitFiles(files...)
		return
	}
	a.kitFiles = append(a.kitFiles, files...)
	if len(a.kitFiles) == 0 {
		return
	}
	h, err := Home()
	if err != nil {
		return
	}
	if names, _ := h.Names(); len(names) > 0 {
		_ = keptkit.NoteFiles(h, a.kitFiles...) // otherwise a backup knows only the kit's exact copies
		a.kitFiles = nil
	}
}
