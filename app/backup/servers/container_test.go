//go:build slow

package servers

import (
	"slices"
	"testing"

	"holdfast/internal/system/inuse"
	"holdfast/recovery/settings"
	"holdfast/vault/jobs"
)

func TestEachContainerHasItsOwnDump(t *testing.T) {
	inside := func(name string) Server {
		s := Server{Product: inuse.PostgreSQL, Container: name, login: []string{"--no-password", "--host=" + t.TempDir(), "--port=5432"}}
		s.startBy(jobs.Container{Engine: "docker", Name: name, IsPostgreSQL: true}.Words(), "pg_dumpall")
		return s
	}
	shop, blog := inside("shop"), inside("blog")
	if shop.isAcrossContainers(shop.Command) || !(search{server: shop}).inCommand(shop.Command) {
		t.Error("its own dump does not count")
	}
	if !shop.isAcrossContainers(blog.Command) {
		t.Error("the dump of another container counts")
	}
	if !shop.isAcrossContainers([]string{"pg_dumpall", "--host=/run/nowhere", "--port=5432"}) {
		t.Error("the dump of this machine's server counts")
	}
	if shop.isAcrossContainers([]string{"docker", "compose", "exec", "db", "pg_dumpall", "--host=/run/nowhere"}) {
		t.Error("a handwritten dump does not count")
	}
	if d, travels := settings.DumpOf(shop.Command[:len(shop.Command)-2]); !travels || d.Container.Name != "shop" {
		t.Errorf("the dump travels as %+v", d)
	}
	if client := shop.Client(); !slices.Equal(client[:shop.program], shop.Command[:shop.program]) || client[shop.program] != "psql" {
		t.Errorf("the client is %q", client)
	}
}
