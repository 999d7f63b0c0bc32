//go:build slow

package overview

import (
	"errors"
	"reflect"
	"testing"

	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/vault/status"
)

func TestOnlyTheMissingFolderIsCalledSilent(t *testing.T) {
	a, b := ident.PublicKey{1}, ident.PublicKey{2}
	store := situation.Store{Folders: []situation.Folder{{Path: "/a"}, {Path: "/b", Fault: situation.Missing}}}
	disk := func(number int, nodes []ident.PublicKey, folders ...string) status.Disk {
		return status.Disk{Number: number, Nodes: nodes, Folders: folders}
	}
	both := []ident.PublicKey{a, b}
	apart := []Operator{{Key: "disk=1", Name: "/a"}, {Key: "disk=2", Name: "/b", Silent: true}}
	for name, c := range map[string]struct {
		disks []status.Disk
		want  []Operator
	}{
		"on one disk":         {[]status.Disk{disk(1, both, "/a", "/b")}, []Operator{{Key: "disk=1", Name: "/a + /b", Silent: true, Absent: []string{"/b"}}}},
		"on two disks":        {[]status.Disk{disk(1, both[:1], "/a"), disk(2, both[1:], "/b")}, apart},
		"one only adds space": {[]status.Disk{disk(1, both, "/a"), disk(2, both[1:], "/b")}, apart},
	} {
		st := status.Status{Places: &status.Places{Disks: c.disks}, Holders: make([]status.HolderStatus, 2)}
		st.Holders[0].Node, st.Holders[1].Node, st.Holders[1].Err = a, b, errors.New("no answer")
		if got := operatorsOf(st, store); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
