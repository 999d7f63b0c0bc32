package news

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
	"holdfast/vault/replica"
)

// seenNews is what people have seen on this machine. It is no cache: it stands beside the
// profile.
type seenNews struct {
	V      int64    `cbor:"v"`
	Begun  bool     `cbor:"begun"`            // the vault was looked at before
	Owner  int64    `cbor:"owner"`            // height in the owner's lane at which this machine made or joined the vault
	News   []string `cbor:"news"`             // sorted; see marks
	Looked int64    `cbor:"looked,omitempty"` // ms; when a watch has last seen the vault
	Blind  int64    `cbor:"blind,omitempty"`  // ms; when it has last told that it could not
	Joined int64    `cbor:"joined,omitempty"` // ms; when this machine joined, if it did not make the vault
	Tried  int64    `cbor:"tried,omitempty"`  // ms; when a watch first failed, if it had never seen the vault
	Behind bool     `cbor:"behind,omitempty"` // only in a backlog: the last delivery left news over
}

const seenVersion = 1

// marks returns the notes that each cover news; the last one is made when they are seen. A request or release may
// only seem over, as when too few members name its deadline, so having seen that does not cover it once it is
// open. Nor does a release that only possible liars have named cover the certified one of that name.
func (n News) marks() []string {
	marks := []string{n.ID}
	if !n.Open && (n.Kind == NewsRequest || n.Kind == NewsRelease) {
		marks = append(marks, n.ID+"/over")
	}
	if n.Kind == NewsRelease && len(n.namers) > 0 {
		for _, mark := range marks {
			marks = append(marks, mark+"/named")
		}
	}
	return marks
}

// notedIn reports whether a sorted list of marks covers news.
func (n News) notedIn(list []string) bool {
	return slices.ContainsFunc(n.marks(), func(mark string) bool {
		_, found := slices.BinarySearch(list, mark)
		return found
	})
}

func (s *seenNews) has(n News) bool { return n.notedIn(s.News) || n.place > 0 && n.place <= s.Owner }

// afterJoining reports whether something is known to have happened since this machine joined.
func (s *seenNews) afterJoining(n News) bool {
	return s.Joined > 0 && (n.place > s.Owner || n.Time.After(ledger.Time(s.Joined)))
}

// mayBeMissed reports whether something may have happened while a new watch could not see the vault.
// A charter's date is the owner's word, and may be long before it came into force.
func (s *seenNews) mayBeMissed(n News) bool {
	return s.Tried > 0 && (n.Kind == NewsCharter || n.Time.IsZero() || n.Time.After(ledger.Time(s.Tried)))
}

func (s *seenNews) add(news []News) {
	before := s.News
	for _, n := range news {
		if marks := n.marks(); !n.notedIn(before) {
			s.News = append(s.News, marks[len(marks)-1])
		}
	}
	slices.Sort(s.News)
	s.News = slices.Compact(s.News)
}

// SeenFile is where a machine keeps which news people have seen, or a program has passed on.
type SeenFile string

// seenAt is what people have seen of a vault at this machine.
func seenAt(h local.Home, name string) SeenFile {
	return SeenFile(statefile.Seen.In(h.VaultDir(name)).Path)
}

// Created notes that a vault was made on this machine: its first enrolment is no news here, and
// everything after it is.
func Created(h local.Home, name string) error {
	return seenAt(h, name).write(&seenNews{Begun: true, Owner: 1})
}

// Joined makes everything from now on news for a machine that has just joined. Without the note its
// first look passes over what is no longer open.
func Joined(rep *replica.Replica) {
	joined := &seenNews{Owner: rep.History.Height(rep.Charter().Owner), Joined: ledger.Millis(rep.Council().Now())}
	if err := seenAt(rep.Home, rep.Name()).write(joined); err != nil {
		rep.Warn("%v", err)
	}
}

// Resumed is Joined for a recovery that is run again: what has happened since the first run stays news.
func Resumed(rep *replica.Replica) {
	if _, err := os.Stat(string(seenAt(rep.Home, rep.Name()))); err != nil {
		Joined(rep)
	}
}

