package root

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
)

func TestWhichCommandsAreServices(t *testing.T) {
	for line, want := range map[string]bool{
		"serve s3": true, "serve ipfs": true, "node run": true, "store run": true,
		"watch": true, "watch --once": false, "watch test": false,
		"offsite keep --serve": true, "offsite keep": false,
		"ui": false, "browse": false, "mount": false, "testnet web": false, "demo --s3": false,
		"backup": false, "run": false, "restore": false,
	} {
		c, flags, err := newRoot(&cli.App{}).Find(strings.Fields(line))
		if err == nil {
			err = c.ParseFlags(flags)
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if got := isService(c); got != want {
			t.Errorf("%s: %v, want %v", line, got, want)
		}
	}
}
