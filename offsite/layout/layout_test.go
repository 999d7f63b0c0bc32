package layout

import (
	"path/filepath"
	"testing"

	"holdfast/internal/ident"
	"holdfast/store/disk"
)

func objects() (vault ident.CID, all []Object) {
	id := ident.SumDagCBOR([]byte("id"))
	for _, o := range []Object{
		{Kind: Shard, ID: id, Number: 3}, {Kind: Charter, Number: 1}, {Kind: Succession, Number: 12},
		{Kind: Entry, ID: id}, {Kind: Request, ID: id}, {Kind: Release, ID: id}, {Kind: Undo, ID: id},
	} {
		all = append(all, o, o.AsSpare())
	}
	return ident.SumDagCBOR([]byte("vault")), all
}

func TestNamesAreThoseOfAVolume(t *testing.T) {
	vault, all := objects()
	for _, o := range all {
		if named, got, ok := Parse(o.Name(vault)); !ok || named != vault || got != o {
			t.Errorf("%s is read as %v", o.Name(vault), got)
		}
	}
	if got, want := filepath.FromSlash(all[0].Name(vault)), disk.Raw(".").Shard(all[0].Key(vault)); got != want {
		t.Errorf("%s, and on a volume %s", got, want)
	}
}

func FuzzParse(f *testing.F) {
	vault, all := objects()
	for _, o := range all {
		f.Add(o.Name(vault))
		f.Add(o.Name(vault) + "/..")
	}
	f.Fuzz(func(t *testing.T, name string) {
		if vault, o, ok := Parse(name); ok && (o.Name(vault) != name || !filepath.IsLocal(name)) {
			t.Errorf("%q is read as %v", name, o)
		}
	})
}
