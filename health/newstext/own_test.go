//go:build slow

package newstext

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"holdfast/health/situation"
	_ "holdfast/internal/dev/seeded"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
	"holdfast/vault/news"
)

var networkWord = regexp.MustCompile(`(?i)\b(seats?|operators?|members?|charters?|quorum|certificates?|certified|lanes?|segments?|shards?|nodes?|ledger)\b`)

func keyOf(i byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{i}).Public() }

func storeCharter() ledger.Charter {
	ch := ledger.Charter{Number: 1, Owner: keyOf(9), Trash: 30 * 86400}
	for i := range byte(seats.Count) {
		zone := seats.Zone{Machine: "3fa2b1c9", Disk: int(i%2) + 1}
		ch.Members = append(ch.Members, ledger.Member{Name: seats.Seat{Number: int(i) + 1}.Name(), Operator: keyOf(i + 1), Node: keyOf(i + 11), Zone: zone.String()})
	}
	slices.SortFunc(ch.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	return ch
}

// story is the unread news of a store, and what a command on this machine has made of them.
type story struct {
	list  []news.News
	own   []string
	shows map[string]string // by ID, what the line of a weakened rule must say
}

func (s *story) maybeOwn(t *rapid.T, id string) {
	if rapid.Bool().Draw(t, "own") {
		s.own = append(s.own, id)
	}
}

func (s *story) addCharter(t *rapid.T, before ledger.Charter) ledger.Charter {
	after := before
	after.Number, after.Members = before.Number+1, slices.Clone(before.Members)
	id := fmt.Sprint("charter-", after.Number)
	if rapid.Bool().Draw(t, "moves") {
		after.Members[1].Zone = seats.Zone{Machine: "3fa2b1c9", Disk: int(after.Number) + 2}.String()
	}
	switch rapid.IntRange(0, 3).Draw(t, "weakens") {
	case 1:
		after.Trash, s.shows[id] = before.Trash-86400, "trash "
	case 2: // a thief's machine poses as a seat
		after.Members[2].Node, s.shows[id] = keyOf(byte(100+after.Number)), "has another node"
	}
	s.list = append(s.list, news.News{ID: id, Kind: news.NewsCharter, Before: before, Charter: after})
	s.maybeOwn(t, id)
	return after
}

// addDeletion lets either key sign, since a thief may have both.
func (s *story) addDeletion(t *rapid.T, ch ledger.Charter, number int) {
	key := ident.NewPrivateKey([32]byte{rapid.ByteRange(9, 10).Draw(t, "signer")})
	signed, err := ledger.SignRequest(key, ledger.Request{
		Vault: ident.SumDagCBOR(nil), Charter: ident.SumDagCBOR(nil), Kind: ledger.RequestRelease, By: key.Public(), Clock: int64(number + 1),
		Targets: []ident.CID{ident.SumDagCBOR([]byte{byte(number)})},
	})
	if err != nil {
		t.Fatal(err)
	}
	request, err := ledger.VerifyRequest(signed, ident.SumDagCBOR(nil))
	if err != nil {
		t.Fatal(err)
	}
	k := &requests.Case{Request: request, State: ledger.StateCooling}
	if rapid.Bool().Draw(t, "carried out") {
		k.State, k.Releases = ledger.StateCertified, []ident.CID{signed.CID()}
	}
	kinds := []news.NewsKind{news.NewsRequest, news.NewsRelease, news.NewsLastLook, news.NewsVeto, news.NewsUndone, news.NewsVoid}
	for i, kind := range rapid.SliceOfN(rapid.SampledFrom(kinds), 1, 5).Draw(t, "events") {
		isOpen := slices.Index(kinds, kind) < 3 && rapid.Bool().Draw(t, "open")
		until := time.Unix(rapid.Int64Range(1, 3).Draw(t, "until"), 0)
		s.list = append(s.list, news.News{ID: fmt.Sprint(k.ID(), "/", i), Kind: kind, Case: k, Charter: ch, Open: isOpen, Until: until})
	}
	s.maybeOwn(t, k.ID())
}

func TestShortNewsHideNothing(t *testing.T) {
	home := local.Home{Dir: t.TempDir()}
	if err := os.MkdirAll(home.VaultDir("shop"), 0o700); err != nil {
		t.Fatal(err)
	}
	store := situation.Store{Alone: true, Folders: []situation.Folder{{Path: "/a"}, {Path: "/c"}}}
	rapid.Check(t, func(t *rapid.T) {
		s, ch := story{shows: map[string]string{}}, storeCharter()
		for range rapid.IntRange(0, 4).Draw(t, "charters") {
			ch = s.addCharter(t, ch)
		}
		for number := range rapid.IntRange(0, 4).Draw(t, "deletions") {
			s.addDeletion(t, ch, number)
		}
		s.list = rapid.Permutation(s.list).Draw(t, "order")
		if err := os.WriteFile(statefile.Recorded.In(home.VaultDir("shop")).Path, []byte(strings.Join(s.own, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		voice := Voice{Store: store, Own: local.LoadRecorded(home.VaultDir("shop"))}
		lines := voice.Lines(s.list)
		for _, n := range s.list {
			s.check(t, n, lines, Voice{Store: store}.Text(n).String())
		}
		for i, line := range (Voice{}).Lines(s.list) {
			if line.ID != s.list[i].ID || line.Text.String() != NewsText(s.list[i]) {
				t.Fatalf("a pipe gets %q for %s", line.Text, s.list[i].ID)
			}
		}
	})
}

// check holds the invariant for one event. Full is what another machine of the store reads.
func (s story) check(t *rapid.T, n news.News, lines []Line, full string) {
	id := n.ID
	if n.Case != nil {
		id = n.Case.ID()
	}
	isOthersAct := slices.Contains([]news.NewsKind{news.NewsVeto, news.NewsUndone, news.NewsVoid}, n.Kind)
	isOwn := slices.Contains(s.own, id) && !isOthersAct
	has := func(is func(Line) bool) bool { return slices.ContainsFunc(lines, is) }
	ofCase := func(l Line) bool { return l.Case == n.Case }
	switch {
	case !isOwn && !has(func(l Line) bool { return l.ID == n.ID && l.Text.String() == full && !l.IsOwn }):
		t.Fatalf("%s is not this machine's own, and lacks its full line", n.ID)
	case n.Case != nil && !has(ofCase):
		t.Fatalf("the deletion %s has no line", n.ID)
	case n.Open && !has(func(l Line) bool { return ofCase(l) && l.Open && strings.Contains(l.Text.String(), "holdfast ") }):
		t.Fatalf("no line says how to stop %s", n.ID)
	case s.shows[id] != "" && !has(func(l Line) bool { return l.ID == id && strings.Contains(l.Text.String(), s.shows[id]) }):
		t.Fatalf("no line says %q of %s", s.shows[id], id)
	case n.Case == nil && !has(func(l Line) bool { return l.Kind == news.NewsCharter }):
		t.Fatalf("the change %s has no line", id)
	}
	ownLines := slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return !l.IsOwn || !ofCase(l) })
	if n.Case != nil && n.Case.State == ledger.StateCertified && len(ownLines) > 1 {
		t.Fatalf("the own deletion %s has %d lines", id, len(ownLines))
	}
	bringsInMachine := s.shows[id] == "has another node"
	says := func(l Line) bool { return l.ID == n.ID && networkWord.MatchString(l.Text.String()) }
	if !bringsInMachine && has(says) {
		t.Fatalf("%s speaks of a network: %+v", n.ID, lines[slices.IndexFunc(lines, says)].Text)
	}
}

func TestUndoNamesOnlyWhatWasShortened(t *testing.T) {
	before, after := storeCharter(), storeCharter()
	after.Trash = 7 * 86400
	if step := undoOfTerms(before, after); !strings.HasSuffix(step.String(), "holdfast vault change --trash 30d --phrase-file KIT") {
		t.Errorf("a shorter time in the trash gives %q", step)
	}
	if step := undoOfTerms(after, before); !step.IsZero() {
		t.Errorf("a longer time in the trash gives %q", step)
	}
}
