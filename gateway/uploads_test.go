package gateway

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/bucket/table/tabletest"
	"holdfast/gateway/s3"
	"holdfast/vault/local"
)

// An upload counts from its newest part, so a slow client keeps its own.
func TestOnlyIdleUploadsAreNamedAndEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), &tabletest.Memory{}
		slow := &bucket.Upload{Key: "slow"}
		check(t, s.Update(ctx, func(tx table.Tx) error {
			for _, name := range []string{"cache", "layers"} {
				e, err := bucket.Create(tx, name, bucket.Settings{})
				check(t, err)
				for i := range uploadsPerView + 4 {
					u := &bucket.Upload{Key: fmt.Sprint("left", i)}
					check(t, e.Begin(u))
					check(t, e.PutPart(u, &bucket.Part{Number: 1, Digest: bucket.Digest{Size: 1 << 20}}))
				}
			}
			return nil
		}))
		check(t, bucket.Update(ctx, s, "cache", func(e *bucket.Editor) error { return e.Begin(slow) }))
		wantNote := func(cutoff time.Time, want string) {
			t.Helper()
			all, err := uploadConcerns(ctx, s, cutoff)
			check(t, err)
			if got := fmt.Sprint(all); !strings.HasPrefix(got, want) || len(all) > 0 && all[0].NeedsPerson() {
				t.Errorf("%s, want a note that begins with %s", got, want)
			}
		}
		wantNote(time.Now().Add(-uploadNamedAfter), "[]")

		time.Sleep(uploadNamedAfter + time.Hour)
		check(t, bucket.Update(ctx, s, "cache", func(e *bucket.Editor) error { return e.PutPart(slow, &bucket.Part{Number: 1}) }))
		wantNote(time.Now().Add(-uploadNamedAfter), "[40 unfinished uploads with 40.0 MiB in cache, layers,")

		check(t, endUploads(ctx, s, time.Now().Add(-uploadEndedAfter)))
		wantNote(time.Now(), "[1 unfinished upload with 0 B in cache,")
	})
}

func TestHintsAreGivenOnceAndAreLimited(t *testing.T) {
	var log []string
	h := &hints{warn: func(text string) { log = append(log, text) }}
	h.explain(s3.Record{Bucket: "plain"})
	for range 3 {
		h.explain(s3.Record{Bucket: "files", RefusedOrigin: "http://shop\n" + strings.Repeat("x", 1000)})
	}
	if len(log) != 1 || len(log[0]) > 400 || strings.Contains(log[0], "\n") {
		t.Errorf("the log has %q", log)
	}
	for i := range 2 * mostHints {
		h.explain(s3.Record{Bucket: fmt.Sprint("bucket", i), Key: "/a", LeadingSlash: true})
	}
	if len(log) != mostHints {
		t.Errorf("%d hints", len(log))
	}
}

func TestAPolicyThatOpensNothingGetsAHint(t *testing.T) {
	for anonymous, want := range map[bool]int{false: 1, true: 0} {
		var log []string
		h := &hints{warn: func(text string) { log = append(log, text) }, anonymous: anonymous}
		h.explain(s3.Record{Operation: "PutBucketPolicy", Bucket: "refused", Code: "NotImplemented"})
		h.explain(s3.Record{Operation: "PutBucketPolicy", Bucket: "files"})
		if len(log) != want {
			t.Errorf("with anonymous=%v, the log has %q", anonymous, log)
		}
	}
}

func TestOnlyAViewOfThePastIsToldToDropAnonymous(t *testing.T) {
	for readOnly, want := range map[bool]string{true: "without --anonymous", false: "--ignore-public-acls"} {
		c := Config{Home: local.Home{Dir: t.TempDir()}, ReadOnly: readOnly, Succession: Succession{At: time.Now()}}
		if next := c.publicConcerns([]string{"shop"})[0].Next; !strings.Contains(next, want) {
			t.Errorf("with ReadOnly=%v: %s", readOnly, next)
		}
	}
}
