package datakind

import (
	"slices"
	"testing"
)

func TestAForgottenKindIsLeftOut(t *testing.T) {
	r := NewReport()
	r.Handle(Snapshots, 2)
	r.Handle(Objects, 0)
	r.Leave("they are old", BucketObjects)
	r.Handle(BucketObjects, 1)
	r.Cover(LockedVersions)
	if got, want := r.Handled(), "2 snapshots, 1 bucket object, locked versions"; got != want {
		t.Errorf("handled %q, want %q", got, want)
	}
	want := []string{"left out: some bucket objects; they are old", "left out: IPFS roots; " + Unhandled}
	if got := r.Omissions(); !slices.Equal(got, want) {
		t.Errorf("omissions %q, want %q", got, want)
	}
}

func TestEveryKindHasItsNouns(t *testing.T) {
	for _, k := range All() {
		if k.Singular() == k.Plural() {
			t.Errorf("%s has no nouns", k)
		}
	}
}
