//go:build slow

package remote_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/friendrpc/keeptest"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/reach"
)

const friendText = "friend:z3gbkb64dxoxffmvdquqrchqsww3sbcndnz5nfxg34df22b32t6acaqdaqcqndjh@nas.example:4820"

// pairing is an owner who has redeemed the line for a space.
type pairing struct {
	t      *testing.T
	friend *keeptest.Friend
	space  *keeptest.Space
	line   remote.Line
	key    remote.Credentials
}

func pair(t *testing.T) *pairing {
	p := &pairing{t: t, friend: keeptest.Start(t)}
	p.space = p.friend.Add(8 << 20)
	p.line = p.lineOf(invitation.Keep, p.space.Invite())
	var err error
	if p.key, err = p.redeem(filepath.Join(t.TempDir(), "key"), remote.Credentials{}); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *pairing) lineOf(kind invitation.Kind, secret friendrpc.Secret) remote.Line {
	text, err := invitation.Friend{Kind: kind, Key: p.friend.Key, Space: p.space.ID, Secret: secret, Endpoints: p.friend.Endpoints()}.Line()
	line, unread := remote.ReadLine([]string{text}, nil)
	if err := errors.Join(err, unread); err != nil {
		p.t.Fatal(err)
	}
	return line
}

func (p *pairing) redeem(pending string, kept remote.Credentials) (remote.Credentials, error) {
	return remote.Redeem(p.t.Context(), p.line, pending, kept, remote.Options{Dial: p.friend.Dial})
}

func (p *pairing) open(o remote.Options) remote.Conn {
	o.Dial = p.friend.Dial
	conn, err := remote.Open(p.line.Address, p.key, o)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { conn.Close() })
	return conn
}

func TestFriendIsAStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { remotetest.SuiteWithoutMarkers(t, pair(t).open(remote.Options{Now: time.Now})) })
}

func TestRedeemingCanBeRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, pending := pair(t), filepath.Join(t.TempDir(), "new", "key")
		if again, err := p.redeem(pending, p.key); err != nil || again != p.key {
			t.Errorf("the same line on the paired machine: %v", err)
		}
		if _, err := p.redeem(pending, remote.Credentials{}); !errors.Is(err, remote.ErrLineUsed) {
			t.Errorf("the same line on another machine: %v", err)
		}
		secret := p.space.Invite()
		if _, err := p.redeem(pending, p.key); !errors.Is(err, remote.ErrLineExpired) {
			t.Errorf("a replaced line: %v", err)
		}
		os.Remove(pending)
		p.line = p.lineOf(invitation.Keep, secret)
		first, err := p.redeem(pending, p.key)
		afterCrash, again := p.redeem(pending, p.key)
		if errors.Join(err, again) != nil || first != afterCrash || first == p.key {
			t.Errorf("a new line: %v, and then %v", err, again)
		}
		for _, verb := range []string{"%+v", "%x", "%#v"} {
			if shown := fmt.Sprintf(verb, p.line) + fmt.Sprintf(verb, first); strings.Contains(shown, fmt.Sprintf("%x", secret[:])) {
				t.Error(shown)
			}
		}
	})
}

func TestFriendsRefusalsAreTrue(t *testing.T) {
	set := func(change func(*keeptest.Settings)) func(*pairing) {
		return func(p *pairing) { p.space.Set(change) }
	}
	fails := func(err error) func(*pairing) { return set(func(s *keeptest.Settings) { s.Fails = err }) }
	for name, c := range map[string]struct {
		happens func(*pairing)
		want    []error
	}{
		"off":        {func(p *pairing) { p.friend.Cut(true) }, []error{remote.ErrAway}},
		"replaced":   {func(p *pairing) { p.friend = keeptest.Start(p.t) }, []error{remote.ErrAway, remote.ErrOtherMachine}},
		"new line":   {func(p *pairing) { p.space.Invite() }, []error{remote.ErrRefused}},
		"taken back": {func(p *pairing) { p.friend.Remove(p.space.ID) }, []error{remote.ErrGone, remote.ErrNoBucket}},
		"full":       {set(func(s *keeptest.Settings) { s.Offer = 0 }), []error{remote.ErrFull, remote.ErrCapped}},
		"notice":     {set(func(s *keeptest.Settings) { s.Ends = time.Now() }), []error{remote.ErrNotice}},
		"full disk":  {fails(friendrpc.ErrDiskFull), []error{remote.ErrFriendsDisk, remote.ErrFull}},
		"no disk":    {fails(friendrpc.ErrNoDisk), []error{remote.ErrAway}},
		"reader": {
			func(p *pairing) { p.key = p.lineOf(invitation.KeepRead, p.space.InviteReader()).Credentials() },
			[]error{remote.ErrReadOnly, remote.ErrRefused},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := pair(t)
			c.happens(p)
			start := time.Now()
			_, err := p.open(remote.Options{}).Put(t.Context(), "a", []byte("x"), time.Time{})
			for _, want := range c.want {
				if !errors.Is(err, want) {
					t.Fatalf("%s: %v is not %v", name, err, want)
				}
			}
			misworded := strings.Contains(err.Error(), "provider") || strings.Contains(err.Error(), "bucket")
			if misworded || !remote.IsGeneral(err) || time.Since(start) > 20*time.Second {
				t.Errorf("%s, after %v: %v", name, time.Since(start), err)
			}
		})
	}
}

func TestNoLockAtAFriendWithAnotherClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ctx := pair(t), t.Context()
		conn := p.open(remote.Options{Now: func() time.Time { return time.Now().Add(-2 * time.Hour) }})
		v, err := conn.Put(ctx, "a", []byte("x"), time.Time{})
		_, locked := conn.Put(ctx, "b", []byte("x"), time.Now())
		if err != nil || !errors.Is(locked, remote.ErrClock) || !errors.Is(conn.Lock(ctx, v, time.Now()), remote.ErrClock) {
			t.Errorf("without a lock: %v; with one: %v", err, locked)
		}
		if s, err := remote.StateOf(ctx, conn); s != (remote.SpaceState{Offer: 8 << 20, Used: 1, MayWrite: true, Skew: 2 * time.Hour}) {
			t.Errorf("%+v, %v", s, err)
		}
	})
}

type readingFunc func([]byte) (int, error)

func (f readingFunc) Read(p []byte) (int, error) { return f(p) }

// The friend's machine breaks off every transfer after so many bytes.
func TestReadFromAFriendResumesOnlyWhileItAdvances(t *testing.T) {
	for each, want := range map[int64]error{100 << 10: nil, 100: remote.ErrAway} {
		synctest.Test(t, func(t *testing.T) {
			p, content := pair(t), bytes.Repeat([]byte("0123456"), 50_000)
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
			defer cancel()
			var said string
			conn := p.open(remote.Options{Say: func(text string) { said = text }})
			v, _ := conn.Put(ctx, "a", content, time.Time{})
			cut := readingFunc(func([]byte) (int, error) {
				time.Sleep(time.Second)
				p.friend.Cut(false)
				return 0, io.EOF
			})
			p.space.Set(func(s *keeptest.Settings) {
				s.Reads = func(r io.Reader) io.Reader { return io.MultiReader(io.LimitReader(r, each), cut) }
			})
			got, err := remote.Read(ctx, conn, v, v.Size)
			if !errors.Is(err, want) || err == nil && !bytes.Equal(got, content) {
				t.Errorf("%d bytes at a time: %d bytes, %v", each, len(got), err)
			}
			if want != nil && !strings.Contains(said, "for the friend:") {
				t.Errorf("the notice is %q", said)
			}
		})
	}
}

func TestFriendsAddressSurvivesPaper(t *testing.T) {
	want, err := remote.ParseAddress(friendText)
	comesBack := err == nil && want.String() == friendText
	if !comesBack || want.Host() != "nas.example:4820" || want.IsBucket() {
		t.Fatalf("%s: %v", want, err)
	}
	letters := friendText[len("friend:"):strings.Index(friendText, "@")]
	for _, text := range []string{
		strings.ToUpper(friendText), " " + friendText[:30] + "\r\n  " + friendText[30:] + "\n",
		strings.Replace(friendText, letters, strings.NewReplacer("o", "0", "l", "1").Replace(letters), 1),
	} {
		if got, err := remote.ParseAddress(text); got != want {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
	wrong := []string{"friend:", "friend:" + letters, friendText + ",calls=", friendText + ",router=auto", friendText + ",calls=1,router=x"}
	for i := range letters {
		wrong = append(wrong, strings.Replace(friendText, letters, letters[:i]+map[bool]string{true: "b", false: "a"}[letters[i] == 'a']+letters[i+1:], 1))
	}
	for _, text := range wrong {
		if _, err := remote.ParseAddress(text); !errors.Is(err, remote.ErrAddress) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestLineIsNoAddress(t *testing.T) {
	p := pair(t)
	line, _ := invitation.Friend{Kind: invitation.Keep, Key: p.friend.Key, Space: p.space.ID, Endpoints: p.friend.Endpoints()}.Line()
	for _, text := range []string{line, line[:50], "“" + strings.ToUpper(line[:50]), "Here it is: " + line} {
		if _, err := remote.ParseAddress(text); err != remote.ErrIsLine {
			t.Errorf("%q: %v", text, err)
		}
	}
	if remote.IsLine("/mnt/hfinv1/offsitecopies") || remote.IsLine("hfinventory2027") {
		t.Error("a folder is taken for a line")
	}
}

func TestCallsAreInTheAddress(t *testing.T) {
	at, _ := remote.ParseAddress(friendText)
	other := pair(t).line.Address.WithCalls(reach.Config{Listen: netip.AddrPortFrom(netip.IPv4Unspecified(), reach.CallPort)})
	offer, err := remote.OfferCalls(t.Context(), at, reach.Config{Listen: netip.MustParseAddrPort("127.0.0.1:0")}, []remote.Address{other})
	calls, has := offer.Address.Calls()
	hasOwnPort := has && calls.Listen.Port() > reach.CallPort
	if err != nil || !hasOwnPort || !offer.Address.SamePlace(at) {
		t.Fatalf("%+v, %v", offer, err)
	}
	e, _ := invitation.Open([]byte(offer.Line))
	if f, err := e.Friend(invitation.KeepCall); fmt.Sprint(f.Endpoints) != "["+calls.Listen.String()+"]" {
		t.Errorf("the line has %v: %v", f.Endpoints, err)
	}
	typed, _ := remote.ParseAddress(offer.Address.String())
	if again, err := remote.OfferCalls(t.Context(), typed, reach.Config{}, nil); again.Address != offer.Address || again.Line != offer.Line {
		t.Errorf("%s is offered again as %s: %v", offer.Address, again.Address, err)
	}
}
