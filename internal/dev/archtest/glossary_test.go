package archtest

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// plainWords are the names of commands that mean what they do in English, or in any shell.
const plainWords = `accept add allow approve assist backup bash break browse change check completion config confirm copy create demo
	diff dismiss down dump export find fish get heal history import init install invite join leave list ls mail man missing mount paper pause
	powershell publish put remove renew resize restart restore resume revoke run serve setup show stats status test ui unpin unpublish up usage verify web zsh`

func TestCommandsAreInTheGlossary(t *testing.T) {
	pages, known := readFiles(t, ".md"), strings.Fields(plainWords)
	for _, m := range regexp.MustCompile(`(?m)^\|([^|]+)`).FindAllStringSubmatch(pages["docs/reference/glossary.md"], -1) {
		known = append(known, strings.Split(strings.ToLower(strings.TrimSpace(m[1])), ", ")...)
	}
	commands := regexp.MustCompile(`(?m)^## holdfast .*?(\S+)$`).FindAllStringSubmatch(pages["docs/reference/commands.md"], -1)
	if len(commands) == 0 {
		t.Fatal("docs/reference/commands.md has no commands")
	}
	for _, m := range commands {
		if !slices.Contains(known, m[1]) && !slices.Contains(known, strings.TrimSuffix(m[1], "s")) {
			t.Errorf("%s: docs/reference/glossary.md has no term %q", m[0], m[1])
		}
	}
}

// unprinted are the enumerations that are no states for a user: those of formats and protocols, which their
// specifications list, values of flags and names of commands, and those that only choose a sentence or a style.
const unprinted = `internal/ident.Label p2p/ledgerrpc.Verb p2p/network.kind p2p/reach.Role p2p/friendrpc.operation bucket.Document bucket.VersionID
	offsite/destination.Cause gateway/ipfs/dag.Scope ledger.Stance ledger.StepKind ledger/member.Order node/identity.KeyKind p2p.State
	cmd/holdfast/cli.compat node/admission.Purpose node/evict.Action node/nodeconfig.VolumeVerb node/nodeconfig.VolumeState web/overview.Act
	app/move.Answer cmd/holdfast/offsitecmd.branchFlag app/messages.WarningKind app/messages.LineLimit health.Fate health.Outage health.Safety vault/jobs.Cause
	placement/margin.Mend snapshot/dblog.Product internal/remedy.Kind internal/unitkind.Kind store/seats.Cause health/situation.Fault health.Part health.Outlet web.inputKind web.tone web.setupStep internal/dev/powercut.op vault/backuprun.Outcome vault/jobs.Hook app/backup/servers.maker`

// enumerations returns the program's string constants that have a named type, by its folder and name.
// Untyped ones whose names begin with State count as the type State.
func enumerations(t *testing.T) map[string][]string {
	t.Helper()
	blocks := regexp.MustCompile(`(?ms)^const \(.*?^\)|^const [^\n]*`)
	constant := regexp.MustCompile(`(?m)^(?:const |\t)(?:\w+ +(?:(\w+)\.)?(\w+)|State[A-Z]\w*) += "([^"]+)"`)
	all := map[string][]string{}
	for name, source := range programSources(t) {
		for _, m := range constant.FindAllStringSubmatch(strings.Join(blocks.FindAllString(source, -1), "\n"), -1) {
			dir := path.Dir(name)
			if m[1] != "" {
				imported := regexp.MustCompile(`"` + module + `/((?:[\w/]+/)?` + m[1] + `)"`).FindStringSubmatch(source)
				if imported == nil {
					continue // a library's type
				}
				dir = imported[1]
			}
			key := dir + "." + cmp.Or(m[2], "State")
			all[key] = append(all[key], m[3])
		}
	}
	return all
}

// Each table of states.md follows a comment that names its types, and has their values in its first column.
func TestStatesAreInTheReference(t *testing.T) {
	left, firstColumn, quoted := enumerations(t), regexp.MustCompile(`(?m)^\|[^|]+`), regexp.MustCompile("`([^`]+)`")
	for _, table := range strings.Split(readFiles(t, ".md")["docs/reference/states.md"], "<!-- values of ")[1:] {
		names, rows, _ := strings.Cut(table, " -->")
		var want, got []string
		for name := range strings.FieldsSeq(names) {
			want = append(want, left[name]...)
			delete(left, name)
		}
		for _, m := range quoted.FindAllStringSubmatch(strings.Join(firstColumn.FindAllString(rows, -1), ""), -1) {
			got = append(got, m[1])
		}
		slices.Sort(got)
		if slices.Sort(want); !slices.Equal(got, slices.Compact(want)) {
			t.Errorf("%s has the values %v, and docs/reference/states.md %v", names, want, got)
		}
	}
	if got, want := slices.Sorted(maps.Keys(left)), slices.Sorted(strings.FieldsSeq(unprinted)); !slices.Equal(got, want) {
		t.Errorf("these types have no table in docs/reference/states.md:\n%v\nand only these need none:\n%v", got, want)
	}
}
