//go:build slow

package keptkit

import (
	"crypto/rand"
	"slices"
	"strconv"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/seal"
	"holdfast/vault/local"
)

func TestAKitWithoutItsLineEndsHasLittleOtherText(t *testing.T) {
	entropy, err := seal.NewEntropy(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	text := local.Kit{
		Entropy: entropy, Vault: ident.SumDagCBOR(nil), Network: "street", Name: "shop", Disks: []string{"/mnt/backups/holdfast"},
		Bootstrap: slices.Repeat([]string{"/ip4/192.0.2.1/tcp/4700/p2p/" + strings.Repeat("x", 52)}, 4),
	}.Text()
	wordsAlone := local.Kit{Entropy: entropy}
	for name, form := range map[string]string{
		"one line": strings.Join(strings.Fields(text), " "),
		"JSON":     `{"note": ` + strconv.Quote(text) + "}",
		"HTML":     "<p>" + strings.ReplaceAll(text, "\n", "<br>") + "</p>",
	} {
		if other := otherBytes(form, wordsAlone); other > mostOtherBytes {
			t.Errorf("%s: %d other bytes", name, other)
		}
		logins := strings.Repeat(" login: anna secret", 40)
		if other := otherBytes(form+logins, wordsAlone); other <= mostOtherBytes {
			t.Errorf("%s with many logins: only %d other bytes", name, other)
		}
	}
}
