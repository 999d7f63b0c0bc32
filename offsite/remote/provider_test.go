//go:build slow

package remote_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

const served = "http://" + remotetest.Host + "/" + remotetest.Bucket

func newServer(t *testing.T) *remotetest.Server {
	return remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewServer)
}

func connect(t *testing.T, s *remotetest.Server, address string, o remote.Options) remote.Conn {
	a, err := remote.ParseAddress(address)
	must(t, err)
	c, err := s.Open(a, remote.Credentials{AccessKey: key.AccessKey, SecretKey: key.SecretKey}, o)
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return c
}

func names(ctx context.Context, s remote.Store) (all []string, _ error) {
	for v, err := range s.List(ctx, "") {
		if err != nil {
			return all, err
		}
		all = append(all, v.Name+"@"+v.ID)
	}
	return all, nil
}

func TestEveryQuirkPassesTheSuite(t *testing.T) {
	for i, q := range remotetest.Quirks(nil) {
		t.Run(q.Provider, func(t *testing.T) {
			s := newServer(t)
			s.NoLocks = !q.Locks
			s.SetFront(remotetest.Quirks(s.Clock)[i].Front)
			remotetest.Suite(t, connect(t, s, q.Address(), remote.Options{Now: time.Now}), q.Locks)
		})
	}
}

func TestPatienceEnds(t *testing.T) {
	busy := remotetest.Refusal(http.StatusServiceUnavailable, "SlowDown", "")
	pause := func(text string) remotetest.Front {
		return remotetest.Chain(remotetest.WithHeader("Retry-After", text), busy)
	}
	for name, c := range map[string]struct {
		front   remotetest.Front // nil: nothing listens
		untried bool
		waits   time.Duration
	}{
		"throttling":                     {busy, false, 5 * time.Minute},
		"throttling of a new address":    {busy, true, 5 * time.Minute},
		"a broken line":                  {remotetest.LoseAnswer, false, 5 * time.Minute},
		"a pause of an hour":             {pause("3600"), false, 0},
		"a pause until a far date":       {pause(time.Now().Add(time.Hour).UTC().Format(http.TimeFormat)), false, 0},
		"no connection":                  {nil, false, 30 * time.Second},
		"a new address without a server": {nil, true, 0},
		"a new address of a web site":    {remotetest.WebPage(http.StatusNotFound), true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s, said := newServer(t), 0
			o := remote.Options{Untried: c.untried, Say: func(string) { said++ }, Clock: s.Clock}
			s.SetFront(c.front)
			conn := connect(t, s, served, o)
			if c.front == nil {
				o.Dial = func(context.Context, string, string) (net.Conn, error) {
					return nil, &net.OpError{Op: "dial", Err: errors.New("refused")}
				}
				conn = open(t, served, o)
			}
			for range 3 { // only the first waits
				if _, err := names(t.Context(), conn); !errors.Is(err, remote.ErrAway) {
					t.Fatal(err)
				}
			}
			if waited := s.Clock.Elapsed(); waited < c.waits || waited > c.waits+10*time.Second || (said > 0) != (c.waits > 0) || said > 5 {
				t.Errorf("waited %v, and said so %d times", waited, said)
			}
		})
	}
}

func TestRetryAfterIsObeyed(t *testing.T) {
	s, refused := newServer(t), 0
	during := remotetest.During(90*time.Second, 0, s.Clock)
	s.SetFront(remotetest.When(func(r *http.Request) bool {
		if during(r) {
			refused++
		}
		return during(r)
	}, remotetest.Chain(remotetest.WithHeader("Retry-After", "90"), remotetest.Refusal(http.StatusTooManyRequests, "", ""))))
	if _, err := names(t.Context(), connect(t, s, served, remote.Options{})); err != nil || refused != 1 {
		t.Errorf("%v after %d refusals", err, refused)
	}
}

// crowded is a provider that refuses a deletion while two others are at work.
type crowded struct {
	remote.Provider
	active, refused atomic.Int64
}

func (c *crowded) Delete(context.Context, remote.Version) error {
	defer c.active.Add(-1)
	if c.active.Add(1) > 2 {
		c.refused.Add(1)
		return remote.Setback{Reason: "slow down", Contact: remote.Answered}
	}
	time.Sleep(time.Second)
	return nil
}

func TestThrottlingSlowsAllRequestsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := new(crowded)
		s := remote.Patient(p, remote.Options{})
		var all sync.WaitGroup
		for range 32 {
			all.Go(func() {
				for range 40 {
					if err := s.Delete(t.Context(), remote.Version{}); err != nil {
						t.Error(err)
					}
				}
			})
		}
		if all.Wait(); p.refused.Load() > 2*32*40 {
			t.Errorf("%d requests were refused", p.refused.Load())
		}
		t.Log(p.refused.Load())
	})
}

func TestWaitEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, begun := new(crowded), time.Now()
		p.active.Store(2)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := remote.Patient(p, remote.Options{}).Delete(ctx, remote.Version{})
		if !errors.Is(err, context.DeadlineExceeded) || time.Since(begun) != time.Minute {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
	})
}

// The invariant: whatever passing faults there are, a listing and a read are exact, or fail without a verdict.
func TestFaultsAreNeitherDamageNorSuccess(t *testing.T) {
	s, content := newServer(t), make([]byte, 5000)
	rand.NewChaCha8([32]byte{}).Read(content)
	var v remote.Version
	for i := range 10 {
		var err error
		v, err = s.Put(t.Context(), fmt.Sprint("name", i/3), content, time.Time{})
		must(t, err)
	}
	want, _ := names(t.Context(), s.Memory)
	faults := []remotetest.Front{
		remotetest.LoseAnswer, remotetest.BreakOff, remotetest.WebPage(200), remotetest.WebPage(302), remotetest.WebPage(404), remotetest.WebPage(502),
		remotetest.Refusal(429, "", ""), remotetest.Refusal(500, "InternalError", ""), remotetest.Refusal(501, "NotImplemented", ""),
		remotetest.Refusal(400, "Unheard", ""), remotetest.Refusal(403, "AccessDenied", "cap exceeded"),
		func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			r.Header.Del("Range")
			next.ServeHTTP(w, r)
		},
	}
	whole := 0
	for seed := range uint64(150) {
		var fronts []remotetest.Front
		for i, fault := range faults {
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			odds := 2 + random.IntN(30)
			fronts = append(fronts, remotetest.When(func(*http.Request) bool { return random.IntN(odds) == 0 }, fault))
		}
		s.SetFront(remotetest.Chain(fronts...))
		c := connect(t, s, served, remote.Options{Locked: true})
		got, unlisted := names(t.Context(), c)
		read, unread := remote.Read(t.Context(), c, v, v.Size)
		if !remote.SaysNothing(unlisted) && !slices.Equal(got, want) || !remote.SaysNothing(unread) && !bytes.Equal(read, content) {
			t.Fatalf("seed %d: listed %q, %v; read %d bytes, %v", seed, got, unlisted, len(read), unread)
		}
		if c.Close(); unlisted == nil && unread == nil {
			whole++
		}
	}
	if whole < 10 {
		t.Errorf("only %d rounds succeeded", whole)
	}
}

// A listing without versions would show the junk, and not the locked version.
func TestLockedBucketIsNeverListedWithoutVersions(t *testing.T) {
	denied := remotetest.Refusal(http.StatusForbidden, "AccessDenied", "")
	for form, unversioned := range map[string]remotetest.Front{
		"501":      remotetest.Refusal(http.StatusNotImplemented, "NotImplemented", ""),
		"Google's": remotetest.Replace("ListVersionsResult", "ListBucketResult", "VersionId", "Generation"),
	} {
		for sign, hidden := range map[string][]string{"the record": {"object-lock", "retention"}, "the settings": {"retention"}, "an object": {"object-lock"}} {
			s := newServer(t)
			_, err := s.Put(t.Context(), "a", []byte("honest"), time.Now().Add(time.Hour))
			must(t, err)
			s.SetFront(remotetest.Chain(remotetest.When(remotetest.Asks("versions"), unversioned), remotetest.When(remotetest.Asks(hidden...), denied)))
			got, err := names(t.Context(), connect(t, s, served, remote.Options{Locked: sign == "the record"}))
			if !errors.Is(err, remote.ErrNoVersions) || len(got) > 0 {
				t.Errorf("%s, with %s: %q, %v", form, sign, got, err)
			}
		}
	}
}

