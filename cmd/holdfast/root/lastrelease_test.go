package root

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/dev/reference"
)

// lastReleaseFile lists what scripts for the last release may rely on. HOLDFAST_WRITE_RELEASE=1 rewrites it from this source.
const lastReleaseFile = "testdata/last-release.txt"

// surface has the flags of each command, under "holdfast COMMAND", and the fields of each message, under "json TYPE".
type surface map[string][]string

func parseSurface(text string) surface {
	s := surface{}
	for line := range strings.Lines(text) {
		owner, names, _ := strings.Cut(line, ":")
		s[owner] = strings.Fields(names)
	}
	return s
}

func (s surface) String() string {
	var text strings.Builder
	for _, owner := range slices.Sorted(maps.Keys(s)) {
		names := slices.Compact(slices.Sorted(slices.Values(s[owner])))
		text.WriteString(strings.TrimSpace(owner+": "+strings.Join(names, " ")) + "\n")
	}
	return text.String()
}

// currentSurface includes what is hidden, since scripts that use it still work.
func currentSurface(t *testing.T) surface {
	t.Helper()
	fields, err := reference.MessageFields(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	s := surface{}
	for messageType, paths := range fields {
		s["json "+messageType] = paths
	}
	root := newRoot(&cli.App{})
	root.InitDefaultCompletionCmd()
	root.InitDefaultVersionFlag()
	eachCommand(root, func(c *cobra.Command) {
		var flags []string
		add := func(f *pflag.Flag) {
			flags = append(flags, "--"+f.Name)
			if f.Shorthand != "" {
				flags = append(flags, "-"+f.Shorthand)
			}
		}
		c.LocalFlags().VisitAll(add)
		c.InheritedFlags().VisitAll(add)
		s[c.CommandPath()] = flags
	})
	return s
}

// unlisted returns what an earlier surface has and a later one lacks, unless one line of the page names it and its
// command or message in code. The flags of a removed command, and the fields of a removed object, need no line of their own.
func unlisted(earlier, later surface, page string) (missing []string) {
	for owner, names := range earlier {
		_, subject, _ := strings.Cut(owner, " ")
		kept, exists := later[owner]
		if !exists {
			if !hasLineWith(page, subject) {
				missing = append(missing, owner)
			}
			continue
		}
		for _, name := range names {
			isGone := !slices.Contains(kept, name) && hasParent(kept, name)
			if isGone && !hasLineWith(page, subject, name) {
				missing = append(missing, owner+" "+name)
			}
		}
	}
	slices.Sort(missing)
	return missing
}

// hasParent reports whether the object that holds a field is among some fields. It is true for a flag.
func hasParent(fields []string, field string) bool {
	dot := strings.LastIndex(field, ".")
	return dot < 0 || slices.Contains(fields, strings.TrimRight(field[:dot], "[].*"))
}

var codeSpan = regexp.MustCompile("`([^`]+)`")

func hasLineWith(page string, names ...string) bool {
	for line := range strings.Lines(page) {
		code := " "
		for _, span := range codeSpan.FindAllStringSubmatch(line, -1) {
			code += span[1] + " "
		}
		lacks := func(name string) bool { return name != "" && !strings.Contains(code, " "+name+" ") }
		if !slices.ContainsFunc(names, lacks) {
			return true
		}
	}
	return false
}

func TestUpgradePageListsWhatHasGone(t *testing.T) {
	current := currentSurface(t)
	if os.Getenv("HOLDFAST_WRITE_RELEASE") != "" {
		if err := os.WriteFile(lastReleaseFile, []byte(current.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	released, err := os.ReadFile(lastReleaseFile)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../../docs/upgrading.md")
	if err != nil {
		t.Fatal(err)
	}
	// Only the newest changes count. The rest of the page names commands for other reasons.
	newest := regexp.MustCompile(`(?s)\n### Since .*?\n##`).FindString(string(page))
	if newest == "" {
		t.Fatal(`docs/upgrading.md has no section "Since RELEASE"`)
	}
	for _, name := range unlisted(parseSurface(string(released)), current, newest) {
		t.Errorf("%s has gone since the last release; bring it back, or say in docs/upgrading.md what to use instead", name)
	}
}

func TestRemovalsNeedALine(t *testing.T) {
	earlier := parseSurface("holdfast a: --x --y -y\nholdfast a b: --z\njson m: kept list list[].n old old.inner\njson n: f\n")
	later := parseSurface("holdfast a: --new --y\njson m: kept list\n")
	all := []string{"holdfast a --x", "holdfast a -y", "holdfast a b", "json m list[].n", "json m old", "json n"}
	for page, want := range map[string][]string{
		"":                              all,
		"`a --xy`\n`c --x`\na b, m old": all,
		"`a --x`, `-y`\n`holdfast a b`\n`list[].n` and `old` in `m`\n`n`": nil,
	} {
		if got := unlisted(earlier, later, page); !slices.Equal(got, want) {
			t.Errorf("with the page %q, %q are reported, and not %q", page, got, want)
		}
	}
}
