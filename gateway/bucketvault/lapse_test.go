//go:build slow

package bucketvault_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"holdfast/gateway/bucketvault"
	"holdfast/vault"
	"holdfast/vault/devices"
	"holdfast/vault/failure"
)

func TestAnEndedGrantIsNamedUntilItIsRenewed(t *testing.T) {
	m := newWorld(t, 4, nil)
	renew := func(life time.Duration) {
		s := must(vault.Open(t.Context(), m.home, "shop", m.options()))(t)
		defer s.Close()
		must(s.Registry.RenewDevice(t.Context(), m.kit.Entropy, "office", devices.Terms{Life: &life}))(t)
	}
	renew(time.Hour)
	g := m.gateway(true)
	m.pass(2 * time.Hour)
	_, err := bucketvault.Open(t.Context(), m.config(true))
	var atStart *failure.LapseError
	errors.As(err, &atStart)
	for _, lapse := range []*failure.LapseError{g.Lapse(), atStart} {
		if lapse == nil || !strings.Contains(lapse.Next.String(), "vault device renew office ") {
			t.Fatalf("the lapse is %+v; opening: %v", lapse, err)
		}
	}
	renew(time.Hour)
	if must(g.Sync(t.Context()))(t); g.Lapse() != nil {
		t.Errorf("after the renewal: %v", g.Lapse())
	}
}
