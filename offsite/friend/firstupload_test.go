//go:build slow

package friend

import (
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/offsite/layout"
)

// silenceText returns the warning about absent backups, or "".
func (m *machine) silenceText() string {
	s, err := m.Survey()
	m.must(err)
	s.Holdings[0].Rights.Writer[0] = 1 // an owner has used the line
	for _, c := range s.Concerns() {
		if c.Kind == KindSilence && c.NeedsPerson() {
			return c.Subject + "; " + c.Next
		}
	}
	return ""
}

func TestProgressChangesTheWordingOfSilenceButNeverEndsIt(t *testing.T) {
	m := newMachine(t)
	b := m.boot()
	old, fresh := ident.NewCID(ident.DagCBOR, [32]byte{1}), ident.NewCID(ident.DagCBOR, [32]byte{3})
	put := func(vault ident.CID, o layout.Object) {
		_, err := m.open(b).Put(t.Context(), o.Name(vault), 1, strings.NewReader("x"), m.time.Add(60*day))
		m.must(err)
	}
	shard := func(number byte) layout.Object {
		return layout.Object{Kind: layout.Shard, ID: ident.NewCID(ident.DagCBOR, [32]byte{number})}
	}
	want := func(has, lacks string) {
		t.Helper()
		if text := m.silenceText(); !strings.Contains(text, has) || strings.Contains(text, lacks) {
			t.Fatalf("on %s: %q", m.time, text)
		}
	}
	charter := layout.Object{Kind: layout.Charter, Number: 1}
	put(old, charter)
	m.must(m.put(b))
	m.wait(11 * day)
	put(old, shard(0))
	want("thief", "first upload")

	put(fresh, charter)
	for month := range byte(6) {
		put(fresh, shard(month))
		m.wait(2 * day)
		want("first upload", "thief")
		m.wait(28 * day)
		want("thief", "first upload")
	}
}
