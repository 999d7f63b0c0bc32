package root

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
)

// notEmptyTag is a --tag or --keep-tag whose empty value means snapshots without tags, with --compat restic.
type notEmptyTag struct {
	cli.NotEmpty
	app   *cli.App
	empty func()
}

// Set reads what was typed.
func (t notEmptyTag) Set(text string) error {
	if text != "" || !t.app.LikeRestic() {
		return t.NotEmpty.Set(text)
	}
	t.empty()
	return t.Value.Set(text)
}

// acceptEmptyTags lets a verb take empty tags, and returns the check to make before it runs. An unset shell
// variable looks the same, so verbs that change something need a flag that confirms them.
func acceptEmptyTags(a *cli.App, c *cobra.Command) (check func() error) {
	var empty string
	for _, name := range []string{"tag", "keep-tag"} {
		if f := c.Flags().Lookup(name); f != nil {
			if strict, ok := f.Value.(cli.NotEmpty); ok {
				f.Value = notEmptyTag{strict, a, func() { empty = name }}
			}
		}
	}
	allowed := !slices.Contains([]string{"forget", "rewrite", "tag", "restore"}, c.Name())
	if !allowed {
		c.Flags().BoolVar(&allowed, "allow-empty-tag", false, "with --compat restic, take an empty tag for the snapshots without tags")
	}
	return func() error {
		if dry, _ := c.Flags().GetBool("dry-run"); empty == "" || allowed || dry {
			return nil
		}
		return exit.WithHint(fmt.Errorf("--%s is empty (is a shell variable not set?); nothing was changed", empty), exit.Usage,
			"give a tag, or add --allow-empty-tag if you mean the snapshots without tags")
	}
}
