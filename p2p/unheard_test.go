package p2p

import (
	"slices"
	"strings"
	"testing"
)

func TestUnheardBootstrapNodesAreNamed(t *testing.T) {
	live, dead := start(t), build(t)
	gone := dead.Addrs()[0]
	if err := dead.Close(); err != nil {
		t.Fatal(err)
	}
	h := start(t, asClient(), withBootstrap(live.Addrs()[0], gone))
	told := make(chan []string, 1)
	h.TellUnheard(0, func(addrs []string) { told <- addrs })
	until(t, "the silent node is named", func() bool { return len(told) > 0 })
	want, _, _ := strings.Cut(gone, "/p2p/")
	if got := <-told; !slices.Equal(got, []string{want}) {
		t.Errorf("named %q, want %q", got, want)
	}
}
