//go:build slow

package movetest

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/alone"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/virtualnet"
	"holdfast/snapshot"
	"holdfast/testnet/stories/streettest"
)

func TestMain(m *testing.M) {
	effort.InMemory()
	os.Exit(m.Run())
}

func line() virtualnet.Line {
	return virtualnet.Line{Up: 10 * virtualnet.Mbit, Down: 50 * virtualnet.Mbit, Delay: 10 * time.Millisecond}
}

// story is five shops, of which the third backs up from a machine that has no node.
type story struct {
	*streettest.Street
	shops  []*streettest.Shop
	owner  *streettest.Shop
	folder string
	random *rand.ChaCha8
	saved  [][]byte // the file orders of each acknowledged backup
	heldAt string   // the time of the buckets' held state
}

func play(t *testing.T, seed uint64, offer string, tell func(*story)) {
	alone.Run(t, func() {
		t.Chdir(t.TempDir()) // a job changes the folder
		streettest.Play(t, seed, func(street *streettest.Street) {
			s := &story{Street: street, random: rand.NewChaCha8([32]byte{byte(seed)})}
			s.shops, s.owner = s.Found(offer, slices.Repeat([]virtualnet.Line{line()}, 5)...), s.Add(line())
			s.CopyTree(s.shops[2].Path("home"), s.owner.Path("home"))
			s.folder = s.owner.Path("shop")
			s.Must(os.Mkdir(s.folder, 0o700))
			tell(s)
		})
	})
}

func (s *story) noise(size int) []byte {
	p := make([]byte, size)
	_, _ = s.random.Read(p)
	return p
}

func (s *story) write(name string, size int) []byte {
	p := s.noise(size)
	s.Must(os.MkdirAll(filepath.Dir(s.folder+"/"+name), 0o700))
	s.Must(os.WriteFile(s.folder+"/"+name, p, 0o600))
	return p
}

// nights makes the vault, and backs up new orders so many times.
func (s *story) nights(n, size int, paths ...string) {
	if len(paths) == 0 {
		paths = []string{s.folder}
	}
	s.saved = append(s.saved, s.write("orders", size))
	s.owner.Run(slices.Concat([]string{"setup"}, paths, []string{"--yes", "--no-schedule", "--no-dumps", "--kit", s.owner.Path("kit.txt")})...)
	for range n - 1 {
		s.night(size)
	}
}

func (s *story) night(size int) streettest.Result {
	time.Sleep(time.Minute)
	s.saved = append(s.saved, s.write("orders", size))
	return s.owner.Run("run")
}

// rest turns the nodes off meanwhile, since idle ones cost CPU time.
func (s *story) rest(d time.Duration) {
	for _, shop := range s.shops {
		shop.PowerOff()
	}
	time.Sleep(d)
	for _, shop := range s.shops {
		shop.PowerOn()
	}
	time.Sleep(2 * time.Minute)
}

func (s *story) loseTwo() {
	s.shops[0].PowerOff()
	s.shops[1].PowerOff()
}

// expect types a command, and wants an exit code and some patterns in its output. A pattern after ! must be absent.
func (s *story) expect(who *streettest.Shop, code int, args []string, patterns ...string) string {
	s.Helper()
	r := who.Try(s.Context(), args...)
	text := r.Out + r.Err
	if s.Logf("%q\n%s", args, text); r.Code != code {
		s.Fatalf("%q exits with %d, want %d", args, r.Code, code)
	}
	for _, pattern := range patterns {
		pattern, absent := strings.CutPrefix(pattern, "!")
		if regexp.MustCompile(pattern).MatchString(text) == absent {
			s.Fatalf("%q: the pattern %q is absent: %v, want %v", args, pattern, !absent, absent)
		}
	}
	return text
}

func words(line string, more ...string) []string { return append(strings.Fields(line), more...) }

// printed returns the arguments of the last command in a text that begins with some words.
func (s *story) printed(text, start string) []string {
	s.Helper()
	all := regexp.MustCompile("holdfast ("+start+"[^;\n]*)").FindAllStringSubmatch(text, -1)
	if all == nil {
		s.Fatalf("no command %q in:\n%s", start, text)
	}
	return strings.Fields(all[len(all)-1][1])
}

func (s *story) orders(who *streettest.Shop, ref string, flags ...string) []byte {
	s.Helper()
	return []byte(who.Run(append([]string{"dump", ref, snapshot.PathIn(s.folder + "/orders")}, flags...)...).Out)
}

func (s *story) wantLatest(who *streettest.Shop, want []byte, flags ...string) {
	s.Helper()
	latest := who.Try(s.Context(), append([]string{"dump", "latest", snapshot.PathIn(s.folder + "/orders")}, flags...)...)
	got := []byte(latest.Out)
	// Some stories shrink their files, and accept no loss. The snapshot then has to be named.
	if afterLoss := regexp.MustCompile(`snapshot (\w{8}) was made after a sudden loss`).FindStringSubmatch(latest.Err); afterLoss != nil {
		got = s.orders(who, afterLoss[1], flags...)
	} else if latest.Code != 0 {
		s.Fatalf("latest cannot be dumped: %s", latest.Err)
	}
	if !bytes.Equal(got, want) {
		s.Fatal("latest is not tonight's snapshot")
	}
}

// wantAllSaved checks that the vault in use has every acknowledged backup.
func (s *story) wantAllSaved(who *streettest.Shop) {
	s.Helper()
	has := map[string]bool{}
	for _, id := range regexp.MustCompile(`(?m)^[0-9a-f]{8}`).FindAllString(who.Run("snapshots").Out, -1) {
		if r := who.Try(s.Context(), "dump", id, snapshot.PathIn(s.folder+"/orders")); r.Code == 0 { // a checkpoint may lack it
			has[r.Out] = true
		}
	}
	for i, want := range s.saved {
		if !has[string(want)] {
			s.Errorf("acknowledged backup %d of %d is lost", i+1, len(s.saved))
		}
	}
}

func (s *story) writeMany(folder string) {
	for i := range 30 {
		s.write(fmt.Sprint(folder, "/", i), 1000+i)
	}
}
