//go:build slow

package invitation

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"holdfast/internal/ident"
)

func FuzzMeeting(f *testing.F) {
	key := ident.NewPrivateKey([32]byte{1}).Public()
	m := Meeting{Guardian, [16]byte{2}, key, time.Unix(1_800_000_000, 0).UTC(), "street", []Node{{key, "/ip4/192.0.2.1/tcp/4710"}}}
	line, err := m.Line()
	if err != nil {
		f.Fatal(err)
	}
	e, _ := Open([]byte(line))
	if got, err := e.Meeting(Guardian); err != nil || !reflect.DeepEqual(got, m) {
		f.Fatalf("read back %v, %v", got, err)
	}
	_, asRecovery := e.Meeting(Recovery)
	if _, asNetwork := e.Network(); !errors.Is(asRecovery, ErrKind) || !errors.Is(asNetwork, ErrKind) {
		f.Fatalf("as another kind: %v, %v", asRecovery, asNetwork)
	}
	f.Add(e.Contents)
	f.Fuzz(func(t *testing.T, contents []byte) {
		m, err := Envelope{Guardian, contents}.Meeting(Guardian)
		if err != nil {
			return
		}
		if len(m.Nodes) == 0 || len(m.Nodes) > MaxAddrs {
			t.Fatalf("%d nodes", len(m.Nodes))
		}
		line, err := m.Line()
		if err != nil { // not every binary address has a text that reads back
			return
		}
		e, _ := Open([]byte(line))
		if again, err := e.Meeting(Guardian); err != nil || again.Secret != m.Secret || again.Sender != m.Sender || again.Network != m.Network {
			t.Errorf("%v became %v: %v", m, again, err)
		}
	})
}
