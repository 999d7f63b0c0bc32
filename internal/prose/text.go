package prose

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Plural says "1 shard" and "4 shards".
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// ListOf is a list that is never null in JSON.
func ListOf(list []string) []string {
	if list == nil {
		return []string{}
	}
	return list
}

// OneLine joins the lines of what the libraries below say.
func OneLine(s string) string {
	var lines []string
	for line := range strings.Lines(s) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

// Cut shortens what the libraries below say to what a person reads; --json has it all.
func Cut(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "") + " ..."
}

// Short is a fingerprint of a key for people's eyes.
func Short(key string) string {
	return strings.TrimPrefix(key, "z6Mk")[:min(10, len(strings.TrimPrefix(key, "z6Mk")))]
}

func Mark(is bool, text string) string {
	if is {
		return text
	}
	return ""
}

// Some names the first of many.
func Some(names []string) string {
	const most = 4
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
}

func StampText(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }
