package bucket

import (
	"bytes"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
)

const name = "shop"

type fixture struct {
	*testing.T
	store *tabletest.Memory
	now   time.Time
}

func newFixture(t *testing.T, s Settings) *fixture {
	f := &fixture{T: t, now: time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)}
	f.store = &tabletest.Memory{Now: func() time.Time { return f.now }}
	f.must(f.store.Update(t.Context(), func(tx table.Tx) error {
		_, err := Create(tx, name, s)
		return err
	}))
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) edit(change func(*Editor) error) error {
	return Update(f.Context(), f.store, name, change)
}

func (f *fixture) view(read func(*Bucket) error) {
	f.Helper()
	f.must(View(f.Context(), f.store, name, read))
}

func (f *fixture) put(key string, a Attributes) *Object {
	o := &Object{Key: key, Attributes: a}
	f.must(f.edit(func(e *Editor) error { return e.Put(o, Condition{}) }))
	return o
}

func (f *fixture) delete(d Deletion) (o *Object, err error) {
	err = f.edit(func(e *Editor) error { o, err = e.Delete(d); return err })
	return o, err
}

func (f *fixture) rowCount() (n int) {
	f.view(func(b *Bucket) error {
		for range b.view.Scan(nil) {
			n++
		}
		return nil
	})
	return n
}

// listed follows a listing to its end, and returns its lines. Common prefixes come last.
func (f *fixture) listed(list func(*Bucket, Query) (Page[*Object], error), q Query) (lines []string) {
	var prefixes []string
	f.view(func(b *Bucket) error {
		for {
			p, err := list(b, q)
			for _, o := range p.Items {
				lines = append(lines, line(o.Key, o.Version(), o.Marker, o.Latest()))
			}
			if prefixes = append(prefixes, p.Prefixes...); !p.Truncated {
				return err
			}
			q = p.Next
		}
	})
	return append(lines, prefixes...)
}

func line(key string, id VersionID, marker, latest bool) string {
	return fmt.Sprintf("%q %s marker=%v latest=%v", key, id, marker, latest)
}

// upload completes an upload whose parts all name the same content, and leaves out the last spare ones.
func (f *fixture) upload(key string, content []byte, parts, spare int, a Attributes) (o *Object) {
	source := f.store.NewUpload()
	defer source.Close()
	for plain := range slices.Chunk(content, table.ChunkSize) {
		f.must(source.Add(f.Context(), plain))
	}
	u, digest := &Upload{Key: key, Attributes: a}, Digest{Size: int64(len(content)), ETag: ETag{MD5: md5.Sum(content)}}
	f.must(f.edit(func(e *Editor) error { return e.Begin(u) }))
	var choices []Choice
	for len(choices) < parts+spare {
		f.must(f.edit(func(e *Editor) (err error) {
			for err == nil && len(choices) < parts+spare && !e.Full() {
				choices = append(choices, Choice{Number: len(choices) + 1, ETag: digest.ETag.String()})
				err = e.PutPart(u, &Part{Number: len(choices), Digest: digest, Chunks: e.tx.Chunks(source)})
			}
			return err
		}))
	}
	f.must(f.edit(func(e *Editor) (err error) {
		o, err = e.Complete(key, u.ID, choices[:parts], Condition{})
		return err
	}))
	return o
}