func TestListingOfUnknownFormIsAnError(t *testing.T) {
	for name, pairs := range map[string][]string{
		"another outer element":  {"ListVersionsResult", "Inventory"},
		"other entries":          {"<Version>", "<Item>", "</Version>", "</Item>"},
		"entries in a wrapper":   {"<Version>", "<All><Version>", "</Version>", "</Version></All>"},
		"no names":               {"<Key>", "<Path>", "</Key>", "</Path>"},
		"no sizes":               {"Size>", "Bytes>"},
		"no times":               {"LastModified>", "Changed>"},
		"no word of its end":     {"IsTruncated", "More"},
		"cut short":              {"</ListVersionsResult>", ""},
		"the same page for ever": {"<NextKeyMarker>", "<NextKeyMarker>!"},
	} {
		s := newServer(t)
		for i := range 5 {
			_, err := s.Put(t.Context(), fmt.Sprint(i), []byte("x"), time.Time{})
			must(t, err)
		}
		s.SetFront(remotetest.Replace(pairs...))
		if got, err := names(t.Context(), connect(t, s, served, remote.Options{})); !errors.Is(err, remote.ErrAnswer) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestOtherAddressIsShownAndNotVisited(t *testing.T) {
	const regional = "s3.eu-1.provider.test"
	redirect := func(to string) remotetest.Front {
		return remotetest.Chain(remotetest.WithHeader("Location", to), remotetest.Refusal(http.StatusTemporaryRedirect, "TemporaryRedirect", ""))
	}
	for _, c := range []struct {
		front       remotetest.Front
		given, want string
	}{
		{redirect("http://" + regional + "/copy/?location"), served + "/shop", regional + "/copy/shop"},
		{redirect("http://copy." + regional + "/"), served, regional + "/copy"},
		{remotetest.Chain(remotetest.Replace("</Error>", "<Endpoint>copy."+regional+"</Endpoint></Error>"), remotetest.Refusal(301, "PermanentRedirect", "")), served, regional + "/copy"},
		{nil, "http://copy." + remotetest.Host + "/copy", remotetest.Host + "/copy"},
		{nil, "http://copy." + remotetest.Host + "/shop/a", remotetest.Host + "/copy/shop/a"},
	} {
		s := newServer(t)
		s.SetFront(c.front)
		var moved remote.Moved
		_, err := names(t.Context(), connect(t, s, c.given, remote.Options{}))
		if !errors.As(err, &moved) || strings.TrimPrefix(moved.To.String(), "s3:http://") != c.want {
			t.Errorf("%s: %v", c.given, err)
		}
	}
}

func TestTwins(t *testing.T) {
	m, content := remotetest.NewMemory(time.Now), make([]byte, 200_000)
	put := func(etag string) remote.Version {
		v, err := m.Put(t.Context(), "a", content, time.Time{})
		must(t, err)
		v.ETag = etag
		return v
	}
	first, again := put("1"), put("2")
	content[len(content)-1]++
	twins := remote.Twins{Store: m}
	for other, want := range map[remote.Version]bool{again: true, put("3"): false, put(""): false} {
		if same, err := twins.Are(t.Context(), first, other); err != nil || same != want {
			t.Errorf("%+v: %t, %v", other, same, err)
		}
	}
	m.Before = func(remotetest.Request, string) error { return remote.ErrAway }
	if _, err := twins.Are(t.Context(), first, again); !errors.Is(err, remote.ErrAway) {
		t.Errorf("during an outage: %v", err)
	}
}

func TestUnreadableOverwriteIsNoTwin(t *testing.T) {
	m := remotetest.NewMemory(time.Now)
	kept, err := m.Put(t.Context(), "kept", []byte("one"), time.Time{})
	must(t, err)
	added := remote.Version{Name: "added", Size: kept.Size, ETag: "other"}
	for refusal, want := range map[error]error{remote.ErrRefused: nil, remote.ErrAnswer: nil, remote.ErrAway: remote.ErrAway} {
		m.Before = func(_ remotetest.Request, name string) error {
			if name == added.Name {
				return refusal
			}
			return nil
		}
		twins := remote.Twins{Store: m}
		if same, err := twins.Are(t.Context(), kept, added); same || !errors.Is(err, want) {
			t.Errorf("%v: %t, %v", refusal, same, err)
		}
	}
}
