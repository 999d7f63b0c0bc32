package concern

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestNewsIsAtMostOneMessageADay(t *testing.T) {
	var got []string
	routes := []Route{{"mail", func(_ context.Context, n Notice) error { got = append(got, n.Text()); return nil }}}
	teller, look := Teller{File: filepath.Join(t.TempDir(), "told")}, Look{Time: time.Now()}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		look.Time = look.Time.Add(9 * time.Hour)
		look.Concerns = append(look.Concerns, Concern{Kind: "gone", Key: name, Subject: name, Severity: Note, Daily: true})
		if err := teller.Tell(t.Context(), routes, look); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"a", "b. Also, c. Also, d"}; !slices.Equal(got, want) {
		t.Errorf("sent %q, want %q", got, want)
	}
}

func TestTheEndOfALossClaimsNoRecovery(t *testing.T) {
	if text := (Notice{Concern: Concern{Kind: "bucket_loss"}, Over: true}).Text(); strings.Contains(text, "RECOVERED") {
		t.Error(text)
	}
}
