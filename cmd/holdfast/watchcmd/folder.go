package watchcmd

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/lazy"
	"holdfast/internal/system/shell"
)

// fromHere makes a shell command change to the current directory first, if it names a file relative to it.
func fromHere(command string) string {
	for word := range strings.FieldsSeq(command) {
		word = strings.Trim(word, `"';`)
		if info, err := os.Stat(word); err != nil || !info.Mode().IsRegular() || filepath.IsAbs(word) {
			continue
		}
		if runtime.GOOS == "windows" {
			return `cd /d "` + cli.Absolute(".") + `"& ` + command
		}
		return "cd " + shell.Quote(cli.Absolute(".")) + "; " + command
	}
	return command
}

// changeOfFolder matches no path with a variable: a change into a restored folder decides what a drill checks.
var changeOfFolder = lazy.Regexp(`^(cd ('[^']*'|\\'|[^\s;'$])+; |cd /d "[^"%]*"& )+`)

// withoutFolder returns a command without what fromHere puts before it.
func withoutFolder(command string) string { return changeOfFolder().ReplaceAllString(command, "") }

var anyChangeOfFolder = lazy.Regexp(`^(cd ('[^']*'|\\'|[^\s;'])+; )+`)

// withoutAnyFolder returns the text by which a drill log that names no folder knows a command.
func withoutAnyFolder(command string) string {
	return anyChangeOfFolder().ReplaceAllString(command, "")
}