// Watched is what a watch over a vault has passed on. No profile is needed for it.
func Watched(h local.Home, vault ident.CID) SeenFile {
	return SeenFile(filepath.Join(h.Dir, "watch", vault.Hex()))
}

// way is the file of one route. A new one begins with what is in this file.
func (f SeenFile) way(name string) (SeenFile, error) {
	way := f + SeenFile("-"+ident.SumRaw([]byte(name)).Hex()[:16])
	if _, err := os.Stat(string(way)); errors.Is(err, os.ErrNotExist) {
		return way, way.write(f.read())
	}
	return way, nil
}

// Unseen returns what is not in the file. At the first look, what is over is no news, unless it
// came after this machine joined or this watch began. The news are right also if the file cannot be written.
func (f SeenFile) Unseen(all []News) (news []News, err error) {
	seen := f.read()
	if !seen.Begun {
		seen.Begun = true
		seen.add(slices.DeleteFunc(slices.Clone(all), seen.staysNews))
		err = f.write(seen)
	}
	return slices.DeleteFunc(slices.Clone(all), seen.has), err
}

// staysNews reports whether the first look must not pass over something. Only this machine can tell of its backups.
func (s *seenNews) staysNews(n News) bool {
	isRecent := s.afterJoining(n) || s.mayBeMissed(n)
	isLocal := slices.Contains([]NewsKind{NewsIgnoreFile, NewsLeftOut, NewsRotten}, n.Kind)
	return n.Open || isRecent || isLocal
}

// Add notes news as seen.
func (f SeenFile) Add(news []News) error {
	seen := f.read()
	before := len(seen.News)
	if seen.add(news); len(seen.News) == before {
		return nil
	}
	return f.write(seen)
}

// Looked notes when a watch has seen the vault.
func (f SeenFile) Looked(now time.Time) error {
	return f.change(func(s *seenNews) { s.Looked = ledger.Millis(now) })
}

// Blind returns since when a watch has not seen the vault, if that is so long ago and was not
// told for as long; else the zero time. A watch begins with its first question.
func (f SeenFile) Blind(now time.Time, after time.Duration) (since time.Time, err error) {
	err = f.change(func(s *seenNews) {
		if s.Looked == 0 || s.Looked > ledger.Millis(now) { // the clock was ahead
			s.Looked = ledger.Millis(now)
		}
		if !s.Begun {
			s.Tried = s.Looked
		}
		s.Blind = min(s.Blind, ledger.Millis(now))
		if now.Sub(ledger.Time(max(s.Looked, s.Blind))) >= after {
			since = ledger.Time(s.Looked)
		}
	})
	return since, err
}

// ToldBlind notes that it was told.
func (f SeenFile) ToldBlind(now time.Time) error {
	return f.change(func(s *seenNews) { s.Blind = ledger.Millis(now) })
}

// change writes the file anew if f changes it.
func (f SeenFile) change(do func(*seenNews)) error {
	seen := f.read()
	was := *seen
	if do(seen); was.Looked == seen.Looked && was.Tried == seen.Tried && was.Blind == seen.Blind && was.Behind == seen.Behind {
		return nil
	}
	return f.write(seen)
}

// read returns what the file holds. Of one that cannot be read, only that there was one: what was
// seen is told again then, and nothing is missed.
func (f SeenFile) read() *seenNews {
	p, found, err := statefile.Seen.At(string(f)).Load()
	if !found {
		return &seenNews{}
	}
	var s seenNews
	if err != nil || wire.DecodeVersion(p, seenVersion, &s) != nil {
		return &seenNews{Begun: true}
	}
	return &s
}

func (f SeenFile) write(s *seenNews) error {
	s.V = seenVersion
	if s.News == nil {
		s.News = []string{}
	}
	p, err := wire.Encode(s)
	if err == nil {
		err = linkguard.MkdirAll(filepath.Dir(string(f)), 0o700)
	}
	if err == nil {
		err = statefile.Seen.At(string(f)).Save(p)
	}
	if err != nil {
		return fmt.Errorf("note which news were seen: %w", err)
	}
	return nil
}