func noise(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func TestVersionsAndListingsFollowAModel(t *testing.T) {
	type version struct {
		id     VersionID
		marker bool
	}
	keys := []string{"..", "a", "a\x00", "a\x00\x00/b", "a/", "a//b", "a/b", "a/b/c", "a0", "b/é", "é"}
	for seed := range uint64(10) {
		f, random, model := newFixture(t, Settings{}), rand.New(rand.NewPCG(seed, 0)), map[string][]version{}
		versioning := Unversioned
		remove := func(key string, id VersionID) {
			model[key] = slices.DeleteFunc(model[key], func(v version) bool { return v.id == id })
		}
		push := func(o *Object) {
			if (o.Version() == Null) != (versioning != Versioned) {
				t.Fatalf("versioning %d gave the ID %s", versioning, o.Version())
			}
			if versioning != Versioned {
				remove(o.Key, Null)
			}
			model[o.Key] = slices.Insert(model[o.Key], 0, version{o.Version(), o.Marker})
		}
		for range 150 {
			key := keys[random.IntN(len(keys))]
			switch act := random.IntN(20); {
			case act == 0:
				versioning = Versioned + Versioning(random.IntN(2))
				f.must(f.edit(func(e *Editor) error { return e.Configure(Settings{Versioning: versioning}) }))
			case act < 10:
				push(f.put(key, Attributes{}))
			case act < 14:
				o, err := f.delete(Deletion{Key: key})
				if f.must(err); versioning == Unversioned {
					remove(key, Null)
				} else {
					push(o)
				}
			case len(model[key]) > 0:
				id := model[key][random.IntN(len(model[key]))].id
				_, err := f.delete(Deletion{Key: key, Version: id})
				f.must(err)
				remove(key, id)
			}
			q := Query{Prefix: []string{"", "a", "a/"}[random.IntN(3)], Delimiter: []string{"", "/"}[random.IntN(2)], Max: 1 + random.IntN(4)}
			for _, all := range []bool{false, true} {
				var want, prefixes []string
				for _, key := range keys {
					for i, v := range model[key] {
						rest, selected := strings.CutPrefix(key, q.Prefix)
						if !selected || !all && (i > 0 || v.marker) {
							continue
						}
						if folder, _, nested := strings.Cut(rest, "/"); nested && q.Delimiter != "" {
							prefixes = append(prefixes, q.Prefix+folder+"/")
						} else {
							want = append(want, line(key, v.id, v.marker, i == 0))
						}
					}
				}
				list := (*Bucket).List
				if all {
					list = (*Bucket).Versions
				}
				if got, want := f.listed(list, q), append(want, slices.Compact(prefixes)...); !slices.Equal(got, want) {
					t.Fatalf("seed %d, %+v, versions %v:\n got %q\nwant %q", seed, q, all, got, want)
				}
			}
		}
		// A client that deletes each page before it asks for the next one misses nothing.
		for p := (Page[*Object]{Truncated: true, Next: Query{Max: 2}}); p.Truncated; {
			f.view(func(b *Bucket) (err error) { p, err = b.Versions(p.Next); return err })
			for _, o := range p.Items {
				_, err := f.delete(Deletion{Key: o.Key, Version: o.Version()})
				f.must(err)
			}
		}
		if n := f.rowCount(); n != 1 {
			t.Fatalf("seed %d: an emptied bucket has %d rows", seed, n)
		}
	}
}

type countingView struct {
	table.View
	rows int
}

func (v *countingView) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range v.View.Scan(from) {
			if v.rows++; !yield(row, err) {
				return
			}
		}
	}
}

func TestAPageDoesNotReadWhatItLeavesOut(t *testing.T) {
	f := newFixture(t, Settings{Versioning: Versioned})
	for i := range 300 {
		f.put(fmt.Sprint("deep/", i), Attributes{})
		f.put("often", Attributes{})
		_, err := f.delete(Deletion{Key: fmt.Sprint("gone/", i)})
		f.must(err)
	}
	f.view(func(b *Bucket) error {
		v := &countingView{View: b.view}
		b.view = v
		p, err := b.List(Query{Delimiter: "/", Max: 10})
		if len(p.Items) != 1 || !slices.Equal(p.Prefixes, []string{"deep/"}) || v.rows > 5 {
			t.Errorf("%d objects and %q took %d rows", len(p.Items), p.Prefixes, v.rows)
		}
		f.must(err)
		v.rows = 0
		if p, err = b.Versions(Query{Delimiter: "/", Max: 10}); len(p.Items) != 8 || v.rows > 20 {
			t.Errorf("%d versions and %q took %d rows", len(p.Items), p.Prefixes, v.rows)
		}
		return err
	})
}

