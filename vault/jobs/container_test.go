package jobs

import (
	"slices"
	"testing"
)

func TestOnlySetupsWordsAreAContainer(t *testing.T) {
	for _, c := range []Container{{"/usr/bin/docker", "shop-db-1", true}, {"podman", "db", false}} {
		got, rest, found := ContainerOf(append(c.Words(), "dump", "--all"))
		if !found || got != c || !slices.Equal(rest, []string{"dump", "--all"}) {
			t.Errorf("%+v is read as %+v and %q", c, got, rest)
		}
		for i := range c.Words() {
			words := append(c.Words(), "dump")
			words[i] = "--env=PASSWORD=secret"
			if _, _, found := ContainerOf(words); found {
				t.Errorf("%q is taken for setup's", words)
			}
		}
	}
}
