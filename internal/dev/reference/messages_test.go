package reference

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestMessageReference(t *testing.T) {
	page, err := Messages(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	CheckPage(t, "json.md", page)
}

// pageOf takes the declarations of one command package, with ' in place of backquotes.
func pageOf(code string) (string, error) {
	file := func(text string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "'", "`"))}
	}
	return Messages(fstest.MapFS{
		"cmd/holdfast/a/a.go": file("package a\nimport \"holdfast/node\"\n" + code),
		"node/node.go":        file("package node\ntype State string\ntype Disk struct { Size int64 'json:\"size\"' // in bytes\n}"),
	})
}

func TestFieldsFollowEncodingJSON(t *testing.T) {
	page, err := pageOf(`
type base struct {
	ID   string 'json:"id"'
	Name string 'json:"name"'
}
func (*outer) MessageType() string { return "disks" }
// outer is printed by list.
type outer struct {
	*base
	Name   node.State           'json:"name,omitempty"' // a | b
	Disks  []node.Disk          'json:"disks"'
	ByName map[string]node.Disk 'json:"by_name"'
	Raw    []byte
	Left   bool 'json:"-"'
	hidden chan int
}
// inherits is printed by show.
type inherits struct{ outer }`)
	table := `
| field | type | meaning |
|---|---|---|
| 'id' | string, optional |  |
| 'name' | string, optional | a \| b |
| 'disks' | array of object |  |
| 'disks[].size' | integer | in bytes |
| 'by_name' | map of object |  |
| 'by_name.*.size' | integer | in bytes |
| 'Raw' | base64 |  |
`
	want := strings.ReplaceAll("\n## disks\n\nPrinted by show.\n"+table+"\nPrinted by list.\n"+table, "'", "`")
	if got := strings.TrimPrefix(page, introduction); err != nil || got != want {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestMessagesThatCannotBeDescribed(t *testing.T) {
	const method = "\nfunc (m) MessageType() string { return \"m\" }"
	for code, want := range map[string]string{
		"type m struct{}" + method:                                                      "needs a comment",
		"// m is printed by x.\ntype m struct{ A chan int }" + method:                   "is not known",
		"// m is printed by x.\ntype m struct{ A []m }" + method:                        "nested too deeply",
		"// m is printed by x.\ntype m int\nfunc (m) MessageType() string { return t }": "no string literal",
	} {
		if _, err := pageOf(code); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, not %q", code, err, want)
		}
	}
}
