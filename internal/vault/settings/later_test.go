//go:build slow

package settings

import (
	"bytes"
	"compress/flate"
	"io"
	"reflect"
	"slices"
	"testing"

	"holdfast/internal/wire"
)

func TestLaterKeysTravelApart(t *testing.T) {
	s := collected(t, "[jobs.shop]\npaths = [\"/shop\"]\nsmall-chunks = false\ntags = [\"till\"]\n", "s3cr3tw0rd")
	if got := s.Jobs[0].Keys.Values("small-chunks"); !slices.Equal(got, []string{"false"}) || s.Jobs[0].Later != nil {
		t.Fatalf("the job has arrived as %+v", s.Jobs[0])
	}
	item, _, err := Encode(s)
	must(t, err)
	var e envelope
	must(t, wire.DecodeVersion(item, version, &e))
	plain, err := io.ReadAll(flate.NewReader(bytes.NewReader(e.Deflate)))
	must(t, err)
	var old struct {
		Jobs []struct {
			Keys Keys `cbor:"keys"`
		} `cbor:"jobs"`
	}
	must(t, wire.Decode(plain, &old))
	if want := s.Jobs[0].Keys.Without("small-chunks"); !reflect.DeepEqual(old.Jobs[0].Keys, want) {
		t.Errorf("release 1.4.0 reads %+v, and should read %+v", old.Jobs[0].Keys, want)
	}
}

func TestUnknownLaterKeyIsIgnored(t *testing.T) {
	keys := Keys{}.With("paths", "/shop")
	item, _, err := Encode(Settings{Jobs: []Job{{Name: "shop", Keys: keys, Later: Keys{}.With("of-a-later-release", "true")}}})
	must(t, err)
	s, err := Decode(item)
	must(t, err)
	if want := (Job{Name: "shop", Keys: keys}); !reflect.DeepEqual(s.Jobs[0], want) {
		t.Errorf("the job has arrived as %+v", s.Jobs[0])
	}
}
