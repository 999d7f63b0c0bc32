//go:build slow

package remote_test

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"holdfast/internal/dev/seeded"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
)

// withShards returns a server with three objects of the same content, and the last of them.
func withShards(t *testing.T) (s *remotetest.Server, last remote.Version, content []byte) {
	s, content = newServer(t), make([]byte, 300_000)
	rand.NewChaCha8([32]byte{}).Read(content)
	for _, name := range []string{"ledger/a", "shards/b", "shards/c"} {
		var err error
		last, err = s.Put(t.Context(), name, content, time.Time{})
		must(t, err)
	}
	return s, last, content
}

func below(prefix string, f remotetest.Front) remotetest.Front {
	return remotetest.When(func(r *http.Request) bool { return strings.HasPrefix(remotetest.KeyOf(r), prefix) }, f)
}

func TestOneBadObjectIsToldFromAnOutage(t *testing.T) {
	down := remotetest.Refusal(503, "ServiceUnavailable", "")
	ofMinIO := remotetest.Chain(remotetest.WithHeader("Retry-After", "60"),
		remotetest.Refusal(503, "SlowDownRead", "Resource requested is unreadable, please reduce your request rate"))
	for name, c := range map[string]struct {
		front remotetest.Front
		want  error
	}{
		"one is cut":           {below("shards/c", remotetest.BadRange(1000, 1001)), remote.ErrUnreadable},
		"one gets 503":         {below("shards/c", down), remote.ErrUnreadable},
		"one gets MinIO's 503": {below("shards/c", ofMinIO), remote.ErrUnreadable},
		"one gets an odd code": {below("shards/c", remotetest.Refusal(400, "Unheard", "")), remote.ErrUnreadable},
		"one is throttled":     {below("shards/c", remotetest.Refusal(503, "SlowDown", "")), remote.ErrAway},
		"all shards get 503":   {below("shards/", down), remote.ErrAway},
		"none brings a byte":   {below("shards/", remotetest.BadRange(0, 1<<20)), remote.ErrAway},
		"each is cut halfway":  {below("shards/", remotetest.When(remotetest.Every(2), remotetest.BreakOff)), nil},
		"every second fails":   {below("shards/", remotetest.When(remotetest.Every(2), down)), nil},
		"every third fails":    {below("shards/", remotetest.When(remotetest.Every(3), down)), nil},
	} {
		s, v, content := withShards(t)
		s.SetFront(c.front)
		conn := connect(t, s, served, remote.Options{})
		for range 3 {
			got, err := remote.Read(t.Context(), conn, v, v.Size)
			if !errors.Is(err, c.want) || bytes.Equal(got, content) != (c.want == nil) {
				t.Fatalf("%s: %v", name, err)
			}
			if err != nil && !strings.Contains(err.Error(), remotetest.Host) {
				t.Errorf("%s: %q does not name the host", name, err)
			}
		}
		least, most := 5*time.Minute, 6*time.Minute
		if c.want == nil || name == "one is cut" || name == "one gets MinIO's 503" {
			least, most = 0, 20*time.Second
		}
		if waited := s.Clock.Elapsed(); waited < least || waited > most {
			t.Errorf("%s: waited %v", name, waited)
		}
	}
}

func TestPartialOutageIsWaitedOut(t *testing.T) {
	isLong := func(r *http.Request) bool { return r.Header.Get("Range") == "" }
	for name, outage := range map[string]remotetest.Front{
		"503":                 remotetest.Refusal(503, "ServiceUnavailable", ""),
		"a proxy's page":      remotetest.WebPage(502),
		"no byte":             remotetest.BadRange(0, 1<<20),
		"long reads time out": remotetest.When(isLong, remotetest.WebPage(504)),
	} {
		s, v, content := withShards(t)
		s.SetFront(below(v.Name, remotetest.When(func(*http.Request) bool { return s.Clock.Elapsed() < 290*time.Second }, outage)))
		_, err := remote.Read(remote.InHaste(t.Context()), connect(t, s, served, remote.Options{}), v, v.Size)
		if !errors.Is(err, remote.ErrUnreadable) || s.Clock.Elapsed() > 20*time.Second {
			t.Errorf("%s, in haste: %v after %v", name, err, s.Clock.Elapsed())
		}
		notices := 0
		got, err := remote.Read(t.Context(), connect(t, s, served, remote.Options{Say: func(string) { notices++ }}), v, v.Size)
		if err != nil || !bytes.Equal(got, content) || notices == 0 {
			t.Errorf("%s: %v, with %d notices", name, err, notices)
		}
	}
}

