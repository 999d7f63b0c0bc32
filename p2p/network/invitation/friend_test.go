//go:build slow

package invitation

import (
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/p2p/friendrpc"
	"holdfast/p2p/reach"
)

var friendKinds = []Kind{Keep, KeepRead, KeepAddress, KeepCall}

func friendExample(t testing.TB, kind Kind) (Friend, string) {
	at, _ := reach.ParseEndpoint("nas.example:4820")
	f := Friend{Kind: kind, Key: ident.NewPrivateKey([32]byte{1}).Public(), Space: friendrpc.SpaceID{1, 2, 3, 4, 5, 6}, Endpoints: []reach.Endpoint{at}}
	if f.hasSecret() {
		f.Secret = friendrpc.Secret{1}
	}
	if kind == Keep {
		f.Expires = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	line, err := f.Line()
	if err != nil {
		t.Fatal(err)
	}
	return f, line
}

func TestFriendsLinesSurviveMail(t *testing.T) {
	for _, kind := range friendKinds {
		f, line := friendExample(t, kind)
		e, err := Open([]byte("Hi,\r\n> > " + wrapped(strings.ToUpper(line), 50, "=\r\n") + ", thanks"))
		if got, unread := e.Friend(kind); errors.Join(err, unread) != nil || !reflect.DeepEqual(got, f) {
			t.Errorf("kind %d: %+v, %v, %v", kind, got, err, unread)
		}
		if _, err := e.Network(); !errors.Is(err, ErrKind) || strings.Contains(err.Error(), "newer") {
			t.Errorf("kind %d as an invitation to a network: %v", kind, err)
		}
	}
}

func TestFriendVector(t *testing.T) {
	_, line := friendExample(t, Keep)
	if page, err := os.ReadFile("../../../docs/spec/friend.md"); !strings.Contains(string(page), line) {
		t.Errorf("the page lacks %s: %v", line, err)
	}
}

func FuzzFriend(f *testing.F) {
	for _, kind := range friendKinds {
		_, line := friendExample(f, kind)
		e, _ := Open([]byte(line))
		f.Add(byte(kind), e.Contents)
	}
	f.Fuzz(func(t *testing.T, kind byte, contents []byte) {
		got, err := Envelope{Kind(kind), contents}.Friend(friendKinds...)
		if err != nil {
			return
		}
		line, err := got.Line()
		e, _ := Open([]byte(line))
		if again, _ := e.Friend(Kind(kind)); !reflect.DeepEqual(again, got) {
			t.Errorf("%+v comes back as %+v: %v", got, again, err)
		}
	})
}
