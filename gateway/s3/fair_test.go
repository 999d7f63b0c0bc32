package s3

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheBusiestTenantLosesItsNewestConnections(t *testing.T) {
	for name, greedy := range map[string]func(int) tenant{
		"another key":              func(int) tenant { return tenant{"export", "shops/12/"} },
		"a key with many prefixes": func(i int) tenant { return tenant{"export", fmt.Sprint(i)} },
		"a prefix of the same key": func(int) tenant { return tenant{"platform", "shops/12/"} },
	} {
		all, conns := newConnections(32), make([]closable, 100)
		const healthCheck = 55
		cancelled := 0
		for i := range conns {
			all.change(&conns[i], http.StateNew)
			all.change(&conns[i], http.StateActive)
			who := greedy(i)
			if i%10 == 0 {
				who = tenant{"platform", "shops/13/"}
			}
			if i != healthCheck {
				protect(all.accept(t.Context(), &conns[i]), who, func() { cancelled++ })
			}
		}
		for i, conn := range conns {
			if conn.closed && (i%10 == 0 || i == healthCheck || i < 15) {
				t.Errorf("%s has displaced connection %d", name, i)
			}
		}
		if cancelled != len(conns)-32 {
			t.Errorf("%s: %d requests were cancelled", name, cancelled)
		}
	}
}

func TestTransfersBeyondATenantsShareWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := newTransfers()
		share := int64(10)
		admits := func(who tenant, want int) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			for i := range want + 1 {
				if _, err := all.enter(ctx, who, share); (err == nil) != (i < want) {
					t.Fatalf("transfer %d of %v: %v", i, who, err)
				}
			}
		}
		admits(tenant{"a", "1"}, 10)
		admits(tenant{"a", "2"}, 5)
		admits(tenant{"b", "1"}, 10)
		time.AfterFunc(time.Second, func() { all.leave(tenant{"a", "1"}) })
		admits(tenant{"a", "3"}, 1)
		share = 4 // the spools have grown
		admits(tenant{"b", "2"}, 4)
	})
}
