//go:build slow

package backupcmd

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/snapshot"
)

// The exit code and the figures come from all that could not be read, not from the list.
func TestUnread(t *testing.T) {
	gone := snapshot.Unread{Path: []byte("/srv/caf\xe9"), Error: "input/output error"}
	plain := snapshot.Unread{Path: []byte("/srv/a"), Error: "permission denied", Attributes: true}
	for name, c := range map[string]struct {
		stats snapshot.Stats
		list  []snapshot.Unread
		json  bool
		err   error
		says  []string
		never string
	}{
		"all is well": {},
		"changed":     {stats: snapshot.Stats{Changed: 3, Vanished: 1}},
		"named":       {stats: snapshot.Stats{Unread: 1}, list: []snapshot.Unread{gone}, err: errUnread, says: []string{"input/output error"}, never: "more"},
		"cut":         {stats: snapshot.Stats{Unread: 30, Attributes: 9}, list: []snapshot.Unread{gone, plain}, err: errUnread, says: []string{"and 20 more", "9 files saved without"}},
		"not named":   {stats: snapshot.Stats{Unread: 2}, err: errUnread, says: []string{"and 2 more"}},
		"attributes":  {stats: snapshot.Stats{Unread: 2, Attributes: 2}, list: []snapshot.Unread{plain, plain}, err: errAttributes, says: []string{"2 files saved without"}, never: "more that could"},
		"JSON": {stats: snapshot.Stats{Unread: 1}, list: []snapshot.Unread{gone}, json: true, err: errUnread,
			says: []string{`"item":"/srv/caf` + "\uFFFD" + `"`, `"path_b64":"L3Nydi9jYWbp"`}},
	} {
		out := new(bytes.Buffer)
		a := cli.App{Err: out, JSON: c.json}
		if err := tellUnreadFile(&a, c.stats, c.list); !errors.Is(err, c.err) || err != nil && exit.Explain(err).Exit != exit.Unread {
			t.Errorf("%s: %v", name, err)
		}
		for _, text := range c.says {
			if !strings.Contains(out.String(), text) {
				t.Errorf("%s: no %q in %q", name, text, out)
			}
		}
		if c.never != "" && strings.Contains(out.String(), c.never) {
			t.Errorf("%s: %q", name, out)
		}
	}
}
