//go:build slow

package backuprun

import (
	"errors"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/snapshot/retention"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/replica"
	"holdfast/vault/segments"
)

func TestPolicyRefusesUnknownTags(t *testing.T) {
	effort.Slow(t)
	t.Parallel()
	s := newInterrupted(t).begin(t)
	var record Result
	for _, retag := range [][]snapshot.Retag{nil, {}} { // a backup, and a record without a change
		var err error
		if record, err = Run(t.Context(), s, Backup{Name: "f", Stream: strings.NewReader("x"), Tags: []string{"a"}, retag: retag}); err != nil {
			t.Fatal(err)
		}
	}
	if partial, err := segments.IsPartial(t.Context(), s.Replica, record.Final.Link); err != nil || !partial {
		t.Errorf("a record lets earlier ones expire: %v", err)
	}
	for _, c := range []struct {
		forget.Forget
		want error
	}{
		{forget.Forget{Policy: retention.Policy{Last: 1}}, nil},
		{forget.Forget{Refs: []string{record.ID()}}, nil},
		{forget.Forget{Policy: retention.Policy{Tags: [][]string{{"b"}}}}, catalog.ErrTagsUnknown},
		{forget.Forget{Policy: retention.Policy{Last: 1, By: retention.Grouping{Tags: true}}}, catalog.ErrTagsUnknown},
		{forget.Forget{Policy: retention.Policy{Last: 1}, Filter: catalog.Filter{Tags: []string{"a"}}}, catalog.ErrTagsUnknown},
	} {
		if _, err := s.Forget.Choose(t.Context(), c.Forget); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestRetagNeedsFullRights(t *testing.T) {
	t.Parallel()
	s := newInterrupted(t).begin(t)
	s.Replica.History.Grants[s.Replica.Device()] = ledger.Grant{Device: s.Replica.Device(), Rights: ledger.Append}
	if _, err := Retag(t.Context(), s, nil, ""); !errors.Is(err, replica.ErrNoRight) {
		t.Errorf("got %v", err)
	}
}

// UnreadableTagRecord returns what commits a record without a change.
func UnreadableTagRecord() Backup {
	return Backup{Name: "f", Stream: strings.NewReader("x"), retag: []snapshot.Retag{}}
}
