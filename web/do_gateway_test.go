//go:build slow

package web

import (
	"net/url"
	"os"
	"testing"

	"holdfast/internal/prose"
)

func TestNoKeyIsMadeUntilTheGatewayRuns(t *testing.T) {
	m := newMachine(t, []string{"shop"}, healthy()).withStored()
	m.standIn(prints(`{"message_type":"s3_service"}`, `{"message_type":"s3_key_added","secret_access_key":"first-secret"}`))
	m.endpoint = func() string {
		_, err := os.Stat(m.cfg.Program + ".args")
		return prose.Mark(err == nil, "http://127.0.0.1:9000")
	}
	m.serve()
	m.step("vault/shop/do/add-key?run=1", url.Values{"name": {"till"}, "level": {"all"}}, "outcome bad")
	m.until("vault/shop/buckets", "do/start-gateway")
	m.step("vault/shop/do/start-gateway?run=1", url.Values{}, "first-secret")
	m.ran("s3 service install")
	m.step("vault/shop/do/make-bucket?run=1", url.Values{"name": {"photos"}}, "add-key?bucket=photos")
	m.ran("bucket create -- photos")
	m.until("vault/shop/do/add-key?run=2", "What may it do?")
}
