package root

import (
	"strings"
	"testing"

	"holdfast/cmd/holdfast/internal/cli"
)

func TestWhichCommandsRunUntilStopped(t *testing.T) {
	for line, want := range map[string]bool{
		"serve s3": true, "serve ipfs": true, "node run": true, "store run": true, "ui": true, "browse": true, "mount": true,
		"watch": true, "watch --once": false, "watch test": false,
		"offsite keep --serve": true, "offsite keep": false,
		"testnet web": true, "testnet up --web": true, "testnet up": false,
		"demo --s3": true, "demo": false,
		"backup": false, "run": false, "restore": false,
	} {
		c, flags, err := newRoot(&cli.App{}).Find(strings.Fields(line))
		if err == nil {
			err = c.ParseFlags(flags)
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		if got := runsUntilStopped(c); got != want {
			t.Errorf("%s: %v, want %v", line, got, want)
		}
	}
}
