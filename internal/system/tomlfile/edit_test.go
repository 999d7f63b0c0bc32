package tomlfile

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	_ "holdfast/internal/dev/seeded"

	"pgregory.net/rapid"
)

const byHand = `# Anna's backups
[jobs.shop]   # the till
  paths = [
    '/srv/shop', # never remove
    "/srv/old",  # until June
  ]
  before = """
[not.a.table]
schedule = "no" # nor a comment
"""
  schedule = "daily 03:30" # after closing
  keep = { daily = 7, within_weekly = "8w" }

# the end
`

func TestEditsKeepWhatWasWrittenByHand(t *testing.T) {
	key := func(names ...string) []string { return append([]string{"jobs", "shop"}, names...) }
	check := func(old, becomes string) func(string, error) {
		return func(got string, err error) {
			t.Helper()
			if want := strings.Replace(byHand, old, becomes, 1); got != want || err != nil {
				t.Errorf("%v\n%s\nwant\n%s", err, got, want)
			}
		}
	}
	check(`"daily 03:30"`, `"hourly"`)(Set(byHand, key("schedule"), "hourly"))
	check("June\n", "June\n    \"C:\\\\new\",\n")(Set(byHand, key("paths"), []string{"/srv/shop", "/srv/old", `C:\new`}))
	check(`"/srv/old",  #`, "#")(Set(byHand, key("paths"), []string{"/srv/shop"}))
	check(`"8w" }`, `"8w", hold = true }`)(Set(byHand, key("keep", "hold"), true))
	check(`"8w"`, `"9w"`)(Set(byHand, key("keep", "within-weekly"), "9w"))
	check("daily = 7, ", "")(Remove(byHand, key("keep", "daily")))
	check(`, within_weekly = "8w"`, "")(Remove(byHand, key("keep", "within-weekly")))
	check("\"8w\" }\n", "\"8w\" }\n  notify.smtp = \"a:25\"\n")(Set(byHand, key("notify", "smtp"), "a:25"))
	check("# the end\n", "# the end\n\n[notify]\nmail = [\"a@b\"]\n")(Set(byHand, []string{"notify", "mail"}, []string{"a@b"}))
	check("", "")(Remove(byHand, key("absent")))
	if _, err := Set(byHand, key("schedule", "below"), true); !errors.Is(err, ErrNoPlace) {
		t.Errorf("a key below a string: %v", err)
	}
}

// document draws one of the ways to write a job. Each comment has a number.
func document(t *rapid.T) string {
	n := 0
	pick := func(texts ...string) string { return rapid.SampledFrom(texts).Draw(t, "form") }
	end := func() string {
		n++
		return pick("\n", "\n\n", fmt.Sprintf(" # c%d \"]\n", n), fmt.Sprintf("\n#c%d\n", n))
	}
	paths := pick(`"/a"`, `[]`, `["/a", '/b']`, "["+end()+`"/a",`+end()+`"/b"`+pick("", ",")+end()+"]", `["/a"`+end()+`, "/b"]`)
	keys := []string{"paths" + pick("=", " = ", "\u00a0=\u00a0") + paths, `'schedule' = """a]"""`, "when = 1979-05-27 07:32:00"}
	keys = append(keys, pick("keep = {}", "keep = { daily = 7 }", "keep={last=1,daily=2,hold=true}", "keep . daily = 7", "other = [{a = 1}]"))
	keys = rapid.Permutation(keys).Draw(t, "keys")[:rapid.IntRange(1, 4).Draw(t, "count")]
	text, prefix := end(), pick("", "shop.", "jobs.shop.", "{")
	if prefix == "{" {
		return text + "[jobs]" + end() + "shop = { " + strings.Join(keys, ", ") + " }" + end()
	}
	text += map[string]string{"": `[ jobs."shop" ]`, "shop.": "[jobs]"}[prefix] + end()
	for _, k := range keys {
		text += pick("", "\t") + prefix + k + end()
	}
	return strings.TrimSuffix(text+pick("", "[[volume]]\npaths = 1\n", "[notify]\n"), pick("", "\n"))
}

// Any series of edits succeeds, keeps every comment, and leaves the values that a map would have.
func TestEditsAgreeWithAMap(t *testing.T) {
	comment := regexp.MustCompile(`# ?c\d+`)
	rapid.Check(t, func(t *rapid.T) {
		text := document(t)
		comments := comment.FindAllString(text, -1)
		want, err := leaves(text)
		for range 4 {
			key := rapid.SampledFrom(strings.Fields("jobs.shop.paths jobs.shop.schedule jobs.shop.keep.daily jobs.shop.keep.hold notify.mail")).Draw(t, "key")
			list, before := rapid.SliceOfN(rapid.SampledFrom([]string{"/a", "/b", `c:\t "x"`}), 0, 3).Draw(t, "list"), text
			if err != nil {
				t.Fatal(err)
			}
			switch path := strings.Split(key, "."); rapid.IntRange(0, 2).Draw(t, "edit") {
			case 0:
				text, err = Remove(text, path)
				delete(want, key)
			case 1:
				text, err = Set(text, path, int64(3))
				want[key] = int64(3)
			default:
				text, err = Set(text, path, append([]string{}, list...))
				items := []any{}
				for _, item := range list {
					items = append(items, item)
				}
				want[key] = items
			}
			if got, _ := leaves(text); err != nil || !reflect.DeepEqual(got, want) || !slices.Equal(comment.FindAllString(text, -1), comments) {
				t.Fatalf("%s in\n%s\nbecame\n%s\n%v", key, before, text, err)
			}
		}
	})
}

// An edit of any text fails, or changes only its key.
func FuzzSet(f *testing.F) {
	f.Add(byHand, "/srv/new")
	f.Add("jobs = { shop = { paths = [ 'a' , ] } }\n[[v]]\na = [[1], {b = 2}]", "\n\"")
	f.Fuzz(func(t *testing.T, text, value string) {
		changed, err := Set(text, []string{"jobs", "shop", "paths"}, []string{value})
		if err != nil {
			return
		}
		want, _ := leaves(text)
		want["jobs.shop.paths"] = []any{value}
		if got, err := leaves(changed); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q became %q: %v", text, changed, err)
		}
	})
}

func TestPastedSyntaxIsTaken(t *testing.T) {
	got, err := leaves("\u200b[a]\n\u00a0\u00a0b\u00a0=\u202f[“x\u00a0y”, ‘C:\\new’, \"“z”\"] # “\u00a0\n")
	if want := []any{"x\u00a0y", `C:\new`, "“z”"}; err != nil || !reflect.DeepEqual(got["a.b"], want) {
		t.Errorf("%q, %v", got, err)
	}
	if err := decode("a = \u00ad\u0085 1"); err == nil || errors.Is(err, ErrBackslash) {
		t.Errorf("a line without a backslash: %v", err)
	}
}
