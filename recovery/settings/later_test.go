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

func TestAllKeysTravelTogether(t *testing.T) {
	s := collected(t, "[jobs.shop]\npaths = [\"/shop\"]\nsmall-chunks = false\ntags = [\"till\"]\n", "s3cr3tw0rd")
	item, _, err := Encode(s)
	must(t, err)
	var e envelope
	must(t, wire.DecodeVersion(item, version, &e))
	plain, err := io.ReadAll(flate.NewReader(bytes.NewReader(e.Deflate)))
	must(t, err)
	var stored Settings
	must(t, wire.Decode(plain, &stored))
	if job := stored.Jobs[0]; !slices.Equal(job.Keys.Values("small-chunks"), []string{"false"}) || job.Later != nil {
		t.Errorf("the job is stored as %+v", job)
	}
}

func TestOnlyKnownLaterKeysAreRead(t *testing.T) {
	keys := Keys{}.With("paths", "/shop")
	item, _, err := Encode(Settings{Jobs: []Job{{Name: "shop", Keys: keys, Later: Keys{}.With("unknown", "true").With("small-chunks", "false")}}})
	must(t, err)
	s, err := Decode(item)
	must(t, err)
	if want := (Job{Name: "shop", Keys: keys.With("small-chunks", "false")}); !reflect.DeepEqual(s.Jobs[0], want) {
		t.Errorf("the job has arrived as %+v", s.Jobs[0])
	}
}
