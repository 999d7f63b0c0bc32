package gateways

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"holdfast/bucket/changes"
	"holdfast/bucket/table"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/typed"
)

// ReadChoice reads --since, --until and --key. An empty end is the present second, and no span ends later.
func ReadChoice(since, until string, keys []string, now time.Time) (c changes.Choice, err error) {
	c = changes.Choice{Keys: keys, Until: now.Truncate(time.Second).Add(time.Second - 1)}
	if c.Since, _, err = typed.ParsePeriod(since, now); err != nil {
		return c, exit.BadValue("since", err)
	}
	if c.Since.After(c.Until) {
		return c, exit.BadValuef("since", "%s is in the future", typed.FormatTime(c.Since))
	}
	if until != "" {
		_, end, err := typed.ParsePeriod(until, now)
		if err != nil {
			return c, exit.BadValue("until", err)
		}
		if end.Before(c.Until) {
			c.Until = end
		}
	}
	switch {
	case c.Until.Before(c.Since):
		return c, exit.Usagef("--since is later than --until, so nothing could match")
	case slices.ContainsFunc(keys, func(key string) bool { return key == "" || strings.ContainsAny(key, " ,") }):
		return c, exit.Usagef("--key takes the ID or the name of one access key; repeat the flag for several")
	}
	return c, nil
}

// AuthorText names an author in a form that --key accepts.
func AuthorText(a table.Author) string { return cmp.Or(a.Name, a.ID, "(no key recorded)") }
