//go:build slow

package bucketpast

import (
	"bytes"
	"crypto/md5"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/seeded"
)

var histories = flag.Int("histories", 6, "how many histories TestOnlyTheHarmIsUndone draws")

// diary is the plain model. It knows no rows: it notes what a client sees of a key before each change.
type diary struct {
	*merchants
	keys  []string
	lines []diaryLine
}

type diaryLine struct {
	key, author, before string
	at                  time.Time
}

// seen describes all versions of a key, with their content.
func (w *world) seen(key string) string {
	b, err := open(w.t.Context(), w.store, shop)
	w.check(err)
	page, err := b.Versions(bucket.Query{Prefix: key, Max: 1000})
	w.check(err)
	var text strings.Builder
	for _, o := range page.Items {
		if o.Key == key {
			_, err := b.Object(key, o.Version())
			var content bytes.Buffer
			w.check(errors.Join(err, bucket.Read(w.t.Context(), w.store, o, 0, o.Size, &content)))
			fmt.Fprintf(&text, "current=%v %x %v | %s %v %v\n", o.Current(), md5.Sum(content.Bytes()), o.Tags, o.Version(), o.Modified, o.Replaced)
		}
	}
	return text.String()
}

func (d *diary) state() map[string]string {
	all := map[string]string{}
	for _, key := range d.keys {
		all[key] = d.seen(key)
	}
	return all
}

func (d *diary) act(key, author string) {
	line := diaryLine{key, author, d.seen(key), d.moment()}
	u, content := d.store.NewUpload(), []byte(noise(1+d.random.IntN(99)))
	defer u.Close()
	d.check(u.Add(d.t.Context(), content))
	d.check(d.store.Update(table.WithAuthor(d.t.Context(), table.Author{ID: author}), func(tx table.Tx) error {
		e, err := bucket.Edit(tx, shop)
		if err != nil {
			return err
		}
		line.at = tx.Time()
		if o, _ := e.Object(key, ""); o != nil && !o.Marker && d.random.IntN(6) == 0 {
			return e.Amend(o, bucket.Attributes{Tags: []bucket.Pair{{Name: "n", Value: fmt.Sprint(len(d.lines))}}}, false)
		}
		digest := bucket.Digest{Size: int64(len(content)), ETag: bucket.ETag{MD5: md5.Sum(content)}}
		return d.change(e, key, &bucket.Part{Number: 1, Digest: digest, Chunks: tx.Chunks(u)})
	}))
	if d.seen(key) != line.before {
		d.lines = append(d.lines, line)
	}
}

func (d *diary) live(steps int, authors ...string) {
	for range steps {
		switch d.random.IntN(40) {
		case 0:
			d.stop()
			d.start()
		case 1: // compaction moves the live chunks
			d.check(bucket.PutMany(d.t.Context(), d.store, "other", []bucket.Item{{Key: "ballast", Content: []byte(noise(200 << 10))}}))
			d.check(bucket.PutMany(d.t.Context(), d.store, "other", []bucket.Item{{Key: "ballast", Content: []byte("x")}}))
			d.commit()
			d.upkeep()
		case 2:
			d.commit()
		}
		d.act(d.keys[d.random.IntN(len(d.keys))], authors[d.random.IntN(len(authors))])
	}
}

// expect walks back through the diary.
func (d *diary) expect(r Rewinding) (state map[string]string, conflicts map[string]bool) {
	state, conflicts = d.state(), map[string]bool{}
	followed := map[string]bool{}
	for _, l := range slices.Backward(d.lines) {
		inside := r.whole() || slices.ContainsFunc(r.Prefixes, func(p string) bool { return strings.HasPrefix(l.key, p) })
		harm := inside && l.at.After(r.Undo.Since) && l.at.Before(r.Undo.Until) && (r.Undo.Keys == nil || l.author == "thief")
		switch {
		case !harm:
			followed[l.key] = true
		case followed[l.key]:
			conflicts[l.key] = true
		default:
			state[l.key] = l.before
		}
	}
	return state, conflicts
}

func (d *diary) rewindTo(r Rewinding, state map[string]string, conflicts map[string]bool) Plan {
	d.t.Helper()
	listed := map[string]bool{}
	r.Each = func(item Item) error {
		if item.Conflict != "" {
			listed[item.Key] = true
		}
		return nil
	}
	p := d.rewind(r)
	for key, got := range d.state() {
		if got != state[key] {
			d.t.Fatalf("%q has\n%swant\n%s", key, got, state[key])
		}
	}
	if !maps.Equal(listed, conflicts) || int(p.Conflicts) != len(conflicts) {
		d.t.Fatalf("%d conflicts: %v, want %v", p.Conflicts, listed, conflicts)
	}
	d.wantNoStrayParts()
	return p
}

