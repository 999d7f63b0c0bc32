//go:build slow

package paper

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/language"
	"holdfast/internal/typed"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

const hostile = "<script>`x`{of}\u202e/../"

// largest is a kit with the longest names and as many addresses as a kit holds, two for each node.
func largest(t *testing.T) (local.Kit, People) {
	t.Helper()
	k := local.Kit{Entropy: seal.Entropy{1, 2, 3}, Vault: ident.Signed{Object: []byte("charter")}.CID(), Network: strings.Repeat("n", 64), Name: strings.Repeat("W", 64)}
	for i := range guardian.MaxAddrs {
		k.Bootstrap = append(k.Bootstrap, fmt.Sprintf("/dns4/node-%d.backup.example.org/tcp/4710/p2p/12D3KooW%s%c%c", i, strings.Repeat("x", 42), 'a'+i/16, 'a'+i/2%8))
	}
	p := People{Threshold: 5}
	for i := range 20 {
		name := fmt.Sprintf("%02d %s", i, strings.Repeat("Long Name ", 6))
		p.Operators = append(p.Operators, name)
		p.Guardians = append(p.Guardians, Guardian{name, ident.NewPrivateKey([32]byte{byte(i)}).Public()})
	}
	p.Operators[0], p.Guardians[0].Name = hostile, hostile
	return k, p
}

func english(t *testing.T) Language {
	t.Helper()
	l, err := LoadLanguage("EN")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestPageIsReadAsTheKit(t *testing.T) {
	k, p := largest(t)
	page, err := english(t).KitPage(k, p)
	if err != nil {
		t.Fatal(err)
	}
	saved := strings.NewReplacer(" hidden>", ` hidden="">`, "\n", "\r\n").Replace(string(page)) + strings.Repeat(" ", 100<<10)
	for _, text := range []string{string(page), saved} {
		if got, err := local.ReadKit(strings.NewReader(text)); err != nil || !reflect.DeepEqual(got, k) {
			t.Errorf("the page is read as another kit: %v", err)
		}
	}
	var shown []string
	for _, m := range regexp.MustCompile(`<li>([a-z]+)</li>`).FindAllSubmatch(page, -1) {
		shown = append(shown, string(m[1]))
	}
	if strings.Join(shown, " ") != k.Entropy.Phrase() {
		t.Error("the printed words are not the phrase")
	}
}

func TestFilesArePrivateAndInert(t *testing.T) {
	k, p := largest(t)
	l, page := english(t), filepath.Join(t.TempDir(), "kit.html")
	card, err := l.WriteCard(page, k, p, 0)
	if err := errors.Join(err, l.WriteKit(page, k, p)); err != nil || filepath.Dir(card) != filepath.Dir(page) {
		t.Fatal(card, err)
	}
	for _, path := range []string{page, card} {
		content, _ := os.ReadFile(path)
		if active := regexp.MustCompile("<script|src=|href=|url\\(|\u202e|<nil>|&lt;nil").Find(content); active != nil || !bytes.Contains(content, []byte("&lt;script&gt;`x`{of}")) {
			t.Errorf("%s has %q, or lacks the guardian's name", path, active)
		}
		if info, err := os.Stat(path); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", path, info, err)
		}
	}
	if err := l.WriteKit(page, local.Kit{Vault: k.Vault}, p); !errors.Is(err, local.ErrFileExists) {
		t.Errorf("a second page at the same path: %v", err)
	}
	if _, err := guardian.ReadContribution(card); !errors.Is(err, typed.ErrCard) {
		t.Errorf("a card as a share: %v", err)
	}
}

// An independent decoder reads the codes as they are drawn on the page.
func TestCodesDecode(t *testing.T) {
	effort.Slow(t)
	if _, err := exec.LookPath("zbarimg"); err != nil {
		t.Skip("needs zbarimg, of the package zbar-tools")
	}
	k, p := largest(t)
	page, err := english(t).KitPage(k, p)
	if err != nil {
		t.Fatal(err)
	}
	coded := k
	coded.Bootstrap = k.Bootstrap[:4]
	codes := regexp.MustCompile(`viewBox="0 0 (\d+).*? d="([^"]+)"`).FindAllStringSubmatch(string(page), -1)
	for i, want := range []local.Kit{{Entropy: k.Entropy}, coded} {
		zbar := exec.Command("zbarimg", "--raw", "--quiet", "--nodbus", draw(t, codes[i][1], codes[i][2]))
		text, err := zbar.Output()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := local.ReadKit(bytes.NewReader(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("code %d is read as another kit: %v", i, err)
		}
	}
}

// draw writes the picture of a code's path, and returns the file's name.
func draw(t *testing.T, size, path string) string {
	t.Helper()
	const scale = 3
	number := func(s string) int { n, _ := strconv.Atoi(s); return n * scale }
	picture := image.NewGray(image.Rect(0, 0, number(size), number(size)))
	copy(picture.Pix, bytes.Repeat([]byte{255}, len(picture.Pix)))
	var x, y int
	for _, m := range regexp.MustCompile(`M(\d+) (\d+)\.5|m(\d+) 0h(\d+)`).FindAllStringSubmatch(path, -1) {
		if m[1] != "" {
			x, y = number(m[1]), number(m[2])
			continue
		}
		x += number(m[3])
		for row := range scale {
			clear(picture.Pix[picture.PixOffset(x, y+row):][:number(m[4])])
		}
		x += number(m[4])
	}
	var b bytes.Buffer
	file := filepath.Join(t.TempDir(), "code.png")
	if err := errors.Join(png.Encode(&b, picture), os.WriteFile(file, b.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}

// Every language has the sentences of English, with the same commands and values in each.
func TestLanguagesAreComplete(t *testing.T) {
	if err := language.Check(languageFiles); err != nil || len(english(t).Steps["kit"]) != 10 {
		t.Errorf("the languages differ, or the kit lacks steps: %v", err)
	}
	if _, err := LoadLanguage("../pages/kit"); !errors.Is(err, ErrLanguage) {
		t.Errorf("an unknown language: %v", err)
	}
}

func TestPagePath(t *testing.T) {
	for kit, want := range map[string]string{"a/kit.txt": "a/kit.html", "KIT.TXT": "KIT.html", "kit": "kit.html", "kit.html": "kit.html.html", "kit.2026": "kit.2026.html"} {
		if got := PagePath(kit); got != want {
			t.Errorf("%s: %s, want %s", kit, got, want)
		}
	}
}