// The invariant: every block that the server can read comes back, and every other byte is right or zero.
func TestBadRangeCostsOnlyItsBlocks(t *testing.T) {
	const block = 4096
	s, v, content := withShards(t)
	random := rand.New(rand.NewPCG(seeded.Seed(t), 0))
	ranges := [][2]int64{{0, 1}, {0, v.Size}, {v.Size - 1, v.Size}}
	for range 20 {
		from := random.Int64N(v.Size)
		ranges = append(ranges, [2]int64{from, from + 1 + random.Int64N(v.Size-from)})
	}
	for _, bad := range ranges {
		s.SetFront(below(v.Name, remotetest.BadRange(bad[0], bad[1])))
		gaps := 0
		got, err := remote.Read(t.Context(), remote.PastBadBlocks(connect(t, s, served, remote.Options{}), func(error) { gaps++ }), v, v.Size)
		want := bytes.Clone(content)
		clear(want[bad[0]:min((bad[1]+block-1)/block*block, v.Size)])
		if err != nil || !bytes.Equal(got, want) || gaps != 1 {
			t.Errorf("%v: %d bytes with %d gaps, %v", bad, len(got), gaps, err)
		}
	}
}

func TestOddAnswerIsAskedForAgain(t *testing.T) {
	for name, odd := range map[string]remotetest.Front{
		"an error under 200": remotetest.Refusal(200, "InternalError", ""),
		"a proxy's 403":      remotetest.WebPage(403),
		"nginx's 499":        remotetest.Refusal(499, "", ""),
		"a bad digest":       remotetest.Refusal(400, "BadDigest", ""),
	} {
		s, v, content := withShards(t)
		conn, passes := connect(t, s, served, remote.Options{}), remotetest.Every(3)
		s.SetFront(remotetest.When(func(r *http.Request) bool { return !passes(r) }, odd))
		all, unlisted := names(t.Context(), conn)
		_, unsent := conn.Put(t.Context(), "a", []byte("x"), time.Now().Add(time.Hour))
		count := 0
		s.SetFront(remotetest.When(func(*http.Request) bool { count++; return count <= 3 }, odd))
		got, unread := remote.Read(t.Context(), conn, v, v.Size)
		if err := errors.Join(unlisted, unsent, unread); err != nil || len(all) != 3 || !bytes.Equal(got, content) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSessionTokenIsSentAndNotSaved(t *testing.T) {
	s := newServer(t)
	lacksToken := func(r *http.Request) bool { return r.Header.Get("X-Amz-Security-Token") != "t0ken" }
	s.SetFront(remotetest.When(lacksToken, remotetest.Refusal(403, "InvalidAccessKeyId", "")))
	at, err := remote.ParseAddress(served)
	must(t, err)
	environment := map[string]string{remote.EnvAccessKey: "a", remote.EnvSecretKey: "b", remote.EnvToken: "t0ken"}
	c, err := remote.FindCredentials(at, "", func(name string) string { return environment[name] })
	must(t, err)
	conn, err := s.Open(at, c, remote.Options{})
	must(t, err)
	defer conn.Close()
	if _, err := names(t.Context(), conn); err != nil || bytes.Contains(c.Text(), []byte("t0ken")) {
		t.Errorf("%v; saved as %q", err, c.Text())
	}
}

func TestResticsVariablesAreOnlyForB2(t *testing.T) {
	environment := map[string]string{"B2_ACCOUNT_ID": "a", "B2_ACCOUNT_KEY": "b"}
	for host, want := range map[string]bool{"s3.eu-central-003.backblazeb2.com": true, "s3.example.com": false} {
		at, err := remote.ParseAddress("s3:" + host + "/copy")
		must(t, err)
		if c, err := remote.FindCredentials(at, "", func(name string) string { return environment[name] }); c.IsComplete() != want {
			t.Errorf("%s: %v", host, err)
		}
	}
}
