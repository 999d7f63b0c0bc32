//go:build slow

package textfile

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"holdfast/vault/news"
)

// Prometheus's parser reads back what was set, whatever a label holds.
func TestRoundTrip(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.prom")
	odd := rapid.SampledFrom([]string{"", `"`, `\`, `\n`, "\n", "\r", "\xff", "\x00", `"} 1`, "é", " ", strings.Repeat("é", maxLabel)})
	rapid.Check(t, func(t *rapid.T) {
		f := File{}
		for range 20 {
			text := strings.Join(rapid.SliceOfN(odd, 0, 3).Draw(t, "text"), "")
			name := rapid.SampledFrom([]string{"a", "a_b"}).Draw(t, "name")
			f.Set(name, "Help.", Label("source", text).With("kind", rapid.String().Draw(t, "kind")), rapid.Float64().Draw(t, "value"))
		}
		if err := f.Write(path); err != nil {
			t.Fatal(err)
		}
		if got, err := Read(path); err != nil || !reflect.DeepEqual(got, f) {
			t.Fatalf("read %v, %v", got, err)
		}
	})
}

// A label that was cut is not cut again when a later run changes the file.
func TestUpdateKeepsALongSource(t *testing.T) {
	path, source := filepath.Join(t.TempDir(), "a.prom"), Label("source", strings.Repeat("/srv/a ", maxLabel))
	f := File{}
	f.SetNews(source, nil)
	if err := f.Write(path); err != nil {
		t.Fatal(err)
	}
	if err := UpdateNews(path, []news.News{{Kind: news.NewsRequest, Open: true}}); err != nil {
		t.Fatal(err)
	}
	got, err := Read(path)
	if open := got[newsOpen].series; err != nil || len(open) != 1 || open[source] != 1 {
		t.Errorf("%v, %v", open, err)
	}
}

func TestUpdateLeavesAForeignFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.prom")
	for _, text := range []string{"my notes\n", "# TYPE requests_total counter\nrequests_total 3\n"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		err := Update(path, func(File) bool { return true })
		if got, _ := os.ReadFile(path); err == nil || string(got) != text {
			t.Errorf("%q became %q, %v", text, got, err)
		}
	}
}
