package gateway

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
)

// shop is a table that counts the rows which are scanned, and can be away.
type shop struct {
	tabletest.Memory
	t       *testing.T
	scanned int
	isAway  bool
}

type countingView struct {
	table.View
	scanned *int
}

func (v countingView) Scan(from []byte) iter.Seq2[table.Row, error] {
	return func(yield func(table.Row, error) bool) {
		for row, err := range v.View.Scan(from) {
			*v.scanned++
			if !yield(row, err) {
				return
			}
		}
	}
}

func (s *shop) View(ctx context.Context, read func(table.View) error) error {
	if s.isAway {
		return table.ErrUnavailable
	}
	return s.Memory.View(ctx, func(v table.View) error { return read(countingView{v, &s.scanned}) })
}

func newShop(t *testing.T, buckets ...string) *shop {
	s := &shop{t: t}
	for _, name := range buckets {
		check(t, s.Update(t.Context(), func(tx table.Tx) error {
			_, err := bucket.Create(tx, name, bucket.Settings{Versioning: bucket.Versioned})
			return err
		}))
	}
	return s
}

func (s *shop) edit(name string, change func(*bucket.Editor) error) {
	s.t.Helper()
	check(s.t, bucket.Update(s.t.Context(), s, name, change))
}

func (s *shop) put(name string, reader bucket.Group, keys ...string) {
	acl := bucket.ACL{Grants: []bucket.Grant{{Group: reader, Permission: bucket.MayRead}}}
	for some := range slices.Chunk(keys, 5000) {
		s.edit(name, func(e *bucket.Editor) (err error) {
			for _, key := range some {
				err = errors.Join(err, e.Put(&bucket.Object{Key: key, Attributes: bucket.Attributes{ACL: acl}}, bucket.Condition{}))
			}
			return err
		})
	}
}

func (s *shop) want(search *aclSearch, steps int, buckets ...string) {
	s.t.Helper()
	for range steps {
		_, err := search.Step(s.t.Context(), s)
		check(s.t, err)
	}
	if got := search.Found(); !slices.Equal(got, buckets) {
		s.t.Fatalf("found %q, want %q", got, buckets)
	}
}

// After any changes, a bucket is named exactly if a stranger reads an object there that he could not read without its ACL.
func TestFoundAreTheBucketsThatOnlyAnACLOpens(t *testing.T) {
	const seed, name = 107, "files"
	random, keys := rand.New(rand.NewPCG(seed, 0)), []string{"a", "public/a", "public/b"}
	s, search := newShop(t, name), newACLSearch()
	door := s3.New(s3.Config{Store: s, Anonymous: true, Keys: func() *accesskeys.Set { return &accesskeys.Set{} }})
	readable := func() (n int) {
		for _, key := range keys {
			w := httptest.NewRecorder()
			door.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodHead, "/"+name+"/"+key, nil))
			if w.Code == http.StatusOK {
				n++
			}
		}
		return n
	}
	setDocument := func(d bucket.Document, text []byte) {
		s.edit(name, func(e *bucket.Editor) error { e.SetDocument(d, text); return nil })
	}
	policies := [][]byte{nil, nil}
	for _, resource := range []string{"*", "public/*", "a"} {
		policies = append(policies, fmt.Appendf(nil,
			`{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::files/%s"}]}`, resource))
	}
	named := map[bool]int{}
	for range 300 {
		s.put(name, bucket.Group(random.IntN(3)), keys[random.IntN(len(keys))])
		setDocument(bucket.Policy, policies[random.IntN(len(policies))])
		setDocument(bucket.PublicAccess, fmt.Appendf(nil, "<B><RestrictPublicBuckets>%t</RestrictPublicBuckets></B>", random.IntN(4) == 0))
		withACLs := readable()
		s.edit(name, s3.IgnorePublicACLs)
		isOpen := withACLs > readable()
		if random.IntN(4) == 0 {
			s.want(search, 1)
		}
		s.edit(name, func(e *bucket.Editor) error { return e.Configure(bucket.Settings{Versioning: bucket.Versioned}) })
		named[isOpen]++
		if isOpen {
			s.want(search, leastRest+1, name)
		} else {
			s.want(search, leastRest+1)
		}
	}
	if named[true] == 0 || named[false] == 0 {
		t.Errorf("seed %d has tried only one side: %v", seed, named)
	}
}

func numbered(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprintf("k%06d", i))
	}
	return keys
}

func TestALargeBucketIsReadInStepsAndDelaysNothing(t *testing.T) {
	const objects = stepObjects + 4*pageObjects
	s, search := newShop(t, "large", "small"), newACLSearch()
	s.put("large", bucket.OneUser, numbered(objects)...)
	s.put("large", bucket.Everyone, "last")
	s.put("small", bucket.Everyone, "a")
	s.scanned = 0
	s.want(search, 1, "small")
	if s.scanned > stepObjects+2*pageObjects {
		t.Errorf("one step has read %d rows", s.scanned)
	}

	s.isAway = true
	if _, err := search.Step(t.Context(), s); !errors.Is(err, table.ErrUnavailable) {
		t.Errorf("without the table: %v", err)
	}
	s.isAway = false
	s.want(search, 1, "large", "small")

	s.scanned = 0
	s.want(search, objects/restPer, "large", "small")
	if s.scanned > 0 {
		t.Errorf("%d rows were read during the rest", s.scanned)
	}

	// An upload behind the place of a pass is found at once, and that pass does not take it back.
	s.put("large", bucket.OneUser, "last")
	search = newACLSearch()
	s.want(search, 1, "small")
	s.put("large", bucket.Everyone, "first")
	search.Observe(s3.Record{Operation: "CompleteMultipartUpload", Bucket: "large", Key: "first"})
	s.want(search, 3, "large", "small")
}

func TestAnUnreadableBucketKeepsItsNoteAndHidesNoOther(t *testing.T) {
	s, search := newShop(t, "broken", "open"), newACLSearch()
	s.edit("broken", func(e *bucket.Editor) error { e.SetDocument(bucket.Policy, []byte("{")); return nil })
	s.put("open", bucket.Everyone, "a")
	search.Assume([]string{"broken", "deleted"})
	closed, err := search.Step(t.Context(), s)
	if err == nil || !slices.Equal(closed, []string{"deleted"}) || !slices.Equal(search.Found(), []string{"broken", "open"}) {
		t.Errorf("closed %q, found %q: %v", closed, search.Found(), err)
	}
}