func (d *diary) wantNoStrayParts() {
	d.t.Helper()
	var total bucket.Usage
	b, err := bucket.Open(tablestore.Paged(d.t.Context(), d.store), shop)
	d.check(errors.Join(err, b.Usage("", 0, func(u bucket.Usage) error { total = u; return nil })))
	if used := d.quota().Used; used != total.Bytes+total.OldBytes+total.UploadBytes {
		d.t.Fatalf("the rows have %d bytes, and the objects %+v", used, total)
	}
}

func (d *diary) wantHistory() {
	var got, want []string
	for _, l := range d.lines {
		want = append(want, fmt.Sprint(l.key, l.author, l.at.UnixMilli()))
	}
	for _, c := range d.history(changes.Choice{Until: d.moment()}) {
		if c.Kind != changes.Setting {
			got = append(got, fmt.Sprint(c.Key, c.Author.ID, c.Time.UnixMilli()))
		}
	}
	if !slices.Equal(got, want) {
		d.t.Fatalf("the history is\n%q, want\n%q", got, want)
	}
}

// wantMissingBack checks a rewind with Missing, and undoes it.
func (d *diary) wantMissingBack(at time.Time, then map[string]string) {
	before := d.state()
	p := d.rewind(Rewinding{To: at, Missing: true})
	for key, got := range d.state() {
		old, _, _ := strings.Cut(then[key], "|")
		missing := strings.HasPrefix(old, "current=true") && !strings.HasPrefix(before[key], "current=true")
		if missing && !strings.HasPrefix(got, old) || !missing && got != before[key] {
			d.t.Fatalf("%q had\n%sthen\n%sand now\n%s", key, then[key], before[key], got)
		}
	}
	d.wantNoStrayParts()
	d.rewindTo(opposite(p), before, nil)
}

func opposite(p Plan) Rewinding {
	return Rewinding{Undo: &changes.Choice{Since: p.Began, Until: p.Ended, Keys: []string{table.ByRewind}}}
}

// Every harmed key is as before the harm or is a conflict, and every other key stays as it is.
func TestOnlyTheHarmIsUndone(t *testing.T) {
	effort.Slow(t)
	keys := []string{"12", "12/", "12/a", "12/ab", "12/b/c", "12/\x00", "120/a", "12\x00/a", "13/a", "13/b", "settings"}
	for run := range *histories {
		random := rand.New(rand.NewPCG(seeded.Seed(t), uint64(run)))
		inWorld(t, bucket.Settings{}, func(t *testing.T, w *world) {
			d := &diary{merchants: &merchants{world: w, random: random}, keys: keys}
			d.check(w.store.SetQuota(t.Context(), bucket.Prefix(shop), 1))
			for v := range run%3 + 1 {
				w.configure(func(s *bucket.Settings) { s.Versioning = bucket.Versioning(v) })
				d.live(20, "shop", "thief", "")
			}
			r, whole := Rewinding{Undo: &changes.Choice{Since: w.moment()}}, d.state()
			d.live(40, "shop", "thief", "thief", "thief", "thief")
			r.Undo.Until = w.moment()
			d.live(5, "shop", "thief", "")
			if random.IntN(4) > 0 {
				r.Undo.Keys = []string{"thief"}
			}
			if random.IntN(3) == 0 {
				r.Prefixes = []string{"13/", "12/b/", "12/"}
			}
			d.wantHistory()
			harmed, dry := d.state(), r
			dry.DryRun = true
			mended, conflicts := d.expect(r)
			planned := d.rewindTo(dry, harmed, conflicts)
			done := d.rewindTo(r, mended, conflicts)
			if again := d.rewindTo(r, mended, conflicts); !again.Empty() || done.Back != planned.Back || done.Gone != planned.Gone {
				t.Fatalf("planned %+v, done %+v, and again %+v", planned, done, again)
			}
			d.rewindTo(opposite(done), harmed, nil)
			d.rewindTo(r, mended, conflicts)
			d.live(15, "shop")
			d.wantMissingBack(r.Undo.Since, whole)
		})
	}
}
