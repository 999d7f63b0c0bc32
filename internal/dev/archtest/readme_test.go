package archtest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestReadmeIsShort(t *testing.T) {
	const limit = 900
	words := len(strings.Fields(readFiles(t, ".md")["README.md"]))
	if words > limit {
		t.Errorf("the README has %d words, and may have %d", words, limit)
	}
}

// TestServersPage in testnet/scenario types the lines of the start page, which only add zones to those of the README.
func TestReadmeFoundsTheNetworkOfTheStartPage(t *testing.T) {
	pages := readFiles(t, ".md")
	block := regexp.MustCompile("(?s)```sh\n(holdfast network create .*?)\n```")
	withoutZones := regexp.MustCompile(` --zone \w+`).ReplaceAllString(pages["docs/start/servers.md"], "")
	shown := block.FindStringSubmatch(pages["README.md"])
	typed := block.FindStringSubmatch(withoutZones)
	if shown == nil || !slices.Equal(shown, typed) {
		t.Errorf("the README has\n%q\nand docs/start/servers.md, without zones,\n%q", shown, typed)
	}
}
