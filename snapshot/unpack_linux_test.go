package snapshot

import (
	"archive/zip"
	"bytes"
	"testing"
	"time"
)

// Tools of Windows read the form of MS-DOS as local time, or that of NTFS.
func TestZipTimes(t *testing.T) {
	for stored, dos := range map[Time]string{
		{1_783_000_000, 123_456_700}: "2026-07-02 22:46:40", {170_000_000, 0}: "1980-01-01 00:00:00", {-1e9, 0}: "1980-01-01 00:00:00", {5e9, 0}: "2107-12-31 23:59:58",
	} {
		var out bytes.Buffer
		w, head := zip.NewWriter(&out), &zip.FileHeader{Name: "f"}
		setZipTime(head, stored, time.FixedZone("", 9*3600))
		_, err := w.CreateHeader(head)
		must(t, err)
		must(t, w.Close())
		r, err := zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))
		must(t, err)
		if f := r.File[0]; !f.Modified.Equal(stored.Time()) || f.ModTime().Format(time.DateTime) != dos { //nolint:staticcheck // it reads the old form
			t.Errorf("%v: %+v", stored, f.FileHeader)
		}
	}
}
