package root

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"holdfast/app/jobrun"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/jobcmd"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

// mostOffered is how many snapshots are opened for one completion.
const mostOffered = 500

func vaultOffers(*cobra.Command, string) []string {
	h, err := cli.Home()
	if err != nil {
		return nil
	}
	names, _ := h.Names()
	return names
}

func jobOffers(c *cobra.Command, _ string) (names []string) {
	f, err := jobcmd.FindJobs(c)
	if err != nil {
		return nil
	}
	all, _ := jobrun.Load(f.Config, nil)
	for _, j := range all {
		names = append(names, j.Name)
	}
	return names
}

// cachedSnapshots returns recent snapshots that this machine has seen; none after any failure.
func cachedSnapshots(a *cli.App, c *cobra.Command, prefix string) []catalog.Snapshot {
	h, err := cli.Home()
	if err != nil {
		return nil
	}
	repo := ""
	if f := c.Flag("repo"); f != nil {
		repo = f.Value.String()
	}
	name, err := h.Find(cmp.Or(a.Vault, repo, a.VaultRef()))
	if err != nil {
		return nil
	}
	rep, err := replica.Cached(h, name)
	if err != nil {
		return nil
	}
	all, _ := catalog.New(rep, nil).Recent(c.Context(), prefix, mostOffered)
	return all
}

func snapshotOffers(a *cli.App) offers {
	return func(c *cobra.Command, begun string) []string {
		out := []string{catalog.Latest + "\tthe newest snapshot"}
		for _, s := range slices.Backward(cachedSnapshots(a, c, begun)) {
			id, about := s.ID(), inertWords([]string{cmp.Or(s.Info.Host, s.Device)})
			if len(begun) <= 8 {
				id = id[:8]
			}
			if !s.When().IsZero() {
				about = slices.Insert(about, 0, typed.FormatTime(s.When()))
			}
			out = append(out, id+"\t"+prose.Cut(strings.Join(append(about, inertWords(s.Names())...), " "), 100))
		}
		return out
	}
}

func tagOffers(a *cli.App) offers {
	return func(c *cobra.Command, _ string) (tags []string) {
		for _, s := range cachedSnapshots(a, c, "") {
			tags = append(tags, s.Info.Tags...)
		}
		return inertWords(tags)
	}
}

func hostOffers(a *cli.App) offers {
	return func(c *cobra.Command, _ string) (hosts []string) {
		for _, s := range cachedSnapshots(a, c, "") {
			hosts = append(hosts, s.Info.Host)
		}
		return inertWords(hosts)
	}
}

// inertWords returns, sorted and once each, the words that mean nothing to a shell or to cobra's scripts.
// A stolen device chooses its tags, and those scripts pass what is offered through eval.
func inertWords(words []string) []string {
	special := func(r rune) bool {
		return !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark) && !strings.ContainsRune("._-+/:=@", r)
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(words))), func(w string) bool {
		return w == "" || len(w) > 255 || strings.ContainsAny(w[:1], "_-:=@") || strings.ContainsFunc(w, special) || !visible.Plain(w)
	})
}
