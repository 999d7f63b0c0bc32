package root

import (
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
)

// completionLimit is how long the Tab key may take, whatever the disk does.
const completionLimit = 2 * time.Second

// offers returns words for what is being typed, each perhaps with a tab and a description.
type offers func(c *cobra.Command, begun string) []string

// attachCompletion completes, for a command and those below it, flags by their names and arguments by
// the placeholders in Use.
func attachCompletion(a *cli.App, c *cobra.Command) {
	for _, sub := range c.Commands() {
		attachCompletion(a, sub)
	}
	attach := func(f *pflag.Flag) {
		if o := offersForFlag(a, c.Name(), f.Name); o != nil {
			_ = c.RegisterFlagCompletionFunc(f.Name, o.complete) // it fails if the flag has its own
		}
	}
	// Cobra keeps these in a global map, and with them the whole tree, for as long as the process lives.
	if slices.Contains(a.Args, cobra.ShellCompRequestCmd) || slices.Contains(a.Args, cobra.ShellCompNoDescRequestCmd) {
		c.Flags().VisitAll(attach)
		c.PersistentFlags().VisitAll(attach)
	}
	if c.ValidArgsFunction != nil || c.ValidArgs != nil || c.HasSubCommands() {
		return
	}
	c.ValidArgsFunction = func(c *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if o := offersForArgument(a, c, len(args)); o != nil {
			return o.complete(c, args, begun)
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
}

func offersForFlag(a *cli.App, verb, flag string) offers {
	switch {
	case verb == "verify-receipt": // it takes a vault's ID, not its name
		return nil
	case flag == "vault", flag == "repo", verb == "copy" && flag == "to":
		return vaultOffers
	case verb == "restic", verb == "recover": // their snapshots are not in a vault of this machine
		return nil
	case flag == "tag", flag == "keep-tag", verb == "tag" && slices.Contains([]string{"add", "remove", "set"}, flag):
		return lastItem(tagOffers(a))
	case flag == "host":
		return lastItem(hostOffers(a))
	case flag == "snapshot":
		return snapshotOffers(a)
	}
	return nil
}

func offersForArgument(a *cli.App, c *cobra.Command, position int) offers {
	switch name := placeholder(c.Use, position); {
	case c.Name() == "restic", c.Name() == "undo": // they take foreign and deleted snapshots
		return nil
	case strings.HasPrefix(name, "SNAP"):
		return snapshotOffers(a)
	case strings.HasPrefix(name, "JOB"):
		return jobOffers
	}
	return nil
}

// placeholder returns what a usage line calls the argument at a position, counted from 0.
func placeholder(use string, position int) string {
	words := strings.Fields(strings.ReplaceAll(use, "[", ""))
	for i := 1; i < len(words) && words[i] != "|" && words[i] != ">"; i++ {
		switch word := words[i]; {
		case strings.HasPrefix(word, "-"):
			if !strings.HasSuffix(word, "]") {
				i++ // its value
			}
		case position == 0 || strings.Contains(word, "..."):
			return word
		default:
			position--
		}
	}
	return ""
}

// lastItem completes the last item of a list such as "a,b".
func lastItem(item offers) offers {
	return func(c *cobra.Command, begun string) (out []string) {
		before := begun[:strings.LastIndex(begun, ",")+1]
		for _, word := range item(c, begun[len(before):]) {
			out = append(out, before+word)
		}
		return out
	}
}

func (o offers) complete(c *cobra.Command, _ []string, begun string) (out []string, _ cobra.ShellCompDirective) {
	found := make(chan []string, 1)
	go func() { found <- o(c, begun) }() // a read from a disk cannot be cancelled; it ends with the process
	select {
	case out = <-found:
	case <-time.After(completionLimit):
	}
	out = slices.DeleteFunc(out, func(word string) bool { return !strings.HasPrefix(word, begun) })
	return out, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
}
