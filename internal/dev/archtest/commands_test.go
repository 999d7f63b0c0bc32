package archtest

import (
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// runs has the commands that run others.
var runs = map[string][]string{
	"setupcmd":   {"vaultcmd", "jobcmd", "watchcmd", "offsitecmd"},
	"storecmd":   {"vaultcmd", "setupcmd"},
	"offsitecmd": {"vaultcmd"},
	"jobcmd":     {"backupcmd", "releasecmd", "offsitecmd", "watchcmd"},
	"servecmd":   {"offsitecmd"},
	"recovercmd": {"inspectcmd", "restorecmd"},
	"inspectcmd": {"restorecmd"},
	"labcmd":     {"servecmd"},
}

// A command's package imports another's only if it runs that command.
func TestCommandsDoNotImportEachOther(t *testing.T) {
	var want []string
	for command, others := range runs {
		for _, other := range others {
			want = append(want, command+" runs "+other)
		}
	}
	slices.Sort(want)
	isCommand := func(pkg string) bool { return strings.HasPrefix(pkg, module+"/cmd/") && strings.HasSuffix(pkg, "cmd") }
	eachSystem(t, func(t *testing.T, goos string) {
		found := map[string]bool{}
		for pkg, imports := range graph(t, goos) {
			for _, other := range imports {
				if isCommand(pkg) && isCommand(other) {
					found[path.Base(pkg)+" runs "+path.Base(other)] = true
				}
			}
		}
		if got := slices.Sorted(maps.Keys(found)); !slices.Equal(got, want) {
			t.Errorf("the imports say:\n%q\nand the list of this test:\n%q", got, want)
		}
	})
}

func TestOnlyRootExecutesACommandLine(t *testing.T) {
	var found []string
	for name, text := range readFiles(t, ".go") {
		if !strings.HasSuffix(name, "_test.go") && strings.Contains(text, ".SetArgs(") {
			found = append(found, name)
		}
	}
	if !slices.Equal(found, []string{"cmd/holdfast/root/root.go"}) {
		t.Errorf("%q call SetArgs, and only root may; call the other command's function instead", found)
	}
}
