package reference

import (
	"maps"
	"os"
	"slices"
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

func pageOf(code string) (string, error) { return Messages(treeOf(code)) }

// treeOf takes the declarations of one command package, with ' in place of backquotes.
func treeOf(code string) fstest.MapFS {
	file := func(text string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, "'", "`"))}
	}
	return fstest.MapFS{
		"cmd/holdfast/a/a.go": file("package a\nimport \"holdfast/node\"\n" + code),
		"node/node.go":        file("package node\ntype State string\ntype Disk struct { Size int64 'json:\"size\"' // in bytes\n}"),
	}
}

const embeddingMessage = `
type base struct {
	Vault string 'json:"vault"'
	Name  string 'json:"name"'
}
func (*outer) MessageType() string { return "disks" }
// outer is printed by list.
type outer struct {
	*base
	Name   node.State           'json:"name,omitempty"' // a | b
	ByName map[string]node.Disk 'json:"by_name"' // all
	Raw    []byte // the bytes
	Left   bool 'json:"-"'
	hidden chan int
}`

func wantPage(t *testing.T, code, want string) {
	t.Helper()
	page, err := pageOf(code)
	got := strings.TrimPrefix(page, introduction)
	if err != nil || got != strings.ReplaceAll(strings.ReplaceAll(want, "'", "`"), "’", "'") {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestFieldsFollowEncodingJSON(t *testing.T) {
	wantPage(t, embeddingMessage, `
## disks

Printed by list.

| field | type | meaning |
|---|---|---|
| 'vault' | string, optional | the vault’s ID |
| 'name' | string, optional | a \| b |
| 'by_name' | map of object | all |
| 'by_name.*.size' | integer | in bytes |
| 'Raw' | base64 | the bytes |
`)
}

const sharingMessages = `
func (diskMessage) MessageType() string { return "disk" }
// diskMessage is printed by show.
type diskMessage struct {
	node.Disk
	Others []node.Disk 'json:"others"' // beside it
}`

func TestSharedObjectIsDescribedOnce(t *testing.T) {
	wantPage(t, sharingMessages, `
## disk

Printed by show.

| field | type | meaning |
|---|---|---|
| '…' | [disk object](#disk-object) | all of its fields |
| 'others' | array of [disk object](#disk-object) | beside it |

## Shared objects

### disk object

| field | type | meaning |
|---|---|---|
| 'size' | integer | in bytes |
`)
}

func TestMessageFieldsIncludeThoseOfSharedObjects(t *testing.T) {
	fields, err := MessageFields(treeOf(embeddingMessage + sharingMessages))
	want := map[string][]string{
		"disk":  {"size", "others", "others[].size"},
		"disks": {"vault", "name", "by_name", "by_name.*.size", "Raw"},
	}
	if err != nil || !maps.EqualFunc(fields, want, slices.Equal) {
		t.Errorf("got %v, %v", fields, err)
	}
}

func TestMessagesThatCannotBeDescribed(t *testing.T) {
	const method = "\nfunc (m) MessageType() string { return \"m\" }"
	for code, want := range map[string]string{
		"// m is printed by x.\ntype m struct{ A int }" + method:                        "need a comment that says what they mean",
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
