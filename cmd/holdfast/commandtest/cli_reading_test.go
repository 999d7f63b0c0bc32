//go:build slow

package commandtest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"holdfast/cmd/holdfast/backupcmd"
	"holdfast/cmd/holdfast/backupflags"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	_ "holdfast/internal/dev/seeded"
	"holdfast/internal/prose"
	"holdfast/node/identity"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

const (
	oneNode = "/ip4/127.0.0.1/tcp/1/p2p/12D3KooWSPDKq9CqZycPJnL5dRExzdY7rY9tgNQ2ArjxXGUYMo57"
	another = "/dns4/node.example/tcp/2/p2p/12D3KooWFSPCHV4i2Jkm9CkS7Ls1fsgpgGGvye8m5YP5xQjkGVQP"
	oneKey  = "z6MkkBybCjRfRxXiWUDJPbFZjhJQ8DqjSgtfvL9U3Gs42py4"
	twoKey  = "z6Mkszwto1zWzB117UDLFkJfCsVhfpvSRUAQZtFYpvtzVy1D"
)

// saved writes a file, and returns its path.
func saved(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "list")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAddresses(t *testing.T) {
	both := []string{oneNode, another}
	for name, c := range map[string]struct {
		given []string
		warns string
	}{
		"typed":                 {[]string{oneNode, " " + another + " "}, ""},
		"with spaces, a comma":  {[]string{oneNode + " " + another, ""}, ""},
		"a file":                {[]string{saved(t, "\ufeff# ours\r\n"+oneNode+"   # note\r\n\r\n"+another)}, ""},
		"a line":                {[]string{saved(t, oneNode+", "+another)}, ""},
		"a kit":                 {[]string{saved(t, "phrase: x\nbootstrap: "+oneNode+"\nbootstrap:\n"+another+"\n\nOn any machine\n")}, ""},
		"a file, and one typed": {[]string{saved(t, oneNode), another}, ""},
		"one that is damaged":   {[]string{saved(t, oneNode+"\n"+oneNode[:70]+"\n"+another)}, "line 2"},
	} {
		var err bytes.Buffer
		a := &cli.App{Out: &err, Err: &err}
		if got, failed := a.Addresses(c.given); failed != nil || !slices.Equal(got, both) || !strings.Contains(err.String(), c.warns) || c.warns == "" && err.Len() > 0 {
			t.Errorf("%s: %q, %v, %s", name, got, failed, err.String())
		}
	}
	for text, want := range map[string]exit.Kind{
		"127.0.0.1:4710": exit.Usage, "no/such/file": exit.Usage, saved(t, "# none\n"): exit.Usage, oneNode[:70]: exit.Config, "/ip4/127.0.0.1/tcp/1": exit.Config,
	} {
		a := &cli.App{Out: &bytes.Buffer{}, Err: &bytes.Buffer{}}
		if got, err := a.Addresses([]string{text}); err == nil || exit.Explain(err).Exit != want {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}

func TestOperatorsList(t *testing.T) {
	for _, text := range []string{oneKey + " op-1\n" + twoKey, "\ufeff# our choice\r\n" + oneKey + "\r\n" + twoKey + " # the other\r\n", oneKey + ", " + twoKey, oneKey + " Mr Keller's\n" + twoKey + "\n" + oneKey} {
		got, err := cli.ReadOperators(saved(t, text))
		if err != nil || len(got) != 2 || got[0].String() != oneKey || got[1].String() != twoKey {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for text, says := range map[string]string{"": "names no operator", "# all\n#" + oneKey: "names no operator", oneKey + "\nop-2": "line 2", oneKey + " " + twoKey[:30]: "line 1"} {
		if got, err := cli.ReadOperators(saved(t, text)); err == nil || exit.Explain(err).Exit != exit.Usage || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestQuotasAndEnds(t *testing.T) {
	for text, want := range map[string]int64{"500GB": 5e11, "500000000000": 5e11, "60MB": 6e7, "0": 0} {
		if got, err := cli.ParseQuota(text); err != nil || got != want {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
	for _, text := range []string{"500", "1.500GB", "lots"} {
		if got, err := cli.ParseQuota(text); err == nil || exit.Explain(err).Exit != exit.Usage {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	if got, err := cli.ParseUntil("", now); err != nil || !got.IsZero() {
		t.Errorf("no end: %v, %v", got, err)
	}
	for _, text := range []string{"2026-11-30", "0", "6m", "soon"} {
		if got, err := cli.ParseUntil(text, now); err == nil || exit.Explain(err).Exit != exit.Usage {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

// One file often serves as --phrase-file and --bootstrap, and warnings end up in logs and mail.
func TestListsRepeatNoSecret(t *testing.T) {
	phrase := seal.Entropy(sha256.Sum256([]byte("lists"))).Phrase()
	keyPath := filepath.Join(t.TempDir(), "ben.key")
	if _, err := guardian.Init(keyPath, "ben"); err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(keyPath)
	if err != nil {
		t.Fatal(err)
	}
	_, secret, _ := strings.Cut(strings.TrimSpace(string(key)), "secret: ")
	share := guardian.Share{Index: 1, Threshold: 2, Of: 3}.Code()
	lastWord := strconv.Quote(strings.Fields(phrase)[23])
	for name, c := range map[string]struct{ text, hidden string }{
		"words":                 {phrase, lastWord},
		"words and an address":  {phrase + "\n" + oneNode, lastWord},
		"a kit with no address": {"phrase: " + phrase, lastWord},
		"a new guardian's key":  {string(key), secret[20:40]},
		"a share":               {share, share[24:48]},
	} {
		var said bytes.Buffer
		a, path := &cli.App{Out: &said, Err: &said}, saved(t, c.text)
		_, addrErr := a.Addresses([]string{path})
		_, keyErr := cli.ReadOperators(path)
		if text := fmt.Sprint(said.String(), addrErr, keyErr); strings.Contains(text, c.hidden) || !strings.Contains(said.String(), "line 1") {
			t.Errorf("%s: %s", name, text)
		}
	}
}

// --exclude-file kit.txt reads like "exclude this file", and patterns that match nothing are printed.
func TestSecretsAreNoListsOfPaths(t *testing.T) {
	kit, dir := local.Kit{Entropy: sha256.Sum256([]byte("lists"))}, t.TempDir()
	guardianKey, operatorKey := filepath.Join(dir, "ben.key"), filepath.Join(dir, "operator.key")
	if _, err := guardian.Init(guardianKey, "ben"); err != nil {
		t.Fatal(err)
	}
	if _, err := identity.GenerateKeyFile(operatorKey, identity.OperatorKey, "ben"); err != nil {
		t.Fatal(err)
	}
	phrase := kit.Entropy.Phrase()
	for name, path := range map[string]string{
		"a kit":             saved(t, kit.Text()),
		"a damaged kit":     saved(t, strings.Replace(kit.Text(), phrase, phrase+"x", 1)),
		"the words":         saved(t, phrase),
		"a word a line":     saved(t, strings.ReplaceAll(phrase, " ", "\r\n")),
		"a share":           saved(t, guardian.ShareFile{Share: guardian.Share{Index: 1, Threshold: 2, Of: 3}}.Text()),
		"a guardian's key":  guardianKey,
		"an operator's key": operatorKey,
	} {
		_, _, excludeErr := backupflags.Excludes(new(cli.App), backupflags.Settings{ExcludeFiles: []string{path}})
		_, _, pathsErr := backupcmd.PathsFrom(new(cli.App), backupflags.Origin{}, nil, []string{path})
		for _, err := range []error{excludeErr, pathsErr} {
			if err == nil || exit.Explain(err).Exit != exit.Usage || !strings.Contains(err.Error(), "is not a list") {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
	for _, list := range []string{
		"holdfast recovery kit\nsecret\nphrase: one\n*.key\n",
		"/" + strings.ReplaceAll(phrase, " ", "\n/"),
		strings.Repeat("abandon\n", 23) + "art\n", // its checksum fits
	} {
		if _, err := backupflags.ReadList(new(cli.App), backupflags.Origin{}, saved(t, list), backupflags.PathLimits()); err != nil {
			t.Errorf("%q: %v", list, err)
		}
	}
}

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "1": 1, "4096": 4096, "1b": 1, "1k": 1024, "1K": 1024, "1kb": 1000, "1KiB": 1024, "500GB": 500_000_000_000, "500 GB": 500_000_000_000,
		"32MiB": 32 << 20, "32m": 32 << 20, "1.5GiB": 3 << 29, " 2TiB ": 2 << 40, "8tb": 8e12, "1pib": 1 << 50, "1PB": 1e15, "1g": 1 << 30, "1t": 1 << 40,
	} {
		if got, err := cli.ParseSize(text); err != nil || got != want {
			t.Errorf("%q: %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "lots", "GB", "-1", "1xb", "nan", "inf", "9223372036854775807", "10000pib", "1 2", "1,500GB"} {
		if got, err := cli.ParseSize(text); err == nil || exit.Explain(err).Exit != exit.Usage {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
}

func TestFormatSize(t *testing.T) {
	for n, want := range map[int64]string{
		0: "0 B", 1023: "1023 B", 1024: "1.00 KiB", 10239: "10.0 KiB", 102400: "100 KiB", 1<<20 - 1: "1.00 MiB", 1 << 20: "1.00 MiB",
		477 << 20: "477 MiB", 20 << 30: "20.0 GiB", math.MaxInt64: "8.00 EiB",
	} {
		if got := prose.FormatSize(n); got != want {
			t.Errorf("%d: %s; want %s", n, got, want)
		}
	}
}

// Law: what is printed is read back as nearly the same size.
func TestSizesComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64Range(0, 1<<55).Draw(t, "n")
		got, err := cli.ParseSize(prose.FormatSize(n))
		if err != nil || math.Abs(float64(got-n)) > 0.006*float64(n) {
			t.Fatalf("%d -> %s -> %d, %v", n, prose.FormatSize(n), got, err)
		}
	})
}

func TestSpans(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{
		"30d": 30 * day, "12h": 12 * time.Hour, "2w": 14 * day, "1y": 365 * day, "90s": 90 * time.Second, "1h30m": 90 * time.Minute, "1.5D": 36 * time.Hour, "0": 0,
	} {
		if got, err := cli.ParseSpan(text); err != nil || got != want {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "d", "-1d", "-5s", "30", "1x", "1000000y", "nand"} {
		if got, err := cli.ParseSpan(text); err == nil || exit.Explain(err).Exit != exit.Usage {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
	for d, want := range map[time.Duration]string{
		5 * time.Millisecond: "5 ms", 1500 * time.Millisecond: "1.5s", 90 * time.Second: "1m30s", 25 * time.Hour: "25h00m", 72 * time.Hour: "3d",
	} {
		if got := prose.FormatSpan(d); got != want {
			t.Errorf("%v: %s; want %s", d, got, want)
		}
	}
}
