//go:build slow

package years

import (
	"encoding/json"
	"strings"
	"testing"

	"holdfast/internal/dev/effort"
)

// An operator evicts a vault twice. The first notice is cancelled by a backup, and the second frees the space.
func TestAnAbandonedVaultIsEvicted(t *testing.T) {
	effort.Slow(t)
	w := newWorld(t, story{seed: 1})
	w.startTestnet()
	w.begin()
	w.stopGateway()
	stranger := w.newMachine("watcher")
	onNode := func(name string, args ...string) result {
		return w.run(stranger, append(append([]string{"node"}, args...), "--dir", w.net.NodeDir(name))...)
	}
	evict := func(flags ...string) result { return onNode("node-2", append([]string{"evict", w.vault}, flags...)...) }
	want := func(r result, code int, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if !strings.Contains(r.String(), text) || r.code != code {
				t.Errorf("day %d: want exit code %d and %q, not %s", w.day, code, text, r)
			}
		}
	}
	pass := func(days int) {
		w.day += days
		w.setClock(0)
		for _, loop := range []string{"note notices", "follow evictions", "remove evicted shards"} {
			w.call([]string{loop})
		}
	}

	want(evict(), 64, "last backup 2021-01-03", "holds on ", "with you backups stop after 2", "without you backups stop after 1", "--yes")
	want(evict("--yes"), 0, "notice is given until 2021-03-04", "--confirm")
	want(onNode("node-3", "status"), 0, "op-2 has given notice")
	want(w.run(w.shop, "status"), 0, "op-2 has given notice", "backups stop after 1 more loss")
	seen := w.run(stranger, "watch", "--once", "--json", "--vault", w.vault, "--bootstrap", w.net.Bootstrap()[0])
	if !strings.Contains(seen.out, `"eviction_notice"`) {
		t.Errorf("a watch without a device does not see the notice: %s", seen)
	}
	w.stopNode("node-2", forever)
	want(w.run(w.shop, "news"), 0, "op-2 has given notice") // by the word of the members
	w.startNode("node-2")
	pass(59)
	want(evict("--confirm", "--yes"), 1, "has not ended")
	w.fillFolder()
	want(w.runTimers("run"), 0, "")
	pass(2)
	want(evict("--confirm", "--yes"), 1, "cancelled it")
	if r := onNode("node-3", "status"); strings.Contains(r.String(), "has given notice") {
		t.Errorf("a cancelled notice still stands at a member: %s", r)
	}

	want(evict("--yes"), 0, "notice is given")
	pass(61)
	want(onNode("node-2", "status"), 0, "has ended", "--confirm")
	want(evict("--confirm", "--yes"), 0, "the vault is evicted")
	pass(0)
	w.fillFolder()
	w.runTimers("run")
	want(w.run(w.shop, "news"), 0, "op-2 has evicted this vault")
	w.call([]string{"audit holders", "repair"})
	for _, args := range [][]string{{"status"}, {"repair", "--timeout", "1s"}} {
		if r := w.run(w.shop, args...); strings.Contains(r.String(), "more space") || !strings.Contains(r.String(), "--cancel") {
			t.Errorf("%s does not name the eviction as the cause: %s", args[0], r)
		}
	}
	pass(8)
	var facts struct {
		Bytes      int64
		LastBackup string `json:"last_backup"`
	}
	shown := evict("--json")
	check(json.NewDecoder(strings.NewReader(shown.out)).Decode(&facts))
	if facts.Bytes != 0 || !strings.HasPrefix(facts.LastBackup, "2021-05") {
		t.Errorf("the space has not returned, or the ledger has stopped: %s", shown)
	}
	want(shown, 0, `"stage":"erased"`)
}
