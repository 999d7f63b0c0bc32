//go:build slow

package scenario

import "testing"

// This file reads the commands of the manual's page for five shops.

const shopsPage = "five-shops.md"

// everyOwner stands on the page for all shops that have a vault.
const everyOwner = "each"

// shopsParts returns the page's parts, which hold all of its commands. The morning look follows the saving of the keys.
func shopsParts(t *testing.T) (setUp, saveKeys, replace, recovery, comeback []prompt) {
	t.Helper()
	parts := map[string][]prompt{}
	for _, p := range readPage(t, shopsPage).prompts {
		if p.shop == "" {
			t.Fatalf("%s names no shop for %v", shopsPage, p)
		}
		parts[p.heading] = append(parts[p.heading], p)
	}
	setUp, replace, recovery = parts["Set up"], parts["A sixth shop replaces one that leaves"], parts["The founder's machine is destroyed"]
	saveKeys, comeback = parts["Save each node's keys"], parts["The bakery comes back"]
	morning := parts["Look each morning"]
	if len(parts) != 6 || min(len(setUp), len(saveKeys), len(morning), len(replace), len(recovery), len(comeback)) == 0 {
		t.Fatalf("%s has other parts than the scenario types: %v", shopsPage, parts)
	}
	return setUp, append(saveKeys, morning...), replace, recovery, comeback
}

func TestFiveShopsNeedFifteenCommands(t *testing.T) {
	setUp, _, _, _, _ := shopsParts(t)
	vaults := map[string]bool{}
	for _, p := range setUp {
		if p.shop == everyOwner {
			t.Fatalf("%v is five commands", p)
		}
		if p.is("setup") {
			vaults[p.shop] = true
		}
	}
	if len(setUp) > 15 || len(vaults) != 5 {
		t.Fatalf("%d commands set up %d shops; want at most 15 for 5", len(setUp), len(vaults))
	}
}