func TestLargeRowsEndAPageEarly(t *testing.T) {
	f := newFixture(t, Settings{})
	const objects, note = 12, 1_000_000
	for i := range objects {
		f.put(fmt.Sprint(i), Attributes{Headers: []Pair{{"note", strings.Repeat("x", note)}}})
	}
	for _, list := range []func(*Bucket, Query) (Page[*Object], error){(*Bucket).List, (*Bucket).Versions} {
		f.view(func(b *Bucket) error {
			p, err := list(b, Query{Max: 1000})
			if len(p.Items) != pageWeight/note+1 {
				t.Errorf("the first page has %d objects", len(p.Items))
			}
			return err
		})
		if all := f.listed(list, Query{Max: 1000}); len(all) != objects {
			t.Errorf("all pages have %q", all)
		}
	}
}

func TestTenThousandParts(t *testing.T) {
	f, content := newFixture(t, Settings{}), noise(MinPart)
	f.upload("big", content, MaxParts, 0, Attributes{})
	o := f.upload("big", content, MaxParts-1, 1, Attributes{})
	if n := f.rowCount(); n != 2+MaxParts-1 || o.Size != (MaxParts-1)*MinPart {
		t.Fatalf("%d rows hold %d bytes", n, o.Size)
	}
	var got bytes.Buffer
	f.must(Read(t.Context(), f.store, o, 9000*MinPart-3, 6, &got))
	if want := slices.Concat(content[MinPart-3:], content[:3]); !bytes.Equal(got.Bytes(), want) {
		t.Errorf("read %x across two parts, want %x", got.Bytes(), want)
	}
	var span Span
	f.view(func(b *Bucket) (err error) { span, err = b.Span(o, 0, o.Size); return err })
	f.must(span.Send(t.Context(), f.store, io.Discard))
	_, err := f.delete(Deletion{Key: "big"})
	if f.must(err); f.rowCount() != 1 {
		t.Errorf("%d rows are left", f.rowCount())
	}
	if err := span.Send(t.Context(), f.store, io.Discard); !errors.Is(err, ErrChanged) {
		t.Errorf("reading far into a deleted object: %v", err)
	}
}

func TestCopyStoresOnlyTheEdges(t *testing.T) {
	const chunk = table.ChunkSize
	f, part := newFixture(t, Settings{}), noise(MinPart+10)
	source, whole := f.upload("source", part, 2, 0, Attributes{}), slices.Concat(part, part)
	var span Span
	for _, c := range []struct{ offset, length, stored int64 }{
		{0, source.Size, 0}, {chunk, 2 * chunk, 0}, {5, 7, 7}, {chunk - 1, 2, 2}, {chunk - 3, 5*chunk + 20, 10}, {9, 0, 0},
	} {
		f.view(func(b *Bucket) (err error) { span, err = b.Span(source, c.offset, c.length); return err })
		edges, before := f.store.NewUpload(), f.store.Added()
		var staged, got bytes.Buffer
		f.must(span.Stage(t.Context(), f.store, edges, &staged))
		o := &Object{Key: "copy", Digest: Digest{Size: c.length}}
		f.must(f.edit(func(e *Editor) (err error) {
			o.Chunks, err = span.Copy(e.tx, edges)
			return errors.Join(err, e.Put(o, Condition{}))
		}))
		f.must(Read(t.Context(), f.store, o, 0, o.Size, &got))
		want := whole[c.offset:][:c.length]
		if stored := f.store.Added() - before; stored != c.stored || !bytes.Equal(got.Bytes(), want) || !bytes.Equal(staged.Bytes(), want) {
			t.Errorf("%+v: stored %d bytes, or copied others", c, stored)
		}
	}
	f.put("source", Attributes{})
	if err := f.edit(func(e *Editor) error { _, err := span.Copy(e.tx, nil); return err }); !errors.Is(err, ErrChanged) {
		t.Errorf("copying from a replaced object: %v", err)
	}
}

