//go:build slow

package bucketvault_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/sessiontest"
)

func TestWritesGoOnWhileACommitWaitsForNewRules(t *testing.T) {
	office, ctx, written := newWorld(t, 4, nil), t.Context(), map[string][]byte{}
	frozen := make(chan struct{})
	tell := sync.OnceFunc(func() { close(frozen) })
	config := office.join("one", ledger.Gateway).config(true)
	config.Options.FreezeWait = time.Minute
	config.Options.Warn = func(text string) {
		if strings.Contains(text, "rules are being changed") {
			tell()
		}
	}
	r := &running{Store: must(bucketvault.OpenStore(ctx, config, tablestore.Config{}))(t), t: t, written: written}
	defer func() { check(t, r.Close(ctx)) }()
	r.put("before the freeze", 300_000)
	renew := charters.Change{Renew: true}
	office.command(func(s *vault.Session) { check(t, sessiontest.FreezeFor(ctx, s, office.kit.Entropy, renew)) })

	committed := make(chan error, 1)
	go func() {
		_, err := r.Commit(ctx)
		committed <- err
	}()
	select {
	case <-frozen:
	case err := <-committed:
		t.Fatalf("the commit does not wait: %v", err)
	}
	check(t, r.tryPut("during the freeze", []byte("x")))
	written["during the freeze"] = []byte("x")
	office.command(func(s *vault.Session) { must(s.Charters.Change(ctx, office.kit.Entropy, renew))(t) })
	check(t, <-committed)

	r.put("under the new rules", 10_000)
	must(r.Commit(ctx))(t)
	office.run(false, tablestore.Config{}, written).hasAll()
}
