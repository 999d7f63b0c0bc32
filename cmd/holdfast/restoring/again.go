package restoring

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"holdfast/internal/system/shell"
)

// commandLine is the arguments of a restore, from which hints make its variants.
type commandLine []string

func (c commandLine) String() string { return shell.Words(append([]string{"holdfast"}, c...)...) }

// with adds flags. They must come before a "--".
func (c commandLine) with(flags ...string) commandLine {
	end := slices.Index(c, "--")
	if end < 0 {
		end = len(c)
	}
	return slices.Concat(c[:end], flags, c[end:])
}

// without takes out a flag and its value.
func (c commandLine) without(flag string) (rest commandLine) {
	for i := 0; i < len(c); i++ {
		if c[i] == flag {
			i++
		} else if !strings.HasPrefix(c[i], flag+"=") {
			rest = append(rest, c[i])
		}
	}
	return rest
}

// withSnapshot puts another SNAP[:PATH] in the place of the one that was typed, or adds it if none was.
func (c commandLine) withSnapshot(typed, other string) commandLine {
	takesName := []string{"--target", "-t", "--tag", "--host", "--device", "--vault"}
	words := slices.Clone(c)
	for i := 1; i < len(words); i++ {
		before, found := strings.CutSuffix(words[i], typed)
		isArgument := before == "" && !slices.Contains(takesName, words[i-1])
		isValue := before == "--snapshot="
		if !found {
			continue
		}
		if isArgument || isValue {
			words[i] = before + other
			return words
		}
	}
	return append(words, other)
}

// withTarget returns the command with another target.
func (c commandLine) withTarget(old, target string) commandLine {
	words := slices.Clone(c)
	for i, word := range slices.Backward(words) {
		flag, isValue := strings.CutSuffix(word, old)
		if flag == "" && i > 0 {
			flag = words[i-1]
		}
		if isValue && slices.Contains([]string{"--target", "--target=", "-t", "-t="}, flag) {
			words[i] = strings.TrimSuffix(word, old) + target
			return words
		}
	}
	return c.with("--target", target) // the last one counts
}

// unusedFolder returns a name that nothing has, by adding a number if need be.
func unusedFolder(wanted string) string {
	name := wanted
	for n := 2; ; n++ {
		if _, err := os.Lstat(name); err != nil {
			return name
		}
		name = fmt.Sprint(wanted, "-", n)
	}
}
