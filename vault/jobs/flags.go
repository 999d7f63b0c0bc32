package jobs

import (
	"cmp"
	"strings"
)

// Flag is how a command takes the setting of a job's key.
type Flag struct {
	Name, Short, Usage string
}

// FlagOf returns the flag of a key. Its Usage is empty if the key has none.
func FlagOf(name string) Flag {
	k, _ := keyNamed(name) // an unknown key has no flag
	k.flag.Name = cmp.Or(k.flag.Name, strings.Replace(name, ".", "-", 1))
	return k.flag
}

func countFlag(letter, period string) Flag {
	return Flag{Short: letter, Usage: "keep the newest of each of the last N " + period + "s that have one"}
}

func spanFlag(period string) Flag {
	return Flag{Usage: "keep the newest of each " + period + " within this time before the newest snapshot"}
}

// KeysForFiles names the keys that have no effect on a stream. Their flags have the same names.
func KeysForFiles() []string { return namesOf(func(k key) bool { return k.onFiles }) }

// PlainKeys names the keys that stand directly in a job's table, and only there.
func PlainKeys() []string {
	return namesOf(func(k key) bool { return !k.shared && !strings.Contains(k.name, ".") })
}

func namesOf(is func(key) bool) (names []string) {
	for _, k := range keys() {
		if is(k) {
			names = append(names, k.name)
		}
	}
	return names
}