func TestLocksProtectVersions(t *testing.T) {
	f := newFixture(t, Settings{Versioning: Versioned, Locking: true})
	until := f.now.Add(time.Hour)
	for _, c := range []struct {
		lock                    Lock
		bypass, deletes, amends bool
	}{
		{Lock{Compliance, until, NoHold}, true, false, false},
		{Lock{Governance, until, NoHold}, false, false, false},
		{Lock{Governance, until, NoHold}, true, true, true},
		{Lock{Compliance, f.now, HoldOff}, false, true, true},
		{Lock{Hold: HoldOn}, true, false, true},
	} {
		for _, weaker := range []Lock{{}, {c.lock.Mode, until.Add(-time.Second), NoHold}, {Governance + Compliance - max(c.lock.Mode, Governance), until, NoHold}} {
			o := f.put("amended", Attributes{Lock: c.lock})
			if err := f.edit(func(e *Editor) error { return e.Amend(o, Attributes{Lock: weaker}, c.bypass) }); (err == nil) != c.amends {
				t.Errorf("%+v to %+v: %v", c, weaker, err)
			}
		}
		o := f.put("deleted", Attributes{Lock: c.lock})
		if _, err := f.delete(Deletion{Key: o.Key, Version: o.Version(), Bypass: c.bypass}); (err == nil) != c.deletes {
			t.Errorf("%+v: %v", c, err)
		}
	}
	if err := f.edit(func(e *Editor) error { return e.Configure(Settings{Versioning: Suspended}) }); !errors.Is(err, ErrVersioning) {
		t.Errorf("suspending versioning: %v", err)
	}
}

func TestLockedRowsAreATableOfTheirOwn(t *testing.T) {
	f := newFixture(t, Settings{Versioning: Versioned, Locking: true, Default: Retention{Mode: Compliance, Days: 2}})
	f.put("expired", Attributes{Lock: Lock{Mode: Governance, Until: f.now}})
	f.upload("parts", []byte("content"), 1, 1, Attributes{})
	var held []Held
	var kept []table.Row
	f.view(func(b *Bucket) error {
		for h, err := range Locked(b.view, f.now) {
			f.must(err)
			held, kept = append(held, h), append(kept, h.Settings, h.Row)
			for part, err := range h.Parts {
				f.must(err)
				kept = append(kept, part)
			}
		}
		return nil
	})
	if len(held) != 1 || held[0].Lock != (Lock{Mode: Compliance, Until: f.now.AddDate(0, 0, 2)}) {
		t.Fatalf("held are %+v", held)
	}
	f.must(f.edit(func(e *Editor) error {
		err := e.deleteAll(Prefix(name))
		for _, row := range kept {
			e.tx.Put(row)
		}
		return err
	}))
	o, err := Get(t.Context(), f.store, name, "parts")
	f.must(err)
	var got bytes.Buffer
	if f.must(Read(t.Context(), f.store, o, 0, o.Size, &got)); got.String() != "content" {
		t.Errorf("read %q", got.String())
	}
}

func TestLifecycle(t *testing.T) {
	f := newFixture(t, Settings{Versioning: Versioned, Locking: true})
	f.must(f.edit(func(e *Editor) error {
		e.SetDocument(Lifecycle, []byte(`<LifecycleConfiguration>
		<Rule><Status>Disabled</Status><Expiration><Days>1</Days></Expiration></Rule>
		<Rule><Status>Enabled</Status><Prefix>log/</Prefix><Expiration><Days>1</Days></Expiration>
			<NoncurrentVersionExpiration><NoncurrentDays>2</NoncurrentDays></NoncurrentVersionExpiration>
			<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload></Rule>
		<Rule><Status>Enabled</Status><Filter><And><Prefix>db</Prefix><Tag><Key>old</Key><Value>yes</Value></Tag></And></Filter>
			<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>
		</LifecycleConfiguration>`))
		return errors.Join(e.Begin(&Upload{Key: "log/unfinished"}), e.Begin(&Upload{Key: "unfinished"}))
	}))
	const many = pageRows + 200 // with long keys, more than one transaction holds
	for i := range many {
		f.put(fmt.Sprintf("log/%01000d", i), Attributes{})
	}
	f.put("log/held", Attributes{Lock: Lock{Hold: HoldOn}})
	f.put("db", Attributes{})
	for range 5 {
		f.put("db", Attributes{Tags: []Pair{{"old", "yes"}}})
	}
	for _, step := range []struct{ hours, removed int }{{35, 0}, {1, many + 1 + 2 + 1}, {47, 0}, {1, many}, {0, many}, {1000, 0}} {
		f.now = f.now.Add(time.Duration(step.hours) * time.Hour)
		if n, err := Expire(t.Context(), f.store, f.now); err != nil || n != step.removed {
			t.Fatalf("at %v: removed %d, want %d: %v", f.now, n, step.removed, err)
		}
	}
	all, err := Summaries(t.Context(), f.store)
	if f.must(err); len(all) != 1 || all[0].Objects != 1 || all[0].OldVersions != 4 || all[0].Markers != 1 {
		t.Errorf("left are %+v", all)
	}
}

func TestManyRulesReadNoMoreThanOne(t *testing.T) {
	f := newFixture(t, Settings{Versioning: Versioned})
	first := f.put("often", Attributes{})
	for range 3 {
		f.put("often", Attributes{})
	}
	const rule = "<Rule><Status>Enabled</Status><NoncurrentVersionExpiration><NoncurrentDays>%d</NoncurrentDays>" +
		"<NewerNoncurrentVersions>%d</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>"
	f.must(f.edit(func(e *Editor) error {
		all := strings.Repeat(fmt.Sprintf(rule, 1, 3), 50) + fmt.Sprintf(rule, 5, 2) + fmt.Sprintf(rule, 1, 4)
		e.SetDocument(Lifecycle, []byte("<LifecycleConfiguration>"+all+"</LifecycleConfiguration>"))
		return nil
	}))
	f.view(func(b *Bucket) error {
		rules, err := b.rules()
		f.must(err)
		oldest, err := b.Object("often", first.Version())
		f.must(err)
		v := &countingView{View: b.view}
		b.view = v
		for days, want := range map[int]bool{3: false, 7: true} {
			v.rows = 0
			if due, err := b.expires(rules, oldest, f.now.AddDate(0, 0, days)); err != nil || due != want || v.rows > 4 {
				t.Errorf("after %d days, due is %v, and that took %d rows: %v", days, due, v.rows, err)
			}
		}
		return nil
	})
}

func TestPutManyIntoAnInternalBucket(t *testing.T) {
	f := newFixture(t, Settings{})
	items := []Item{{"a", nil}, {"b", noise(table.ChunkSize + 1)}}
	for i := range pageRows {
		items = append(items, Item{fmt.Sprintf("c%04d", i), fmt.Append(nil, i)})
	}
	f.must(PutMany(t.Context(), f.store, "_blocks", items))
	for o, err := range Objects(t.Context(), f.store, "_blocks", "") {
		f.must(err)
		var got bytes.Buffer
		if f.must(Read(t.Context(), f.store, o, 0, o.Size, &got)); o.Key != items[0].Key || !bytes.Equal(got.Bytes(), items[0].Content) {
			t.Fatalf("%q stands where %q should, or has other content", o.Key, items[0].Key)
		}
		items = items[1:]
	}
	if len(items) != 0 || ValidName("_blocks") {
		t.Errorf("%d objects are missing, or S3 clients may use the name", len(items))
	}
}

// The example of docs/spec/buckets.md.
func TestStoredForm(t *testing.T) {
	f := newFixture(t, Settings{})
	f.must(PutMany(t.Context(), f.store, name, []Item{{"a", []byte("hi")}}))
	f.view(func(b *Bucket) error {
		row, _, err := b.view.Get([]byte("bshop\x00\x03a"))
		const want = "01020280c4e3ea8d3700021049f68a5c8493ec2c0bf489821c21fc3b00000000000000000000000000"
		if got := hex.EncodeToString(row.Value); got != want {
			t.Errorf("the value is\n%s, want\n%s", got, want)
		}
		values := [][]byte{append([]byte{format + 1}, row.Value[1:]...), append(slices.Clone(row.Value), 0)}
		for n := range row.Value {
			values = append(values, row.Value[:n])
		}
		for _, value := range values {
			if _, err := b.decodeObject("a", table.Row{Value: value}); !errors.Is(err, ErrFormat) {
				t.Errorf("decoding %x: %v", value, err)
			}
		}
		return err
	})
}
